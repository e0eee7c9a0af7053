//! Names of earlier versions, for the programs that use them.

/// What a run is called.
pub mod title {
    use workbench_make::Invocation;

    /// The [`title`](Invocation::title) of a command; none if it is not one of make.
    pub fn title(command: &str) -> Option<String> {
        Invocation::read(command)?.title()
    }
}

//! The two kinds of object that transactions use: registers and lists.

/// What transactions read and write.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Objects {
    /// Values that are overwritten.
    Registers,
    /// Lists that grow by appending.
    Lists,
}

impl Objects {
    /// The name of the writing micro-operation: `w` or `append`.
    pub fn write(self) -> &'static str {
        match self {
            Objects::Registers => "w",
            Objects::Lists => "append",
        }
    }
}

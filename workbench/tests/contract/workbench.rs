//! The `workbench` program. Cargo builds only a package's own programs for its tests.

fn main() -> std::process::ExitCode {
    workbench::command::dispatch::workbench()
}

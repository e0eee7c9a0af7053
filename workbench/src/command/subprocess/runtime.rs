//! The tokio runtime for commands that wait for other programs.

use std::pin::{Pin, pin};

use runner::run::ctrl_c::CtrlC;
use tokio::runtime::Builder;
use world::error::Error;

/// Runs a command to its end, on this thread.
pub fn block_on<T>(command: impl Future<Output = Result<T, Error>>) -> Result<T, Error> {
    let mut result = None;
    run_to_end(pin!(async { result = Some(command.await) }))?;
    result.expect("the command has ended")
}

/// This is not generic, so that tokio's scheduler is compiled only once.
fn run_to_end(command: Pin<&mut dyn Future<Output = ()>>) -> Result<(), Error> {
    let runtime = Builder::new_current_thread().enable_all().build();
    let runtime = runtime.map_err(Error::system("start the workbench"))?;
    runtime.block_on(command);
    // After Ctrl-C, don't wait for blocking tasks that are still writing files.
    runtime.shutdown_background();
    Ok(())
}

/// Like [`block_on`], but Ctrl-C cancels the command.
pub fn until_ctrl_c<T>(command: impl Future<Output = Result<T, Error>>) -> Result<T, Error> {
    let mut ctrl_c = CtrlC::of_process()?;
    block_on(async {
        tokio::select! {
            biased;
            () = ctrl_c.pressed() => Err(Error::Interrupted),
            result = command => result,
        }
    })
}

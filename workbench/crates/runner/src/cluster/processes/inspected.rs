//! A stream that also passes its bytes to an observer as they are read.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll};

use tokio::io::{AsyncRead, ReadBuf};

/// Calls a function with each chunk of bytes that is read. At the end of the stream, calls it with an empty slice.
pub struct Inspected<R, F> {
    pub stream: R,
    pub inspect: F,
}

impl<R: AsyncRead + Unpin, F: FnMut(&[u8]) + Unpin> AsyncRead for Inspected<R, F> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let start = buffer.filled().len();
        let read = Pin::new(&mut self.stream).poll_read(context, buffer);
        if read.is_ready() {
            (self.inspect)(&buffer.filled()[start..]);
        }
        read
    }
}

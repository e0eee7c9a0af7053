//! The Maelstrom protocol: messages, their ids and error codes, and how a request is deserialised.

mod body;
pub mod error_code;
pub mod excerpt;
pub mod message;
pub mod message_id;
pub mod raw_body;
pub mod request;

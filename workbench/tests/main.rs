//! The workbench's tests, in one executable to save linking. Tests of real processes are separate.

mod any_bytes;
mod assessment;
mod capacity;
mod checks;
mod claims;
mod command;
mod comparison;
mod custom;
mod determinism;
mod draw;
mod explain;
mod flags;
mod imported;
mod lab;
mod node_state;
mod outages;
mod page;
mod pictures;
mod prints;
mod properties;
mod quotes;
mod rejections;
mod released;
mod scenarios;
mod services;
mod shrink;
mod standard_library;
mod support;

#[global_allocator]
static ALLOCATOR: workbench::CountingAllocator = workbench::CountingAllocator;

//! The state of nodes, disks and services in a trace.

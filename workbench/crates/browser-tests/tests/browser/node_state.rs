//! The state of nodes, disks and services in the picture.

//! Finds out why a run failed its checks. The causes in this module can occur in more than one workload.

pub mod duplicated_cas;
pub mod rounding;
pub mod service_requests;

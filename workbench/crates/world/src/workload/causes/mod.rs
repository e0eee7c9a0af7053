//! Finds causes of violations that can occur in more than one workload.

pub mod duplicated_cas;
pub mod rounding;
pub mod service_requests;

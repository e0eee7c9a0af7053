//! What all simulations of one type of server share in this process, as they share its statics.

use std::any::TypeId;
use std::collections::BTreeMap;
use std::sync::{Arc, PoisonError, RwLock, RwLockReadGuard};

use common::Mutex;

/// A type of server.
#[derive(Default)]
pub struct ServerType {
    /// Runs share it, and an examination has it alone.
    in_use: RwLock<()>,
    /// What examinations have found, by workload.
    findings: Mutex<BTreeMap<&'static str, Option<String>>>,
}

impl ServerType {
    /// The one of that type.
    pub fn of(id: TypeId) -> Arc<ServerType> {
        static ALL: Mutex<BTreeMap<TypeId, Arc<ServerType>>> = Mutex::new(BTreeMap::new());
        ALL.lock().entry(id).or_default().clone()
    }

    /// Keeps examinations waiting until the guard is dropped.
    pub fn begin_run(&self) -> RwLockReadGuard<'_, ()> {
        self.in_use.read().unwrap_or_else(PoisonError::into_inner)
    }

    /// What `examine` finds. It is called once for a workload, while no run of this server goes on.
    pub fn examined(
        &self,
        workload: &'static str,
        examine: impl FnOnce() -> Option<String>,
    ) -> Option<String> {
        let alone = || {
            let _alone = self.in_use.write();
            examine()
        };
        self.findings.lock().entry(workload).or_insert_with(alone).clone()
    }
}

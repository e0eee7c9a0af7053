//! Workers execute the clients' operations. Each worker talks to one node, and executes one operation at a time.

use std::collections::VecDeque;

use world::record::history::Kind;
use world::workload::{Client, Request, Session};

use crate::run::client::Clients;
use crate::run::settings::RunSettings;

/// The workers of a run. Initially, worker `i` talks to node `i % node_count`.
#[derive(Default)]
pub struct Workers {
    workers: Vec<Worker>,
    /// The number of workers that the run started with. `of_node` may add more.
    planned: usize,
    busy: usize,
    /// Operations that are due, each with its preferred worker.
    queue: VecDeque<(usize, Request)>,
}

struct Worker {
    node: usize,
    process: u64,
    connection: u64,
    client: Box<dyn Client>,
    busy: bool,
}

impl Worker {
    fn new<P>(
        node: usize,
        process: u64,
        session: &dyn Session,
        clients: &mut Clients<P>,
    ) -> Worker {
        let (connection, client) = (clients.open(node), session.client());
        Worker { node, process, connection, client, busy: false }
    }
}

impl Workers {
    pub fn new<P>(
        settings: &RunSettings,
        session: &dyn Session,
        clients: &mut Clients<P>,
    ) -> Workers {
        let nodes = settings.nodes.count();
        let worker = |index| Worker::new(index % nodes, index as u64, session, clients);
        let workers: Vec<Worker> = (0..settings.session.workers).map(worker).collect();
        Workers { planned: workers.len(), workers, busy: 0, queue: VecDeque::new() }
    }

    pub fn any_busy(&self) -> bool {
        self.busy > 0
    }

    pub fn is_busy(&self, worker: usize) -> bool {
        self.workers[worker].busy
    }

    /// Queues an operation for `worker`. If that worker is busy, the next free worker takes it.
    pub fn enqueue(&mut self, worker: usize, request: Request) {
        self.queue.push_back((worker, request));
    }

    /// Whether another operation may be queued. The queue holds about one operation per worker.
    pub fn has_room(&self) -> bool {
        self.queue.len() <= self.workers.len()
    }

    pub fn forget_queue(&mut self) {
        self.queue.clear();
    }

    /// Takes the next queued operation, with a free worker for it. `None` if there is no operation or no free worker.
    pub fn take_turn(&mut self) -> Option<(usize, Request)> {
        let (turn, _) = self.queue.front()?;
        let count = self.workers.len();
        let free = (*turn..turn + count).find(|worker| !self.workers[worker % count].busy)?;
        let (_, request) = self.queue.pop_front()?;
        Some((free % count, request))
    }

    /// Returns a free worker that talks to `node`. If there is none, adds a worker with a new client.
    pub fn of_node<P>(
        &mut self,
        node: usize,
        session: &dyn Session,
        clients: &mut Clients<P>,
    ) -> usize {
        let is_free = |worker: &Worker| worker.node == node && !worker.busy;
        self.workers.iter().position(is_free).unwrap_or_else(|| {
            let process = self.new_process();
            self.workers.push(Worker::new(node, process, session, clients));
            self.workers.len() - 1
        })
    }

    /// Moves a free worker to `node`. The worker gets a new client, because a client's state is specific to one node.
    pub fn connect<P>(
        &mut self,
        worker: usize,
        node: usize,
        session: &dyn Session,
        clients: &mut Clients<P>,
    ) {
        if self.workers[worker].node != node {
            clients.close(self.workers[worker].connection);
            self.workers[worker] = Worker::new(node, self.next_process(worker), session, clients);
        }
    }

    /// Marks a free worker as busy. Returns its node, and the number that identifies its client in the history.
    pub fn start(&mut self, worker: usize) -> (usize, u64) {
        let worker = &mut self.workers[worker];
        worker.busy = true;
        self.busy += 1;
        (worker.node, worker.process)
    }

    /// A worker's client and connection ID.
    pub fn client(&mut self, worker: usize) -> (&mut dyn Client, u64) {
        let worker = &mut self.workers[worker];
        (&mut *worker.client, worker.connection)
    }

    /// Completes a worker's operation. An operation with an unknown outcome stays open, because it may still take
    /// effect. But in Jepsen's histories, a client (called a *process*) can have only one open operation. So in that
    /// case the worker gets a new client with a new process number.
    pub fn finish<P>(
        &mut self,
        worker: usize,
        ending: Kind,
        session: &dyn Session,
        clients: &mut Clients<P>,
    ) {
        let process = self.next_process(worker);
        let worker = &mut self.workers[worker];
        worker.busy = false;
        self.busy -= 1;
        if ending == Kind::Info {
            clients.close(worker.connection);
            *worker = Worker::new(worker.node, process, session, clients);
        }
    }

    /// The process number for a worker's next client.
    fn next_process(&self, worker: usize) -> u64 {
        match self.workers.len() == self.planned {
            // This is how Maelstrom numbers processes.
            true => self.workers[worker].process + self.planned as u64,
            false => self.new_process(),
        }
    }

    fn new_process(&self) -> u64 {
        self.workers.iter().map(|worker| worker.process + 1).max().unwrap_or_default()
    }
}

//! Schedules operations, invokes them on workers, and records their results.

use std::time::Duration;

use serde_json::Value as Json;
use world::json::fields::Fields;
use world::plan::generator::{Assignment, ScheduledOperation};
use world::record::history::{Failure, Kind, OperationId, Value};
use world::time::Time;
use world::workload::client::{NextStep, after_reply};
use world::workload::{ClientStep, Request};

use super::{EventLoop, PendingRequest, Scheduled};

#[derive(Debug)]
pub(super) struct OpenOperation {
    worker: usize,
    /// The receiver of the latest request.
    node: usize,
    id: OperationId,
    request: Request,
}

impl EventLoop<'_> {
    pub fn any_busy(&self) -> bool {
        self.workers.any_busy()
    }

    /// Schedules the plan's next operation, unless too many are queued. Without that limit, a workbench that lags
    /// behind would keep scheduling operations, and never handle a reply.
    pub(super) fn plan_operation(&mut self) {
        if !self.may_plan || !self.workers.has_room() {
            return;
        }
        self.may_plan = false;
        if let Some(planned) = self.plan.next_operation(self.session.as_mut()) {
            self.scheduled_operations += 1;
            self.queue.add(self.instant(planned.time), Scheduled::Operation(planned));
        }
    }

    /// Gives an operation that is due to a worker, and schedules the plan's next operation.
    pub(super) fn start_operation(&mut self, planned: ScheduledOperation) {
        self.inject_eager_faults(planned.time);

        // Not every operation comes from the plan. For example, the liveness check schedules operations after the plan
        // has ended. Such an operation must not cause us to take another one from the plan.
        self.may_plan = planned.time < self.plan.end();

        match planned.assignment {
            Assignment::Turn(worker) => self.workers.enqueue(worker, planned.request),
            Assignment::Node(node) => {
                let node = self.contact_for(node);
                let worker = self.workers.of_node(node, self.session.as_ref(), &mut self.clients);
                self.invoke(worker, planned.request, false);
            }
        }
        self.plan_operation();
        self.invoke_next();
    }

    /// Invokes queued operations for as long as a worker is free.
    pub(super) fn invoke_next(&mut self) {
        while let Some((worker, request)) = self.workers.take_turn() {
            self.follow_members(worker);
            self.invoke(worker, request, false);
        }
        self.plan_operation();
    }

    /// Starts an operation on `worker`, records its invocation in the history, and takes its first step.
    pub(super) fn invoke(&mut self, worker: usize, mut request: Request, is_final: bool) {
        self.workers.client(worker).0.prepare(&mut request);
        let (assigned_node, process) = self.workers.start(worker);
        let (client, _) = self.workers.client(worker);
        let first_step = client.start(&request, assigned_node);
        let node = client.route().map_or(assigned_node, |route| route.node);

        let now = self.now();
        let adds_value =
            self.settings.workload.values().is_some_and(|values| values.f == request.f);
        if adds_value && let Some(value) = request.value.as_ref().and_then(Json::as_u64) {
            self.propagation.broadcast(value as usize, node, now);
        }
        let argument = request.value.clone().map_or(Value::None, Value::Json);
        let id = self.history.invoke(now, process, node, request.f, argument, is_final);

        self.take_step(OpenOperation { worker, node, id, request }, first_step);
    }

    pub(super) fn take_reply(&mut self, operation: OpenOperation, reply: Fields, written: &str) {
        let (client, _) = self.workers.client(operation.worker);
        let next = after_reply(client, &operation.request, reply, written);
        self.resume(operation, next);
    }

    pub(super) fn time_out(&mut self, operation: OpenOperation) {
        self.look_for_a_newline(operation.node);
        let (client, _) = self.workers.client(operation.worker);
        let kind = client.after_failure(&operation.request, &Failure::Timeout);
        self.resume(operation, Err((kind, Failure::Timeout)));
    }

    /// Continues an operation after a reply or a timeout. If that completes it, the worker gets its next operation.
    fn resume(&mut self, operation: OpenOperation, next: NextStep) {
        let worker = operation.worker;
        let next = self.workers.client(worker).0.reconsider(next);
        self.take_step(operation, next);
        if !self.workers.is_busy(worker) {
            self.next_final_operations(worker, true);
            self.invoke_next();
        }
    }

    /// Sends one request of an operation.
    pub(super) fn attempt(&mut self, mut operation: OpenOperation, body: Json) {
        let mut timeout = self.client_timeout();
        let (client, connection) = self.workers.client(operation.worker);
        if let Some(route) = client.route() {
            operation.node = route.node;
            timeout = route.timeout;
            self.clients.redirect(connection, route.node);
        }
        self.request(connection, body, PendingRequest::Operation(operation), Some(timeout));
    }

    /// How long a client waits for a reply, unless it chooses its own timeout.
    pub(super) fn client_timeout(&self) -> Duration {
        self.settings.workload.timeout(self.settings.network.latency)
    }

    /// Sends the next request of an operation, or completes it.
    fn take_step(&mut self, operation: OpenOperation, next: NextStep) {
        let now = self.now();
        match next {
            Ok(ClientStep::Send(body)) => self.attempt_after_backoff(operation, body),
            Ok(ClientStep::Done(value)) => {
                self.status.ok += 1;
                self.history.complete(operation.id, now, Ok(value));
                self.show_success(operation.node, operation.id);
                self.release_worker(operation.worker, Kind::Ok, now);
            }
            Ok(ClientStep::Crash) => {
                self.status.info += 1;
                self.history.crash(operation.id, now);
                self.release_worker(operation.worker, Kind::Info, now);
            }
            Err((kind, failure)) => {
                match kind {
                    Kind::Fail => self.status.fail += 1,
                    _ => self.status.info += 1,
                }
                self.history.complete(operation.id, now, Err((kind, failure)));
                self.release_worker(operation.worker, kind, now);
            }
        }
    }

    /// Sends a request now, or schedules it if the client wants to back off first.
    fn attempt_after_backoff(&mut self, operation: OpenOperation, body: Json) {
        let (client, _) = self.workers.client(operation.worker);
        let backoff = client.route().map_or(Duration::ZERO, |route| route.backoff);
        if backoff.is_zero() {
            self.attempt(operation, body);
        } else {
            let attempt = Scheduled::Attempt(Box::new((operation, body)));
            self.queue.add(self.moment + backoff, attempt);
        }
    }

    /// Frees a worker whose operation has completed. If the phase is already over, its end moves to `now`.
    fn release_worker(&mut self, worker: usize, outcome: Kind, now: Time) {
        self.workers.finish(worker, outcome, self.session.as_ref(), &mut self.clients);
        if let Some(end) = &mut self.phase_end {
            *end = now;
        }
    }
}

//! The code of a simulated node, and the three ways to run it: as a task, on its own runtime or in a separate process.

use std::future::poll_fn;
use std::panic::resume_unwind;
use std::process::ExitCode;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Once};

use common::{Handler, Message, Output, catch_panic, serve_polling};
use world::record::description::Describe;

use super::inbox::{self, Inbox};
use super::incarnation::{Incarnation, NodeFuture, Outbox, StartNode};
use super::inspector::Inspection;
use super::ports::Wiring;
use super::server_type::ServerType;
use super::shared_static::Static;
use super::{own_process, own_runtime};
use crate::console::print_stderr;
use crate::system::{self, PanicTrace, Reproduction, Use, Uses};

/// The code of a simulated node. It turns an inbox, an outbox and a seed into a future that runs the node.
#[derive(Clone)]
pub struct Program {
    start: Arc<StartNode>,
    /// The server's type, used to check whether state leaks between nodes or runs. `None` if the node is a closure,
    /// because closures are allowed to share state.
    pub(crate) server: Option<Arc<ServerType>>,
    /// Whether this executable can start a copy of itself to run a single node. This is false in a test binary.
    pub(super) is_main: bool,
    /// Whether each incarnation of a node (from a start to the next kill) runs in a separate process.
    pub(crate) has_processes: bool,
    /// Whether each incarnation of a node has its own tokio runtime.
    pub(super) has_runtimes: bool,
    /// Whether a call of `tokio::spawn` is recorded as [`Use::StrayTask`].
    pub(super) finds_stray_tasks: bool,
    pub(crate) describe: Option<Describe>,
    pub(super) uses: Uses,
    /// The cost so far of running nodes in separate processes. See `counting_turns`.
    turns: Arc<AtomicU64>,
    pub(super) inspection: Inspection,
    pub(super) panic_trace: Option<PanicTrace>,
    reproduction: Option<Arc<Reproduction>>,
}

impl Program {
    /// A program whose nodes are servers of type `H`.
    pub fn of<H: Handler>() -> Program {
        let program = Program::starting(Arc::new(|outbox, seed| {
            let (deliver, inbox) = inbox::queue();
            (deliver, Box::pin(serve_polling::<H>(inbox, outbox, seed)))
        }));
        program.with_server(ServerType::of::<H>(), |body| report_first_panic(H::describe, body))
    }

    fn with_server(self, server: Arc<ServerType>, describe: Describe) -> Program {
        Program {
            uses: server.uses.clone(),
            server: Some(server),
            describe: Some(describe),
            ..self
        }
    }

    /// A node written as a closure, for behaviour that a [`Handler`] can't express.
    pub fn new<F>(node: impl Fn(Inbox, Outbox, u64) -> F + Send + Sync + 'static) -> Program
    where
        F: Future<Output = ()> + Send + 'static,
    {
        Program::starting(Arc::new(move |outbox, seed| {
            let (deliver, inbox) = inbox::channel();
            (deliver, Box::pin(node(inbox, outbox, seed)))
        }))
    }

    fn starting(start: Arc<StartNode>) -> Program {
        let (uses, turns, inspection) = Default::default();
        Program {
            start,
            server: None,
            is_main: false,
            has_processes: false,
            has_runtimes: false,
            finds_stray_tasks: false,
            describe: None,
            uses,
            turns,
            inspection,
            panic_trace: None,
            reproduction: None,
        }
    }

    /// Runs `simulate`. Call this method from your `main` function. A simulation may start a copy of this executable
    /// to run one node. In that copy, this method runs the node instead of `simulate`.
    pub fn main(self, simulate: fn(Program) -> ExitCode) -> ExitCode {
        if !own_process::is_a_node() {
            let status = simulate(Program { is_main: true, ..self });
            system::remove_created_files();
            return status;
        }
        // This can fail only after the simulation has ended, so there is nobody to report the error to.
        own_process::live(&*self.start).map_or(ExitCode::FAILURE, |()| ExitCode::SUCCESS)
    }

    /// A copy that runs each incarnation in a separate process, if this program supports that.
    pub(crate) fn in_processes(&self) -> Option<Program> {
        self.is_main.then(|| Program { has_processes: true, ..self.clone() })
    }

    pub(crate) fn with_runtimes(&self) -> Program {
        Program { has_runtimes: true, ..self.clone() }
    }

    /// A copy that records whether its nodes call `tokio::spawn`. The copy starts with a new, empty `uses` set.
    pub fn finding_stray_tasks(&self) -> Program {
        Program { finds_stray_tasks: true, uses: Uses::default(), ..self.clone() }
    }

    /// A copy that reveals whether any of its nodes is still alive. Each node holds a clone of `mark` for as long as it
    /// can send messages, so the caller can check the reference count.
    pub fn marked(&self, mark: Arc<()>) -> Program {
        let start = self.start.clone();
        let start = Arc::new(move |outbox: Outbox, seed| {
            let mark = mark.clone();
            let outbox = move |output| {
                let _held = &mark;
                outbox(output);
            };
            start(Box::new(outbox), seed)
        });
        Program { start, ..self.clone() }
    }

    /// A copy whose nodes get their messages through `filter`. The filter returns the message to deliver, if any, and
    /// can answer in the node's place. Tests use this to sabotage a correct server.
    pub fn filtered(
        &self,
        filter: impl Fn(Message, &dyn Fn(Output)) -> Option<Message> + Send + Sync + 'static,
    ) -> Program {
        let (start, filter) = (self.start.clone(), Arc::new(filter));
        let start = Arc::new(move |outbox: Outbox, seed| {
            let (outbox, filter) = (Arc::new(outbox), filter.clone());
            let shared = outbox.clone();
            let (deliver, node) = start(Box::new(move |output| shared(output)), seed);
            let deliver = move |message| filter(message, &*outbox).map_or(Ok(()), &deliver);
            (Box::new(deliver) as inbox::Deliver, node)
        });
        Program { start, server: None, ..self.clone() }
    }

    /// A copy whose nodes' output passes through `alter`. Tests use this to sabotage a correct server.
    pub fn altered(&self, alter: impl Fn(Output) -> Output + Send + Sync + 'static) -> Program {
        let (start, alter) = (self.start.clone(), Arc::new(alter));
        let start = Arc::new(move |outbox: Outbox, seed| {
            let alter = alter.clone();
            start(Box::new(move |output| outbox(alter(output))), seed)
        });
        Program { start, server: None, ..self.clone() }
    }

    /// Whether any node of this server type has used the given system feature in any simulation.
    pub fn has_used(&self, used: Use) -> bool {
        self.uses.contains(used)
    }

    /// A `static` whose value can change, in the server's crate or in any local library.
    pub fn own_static(&self) -> Option<&Static> {
        self.server.as_ref()?.own_static()
    }

    /// Whether the server is declared in a package's library, as opposed to a test or an example.
    pub fn is_in_library(&self) -> bool {
        self.server.as_ref().is_some_and(|server| server.is_in_library())
    }

    /// Whether the nodes are servers, and this executable can run each in a separate process.
    pub fn can_isolate(&self) -> bool {
        self.is_main && self.server.is_some()
    }

    /// Whether the server is known to fail even if each node has a separate process. `fails` repeats a failing run with
    /// such a copy of this program. That is slow, so it is called only until it has returned true for this server.
    pub fn fails_in_isolation(&self, fails: impl FnOnce(Program) -> bool) -> bool {
        let (Some(server), Some(isolated)) = (&self.server, self.in_processes()) else {
            return false;
        };
        // The warnings are about the original run, so the repeat must not add to its uses.
        let isolated = Program { uses: Uses::default(), ..isolated };
        let has_failed = server.fails_in_isolation.load(Ordering::Relaxed) || fails(isolated);
        server.fails_in_isolation.fetch_or(has_failed, Ordering::Relaxed);
        has_failed
    }

    /// A copy that measures the cost of running nodes in separate processes. It adds one to `turns` each time the
    /// simulation lets a node's process run, and a larger, fixed amount each time it starts a process.
    pub fn counting_turns(&self, turns: Arc<AtomicU64>) -> Program {
        Program { turns, ..self.clone() }
    }

    /// Whether the nodes run in processes of their own.
    pub fn has_processes(&self) -> bool {
        self.has_processes
    }

    /// Whether the nodes run on runtimes of their own.
    pub fn has_runtimes(&self) -> bool {
        self.has_runtimes
    }

    /// A copy that runs no trials before a simulation, because their result is already known.
    pub fn without_trials(&self, has_runtimes: bool) -> Program {
        Program { server: None, has_runtimes, ..self.clone() }
    }

    /// A copy that keeps the backtrace of a recorded run's first panic in `trace`.
    pub fn tracing_panics(&self, trace: &PanicTrace) -> Program {
        Program { panic_trace: Some(trace.clone()), ..self.clone() }
    }

    /// A copy that prints a command if a node ends the whole process, as a stack overflow does.
    pub fn reproduced_by(&self, reproduction: Reproduction) -> Program {
        Program { reproduction: Some(Arc::new(reproduction)), ..self.clone() }
    }

    /// A copy that records state as `inspection` specifies.
    pub fn inspected(&self, inspection: Inspection) -> Program {
        Program { inspection, ..self.clone() }
    }

    pub(super) fn start_incarnation(
        &self,
        wiring: &Wiring,
        restarts: u32,
        seed: u64,
    ) -> Incarnation {
        system::with(|system| {
            system.uses.replace(self.uses.clone());
            if let Some(reproduction) = &self.reproduction {
                system.reproduction.get_or_init(|| reproduction.clone());
            }
        });
        Incarnation::begin(wiring, restarts, |ports, host| {
            if self.has_processes {
                let (deliver, inbox) = inbox::channel();
                self.uses.add(Use::OwnProcess);
                let node = own_process::stand_in(inbox, ports, restarts, seed);
                let node = Box::pin(system::on_real_system(Box::pin(node)));
                return (deliver, counted(node, self.turns.clone()));
            }
            let outbox = ports.clone();
            let node = (self.start)(Box::new(move |output| outbox.put(output)), seed);
            if self.has_runtimes { own_runtime::start(node, ports, host, seed) } else { node }
        })
    }
}

/// Calls a server's `describe`. It may panic for every message of a run, so only the first panic is printed.
fn report_first_panic(describe: Describe, body: &str) -> Option<serde_json::Value> {
    static FIRST: Once = Once::new();
    catch_panic(|| describe(body)).unwrap_or_else(|panic| {
        FIRST.call_once(|| {
            print_stderr(&format!(
                "Handler::describe {panic}\nSuch messages are shown as they were sent."
            ));
        });
        // Unlike `panic!`, this prints nothing.
        resume_unwind(Box::new(panic.message))
    })
}

fn counted(mut node: NodeFuture, turns: Arc<AtomicU64>) -> NodeFuture {
    const TURNS_PER_START: u64 = 30;
    turns.fetch_add(TURNS_PER_START, Ordering::Relaxed);
    Box::pin(poll_fn(move |context| {
        turns.fetch_add(1, Ordering::Relaxed);
        node.as_mut().poll(context)
    }))
}

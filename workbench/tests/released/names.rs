//! Every public name of the released commits can still be imported: this file compiles.

#![expect(unused_imports)]

use common::{
    Error as _, ErrorCode as _, Handler as _, Header as _, LONGEST_LINE as _, Lines as _,
    Message as _, MessageId as _, Mutex as _, Node as _, Output as _, Result as _, Transcript as _,
    excerpt as _, excerpt_of as _, is_invisible as _, run as _, serve as _, serve_streams as _,
};
use workbench::challenge::{
    Challenge as _, challenge_of as _, challenges_file as _, next_challenge as _,
    read_challenges as _, set_challenge as _, stages_for as _, watch_command as _,
};
use workbench::checker::availability::{Availability as _, AvailabilityResults as _, check as _};
use workbench::checker::exceptions::{Exception as _, check as _};
use workbench::checker::net::{NetResults as _, check as _};
use workbench::checker::stats::{Counts as _, Failures as _, StatsResults as _, check as _};
use workbench::checker::targets::{
    FAILURES as _, MESSAGES as _, Target as _, Targets as _, check as _, rounded as _,
};
use workbench::checker::{
    Availability as _, AvailabilityResults as _, Counts as _, Element as _, Exception as _,
    Failures as _, Finding as _, NetResults as _, OddReads as _, Outcome as _,
    QUANTILE_POINTS as _, Quantiles as _, SetFullResults as _, StaleElement as _,
    StatsResults as _, Target as _, Targets as _, ValuesResults as _, Verdict as _, at_points as _,
    quantile as _, rounded as _, values as _,
};
use workbench::cluster::channel::{Receiver as _, Sender as _, channel as _};
use workbench::cluster::program::{Executable as _, NodeCommand as _};
use workbench::cluster::reaper::{ARGUMENT as _, Reaper as _, VARIABLE as _, main as _};
use workbench::cluster::recent_lines::{Pending as _, RecentLines as _};
use workbench::cluster::stdout::read_stdout as _;
use workbench::cluster::tasks::{Inbox as _, Outbox as _, Program as _, Tasks as _};
use workbench::cluster::{
    Backlogged as _, Cluster as _, NodeEvent as _, max_messages_at_once as _,
};
use workbench::command::arguments::arguments as _;
use workbench::command::check::CheckArguments as _;
use workbench::command::compare::CompareArguments as _;
use workbench::command::diagram::DiagramArguments as _;
use workbench::command::exit::{
    HELP_WIDTH as _, exit as _, print as _, print_and_exit as _, usage_error as _,
    usage_status as _,
};
use workbench::command::judge as _;
use workbench::command::new::NewArguments as _;
use workbench::command::progress::ProgressArguments as _;
use workbench::command::prune::{PruneArguments as _, hint as _};
use workbench::command::remove::RemoveArguments as _;
use workbench::command::report::ReportArguments as _;
use workbench::command::test::TestArguments as _;
use workbench::command::trace::TraceArguments as _;
use workbench::command::watch::{Took as _, WatchArguments as _, not_valid as _};
use workbench::console::{
    Console as _, Phase as _, Status as _, link as _, print as _, print_stderr as _,
};
use workbench::edn::Edn as _;
use workbench::endpoint::Endpoint as _;
use workbench::error::{Error as _, NO_VERDICT as _, WRONG_ARGUMENTS as _};
use workbench::json_key::JsonValue as _;
use workbench::judge::{
    check as _, conclude as _, draw_page as _, judge as _, judge_again as _,
    print_what_is_left as _, write_pretty as _, write_record as _,
};
use workbench::local_server::{LocalServer as _, WebAnswer as _};
use workbench::names::NodeNames as _;
use workbench::network::faults::{MessageFault as _, MessageFaults as _, MessagePlace as _};
use workbench::network::partition::{Partition as _, PartitionShape as _};
use workbench::network::{
    Conditions as _, Disposition as _, Distribution as _, Envelope as _, Network as _,
};
use workbench::options::{Concurrency as _, Fault as _, Options as _};
use workbench::output::groups::{FailedRuns as _, PassedRuns as _, RunGroups as _};
use workbench::output::history::{write_json as _, write_text as _};
use workbench::output::panics::panics as _;
use workbench::output::print::{render_no_verdict as _, render_places as _, render_summary as _};
use workbench::output::reread::{read_history as _, read_stored_history as _};
use workbench::output::rows::Rows as _;
use workbench::output::run_info::{RunInfo as _, RunOutcome as _};
use workbench::output::run_numbers::{RunNumbers as _, SUMMARY as _, ValueNumbers as _};
use workbench::output::seed_outcome::{PartitionOutcome as _, SeedOutcome as _};
use workbench::output::summary::{panic_entry as _, summary as _};
use workbench::output::sweep_info::{SWEEP as _, Spread as _, SweepInfo as _, SweepNumbers as _};
use workbench::output::tally::{SmallestRun as _, Tally as _};
use workbench::output::title::title as _;
use workbench::plan::generator::{Assignment as _, Generator as _, ScheduledOperation as _};
use workbench::plan::nemesis::{Nemesis as _, NemesisAction as _};
use workbench::plan::scenario::{
    Action as _, DEFAULT_SEED as _, Scenario as _, ScenarioFile as _, Setting as _, Step as _,
    render as _,
};
use workbench::plan::{Draw as _, Plan as _};
use workbench::random::generator as _;
use workbench::record::history::{
    Event as _, Failure as _, History as _, InvalidLine as _, InvalidOutput as _,
    InvalidOutputOf as _, Kind as _, MessageCounts as _, Operation as _, OperationId as _,
    Process as _, TrafficByKind as _, Value as _,
};
use workbench::record::invalid_output::{
    InvalidLine as _, InvalidOutput as _, InvalidOutputOf as _,
};
use workbench::record::jepsen::{error as _, operation as _, steps as _, value as _};
use workbench::record::journal::{
    Fate as _, Journal as _, JournalLine as _, MessageCounts as _, TrafficByKind as _,
    read_journal as _,
};
use workbench::record::partitions::{PartitionRecord as _, PartitionSpan as _};
use workbench::record::recording::Recording as _;
use workbench::record::value_set::ValueSet as _;
use workbench::record::{edn as _, store as _};
use workbench::report::REPORT as _;
use workbench::report::diagram::{MAX_MESSAGES as _, busiest_window as _, diagram as _};
use workbench::report::index::{
    INDEX as _, update_index as _, update_index_around as _, write_index as _,
};
use workbench::report::message_window::{
    Message as _, MessageWindow as _, StateBefore as _, Subject as _, Window as _,
};
use workbench::report::operations::{ShownOperation as _, operations as _};
use workbench::report::page::{Content as _, Diagram as _, THEME as _, page as _};
use workbench::report::plots::{Plot as _, plots as _};
use workbench::report::render::{StoredRun as _, draw_report as _, render_report as _};
use workbench::report::replay::trace::trace as _;
use workbench::report::replay::{Caption as _, Replay as _, SCRIPT as _, STYLE as _, trace as _};
use workbench::report::sweep::{EXAMPLE as _, render_sweep as _};
use workbench::report::traffic::{Series as _, Traffic as _};
use workbench::run::check as _;
use workbench::service::{Service as _, Services as _};
use workbench::simulation::caveat::{Caveat as _, caveats as _, compare as _};
use workbench::simulation::comparison::{ComparedStage as _, Comparison as _};
use workbench::simulation::shrink::{
    Case as _, FailureKind as _, MAX_RUNS as _, MAX_TIME as _, Shrunk as _, shrink as _, story as _,
};
use workbench::simulation::sweep::{Next as _, OrderedSweep as _, Sweep as _, judge_seed as _};
use workbench::simulation::{
    JudgedRun as _, in_virtual_time as _, judge_run as _, printed_without_verdict as _,
    simulate_run as _, tally as _,
};
use workbench::store::{LINKS as _, Store as _, folders as _, newest as _, sub_folders as _};
use workbench::time::Time as _;
use workbench::workload::broadcast::BROADCAST as _;
use workbench::workload::broadcast::topology::Topology as _;
use workbench::workload::client::{
    Client as _, ClientStep as _, Exchange as _, Misfit as _, after_reply as _, is_ready as _,
};
use workbench::workload::counter::{
    Counter as _, CounterResults as _, Range as _, WrongRead as _, WrongSum as _,
};
use workbench::workload::explanation::{
    Bar as _, Bars as _, ENDS as _, Explanation as _, Focus as _, FocusMessages as _,
    MAX_EXPLAINED as _, Paragraph as _, Reason as _, TextBox as _, keep_ends as _,
};
use workbench::workload::grid::{Grid as _, GridCell as _};
use workbench::workload::kafka::{
    Answered as _, BrokenLog as _, Kafka as _, KafkaResults as _, LogAnswer as _, LogExcerpt as _,
    LogMessage as _, Overwrite as _, PollLag as _, check as _,
};
use workbench::workload::lin_kv::{
    KeyResults as _, LinKvResults as _, LinKvWorkload as _, check as _,
};
use workbench::workload::results::{
    Input as _, Results as _, SharedResults as _, WorkloadResults as _, check as _,
};
use workbench::workload::session::{FinalOperations as _, Request as _, Session as _};
use workbench::workload::shown_offset::{OffsetContent as _, ReadOffsets as _, ShownOffset as _};
use workbench::workload::values::check::{ValuesResults as _, check as _};
use workbench::workload::values::{
    CopyFate as _, Element as _, MissingOn as _, MissingValue as _, NodeAt as _, OddReads as _,
    Outcome as _, Proof as _, SentCopy as _, SetFullResults as _, StaleElement as _,
    ValueOperation as _, ValuesResults as _, ValuesWorkload as _,
};
use workbench::workload::{
    Client as _, ClientStep as _, DuplicatedId as _, EchoResults as _, Exchange as _,
    Explanation as _, FinalOperations as _, Input as _, Misfit as _, OffsetContent as _,
    Paragraph as _, ReadOffsets as _, Request as _, Results as _, Session as _,
    SessionOptions as _, ShownOffset as _, Tile as _, UniqueIdsResults as _, ValueOperation as _,
    Workload as _, WorkloadOptions as _, WorkloadResults as _, WrongEcho as _, check as _,
};
use workbench::{
    Allocator as _, Availability as _, Finding as _, Simulated as _, Stage as _, Transcript as _,
    Verdict as _, elements as _, history as _, journal as _, partition as _, simulate as _,
    spread as _, stage as _,
};

/// Names that only commit b6e8ecf or 21b685c had.
mod earlier {
    use workbench::bench::bench as _;
    use workbench::carried::carried as _;
    use workbench::checker::values::{ValuesResults as _, check as _};
    use workbench::checker::{
        EchoError as _, EchoResults as _, Input as _, Results as _, UniqueIdsResults as _,
        WorkloadKind as _, WorkloadResults as _, check as _,
    };
    use workbench::cluster::processes::{Processes as _, Program as _};
    use workbench::cluster::stdout::hear as _;
    use workbench::cluster::tail::Tail as _;
    use workbench::cluster::{Event as _, Unread as _};
    use workbench::command::judge::{
        conclude as _, judge_again as _, print_what_is_left as _, write_pretty as _,
        write_record as _,
    };
    use workbench::console::tell as _;
    use workbench::elements::Elements as _;
    use workbench::event_loop::Setting as _;
    use workbench::explain::{
        Deed as _, DuplicatedId as _, Explanation as _, Fate as _, Issue as _, Lacking as _,
        MissingValue as _, Paragraph as _, Proof as _, SentCopy as _, WrongEcho as _, explain as _,
    };
    use workbench::heartbeat::Heartbeat as _;
    use workbench::history::{
        Event as _, Failure as _, Fault as _, Faults as _, History as _, Kind as _, Operation as _,
        OperationId as _, Process as _, Traffic as _, TrafficByKind as _, Value as _,
    };
    use workbench::interrupt::Interrupt as _;
    use workbench::journal::{Fate as _, Journal as _, Line as _};
    use workbench::net::{
        Distribution as _, Endpoint as _, Flight as _, Luck as _, Network as _, node_name as _,
    };
    use workbench::options::{HELP_WIDTH as _, refuse as _};
    use workbench::partition::{Partition as _, Shape as _};
    use workbench::plan::scenario::FLAGS as _;
    use workbench::record::edn::Edn as _;
    use workbench::record::journal::MessageOutcome as _;
    use workbench::record::store::{LINKS as _, Store as _, folders as _, sub_folders as _};
    use workbench::report::diagram::command::Diagram as _;
    use workbench::report::diagram::{MOST as _, telling as _};
    use workbench::report::edn::Edn as _;
    use workbench::report::facts::{Facts as _, Outcome as _, Partition as _};
    use workbench::report::history::{write_json as _, write_text as _};
    use workbench::report::illustrate::illustrate as _;
    use workbench::report::message_window::Fate as _;
    use workbench::report::operations::{Operation as _, read as _};
    use workbench::report::printed::printed as _;
    use workbench::report::scene::{Fate as _, Message as _, Past as _, Scene as _, Window as _};
    use workbench::report::summary::summary as _;
    use workbench::report::sweep::Tally as _;
    use workbench::report::visible::{
        beginning as _, is_invisible as _, shortened as _, visible as _,
    };
    use workbench::run::{Cut as _, Recording as _, run as _};
    use workbench::simulate::simulate as _;
    use workbench::simulation::Judged as _;
    use workbench::simulation::tally::Tally as _;
    use workbench::spread::Spread as _;
    use workbench::stage::{Simulated as _, Stage as _};
    use workbench::sweep::{
        CutOutcome as _, Next as _, SeedOutcome as _, Sweep as _, judge_seed as _,
    };
    use workbench::topology::Topology as _;
    use workbench::workload::session::{Misfit as _, is_ready as _, outcome as _, timed_out as _};
}

//! Printing and parsing make commands, and the titles of their runs.

use workbench_make::{Goal, Invocation, Variable};

#[test]
fn a_printed_command_parses_to_the_same_command() {
    for value in
        ["plain", "two words", "it's", "\"quoted\" MODULE=b", "$HOME `ls` \\ !", "#", "ä;*"]
    {
        let command =
            Invocation::of(Goal::Run).with(Variable::Scenario, value).with(Variable::Flags, value);
        assert_eq!(Invocation::read(&command.to_string()), Some(command));
    }
}

#[test]
fn both_names_of_the_challenge_are_read_and_one_is_printed() {
    for stored in ["make run WORKLOAD=echo", "make run CHALLENGE=echo"] {
        assert_eq!(Invocation::read(stored).expect(stored).to_string(), "make run CHALLENGE=echo");
    }
}

#[test]
fn unknown_words_stay_in_a_command() {
    let command =
        Invocation::read("make -C 'my clone' simulate MODULE=a CARGO=c").expect("a command");
    assert_eq!(
        command.with_goal(Goal::Shrink).to_string(),
        "make shrink -C 'my clone' CARGO=c MODULE=a"
    );
}

#[test]
fn a_runs_title_names_its_stage_and_challenge() {
    for (command, called) in [
        ("make simulate MODULE=echo SEED=@seed@", Some("echo")),
        (
            "make shrink MODULE=a CHALLENGE=b FLAGS=\"--loss 0.2\" SEED=1",
            Some("a under b with --loss 0.2"),
        ),
        ("make run BIN=\"/my nodes/node.py\" CHALLENGE=echo", Some("node.py under echo")),
        ("make simulate MODULE=a SCENARIO=it's.toml", Some("a in it's.toml")),
        ("make my-own-goal MODULE=a", Some("a")),
        ("workbench test -w echo --bin ./node", None),
    ] {
        let title = Invocation::read(command).and_then(|command| command.title());
        assert_eq!(title.as_deref(), called, "{command}");
    }
}

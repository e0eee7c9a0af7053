#!/usr/bin/env python3
"""Follows the course as a reader does, on a pseudo-terminal. Run it in a clone that has no stages of your own.

For each step, it types the chapter's `make new` and `make watch`, and pastes our solution. Then `make watch`,
`make test` and `make progress` must all say that the stage meets its challenge. If a step keeps the previous stage,
they must also agree on the old code. After a pass, `make watch` must lead only to the rest of the chapter, whose last
line must link to the book's next page. It must mention Enter only if the next step keeps the stage. Then the script
solves the exercises so far, and creates the servers that are wrong on purpose. Finally, `make test` must pass. The
stages are removed again, unless a check fails.
"""

import argparse
import os
import pty
import re
import select
import shutil
import signal
import sys
from dataclasses import dataclass
from itertools import pairwise
from pathlib import Path

# A long sweep shows its progress, so only a build can be silent for minutes.
MAX_SILENCE_SECONDS = 900

ESCAPE_SEQUENCE = re.compile(r"\x1b\[[0-9;?]*[A-Za-z]")
END_OF_ROUND = re.compile(
    r"^\d\d:\d\d:\d\d  (\S+ meets |\S+ passes |Invalid: |Unknown: |No verdict: )"
)


class Disagreement(Exception):
    """A command gave the wrong answer."""


@dataclass
class Step:
    challenge: str
    stage: str
    page: str
    chapter: str

    def commands(self, goal: str) -> list[str]:
        return re.findall(rf"^make {goal} .*", self.chapter, re.MULTILINE)

    def command(self, goal: str) -> str:
        """The chapter's first command with this goal for the reader's stage."""
        for command in self.commands(goal):
            if f"MODULE={self.stage}" in command.split():
                return command
        raise Disagreement(f"the chapter on {self.challenge} has no `make {goal}`")


def read_contents() -> list[str]:
    """The paths of the book's pages, in order."""
    contents = Path("book/src/SUMMARY.md").read_text()
    return [f"book/src/{name}" for name in re.findall(r"\(([\w-]+\.md)\)", contents)]


def read_course() -> list[Step]:
    steps = []
    course = Path("book/course.toml").read_text()
    for challenge, table in re.findall(r"^([\w-]+) = \{(.*)\}", course, re.MULTILINE):
        keys = dict(re.findall(r'(\w+) = "([^"]*)"', table))
        page = f"book/src/{keys.get('chapter', challenge)}.md"
        stage = keys.get("stage", f"my-{challenge}")
        steps.append(Step(challenge, stage, page, Path(page).read_text()))
    return steps


def pages_until(last: Step) -> str:
    """The text of the book up to a step's chapter. After the final step, it is the whole book."""
    pages = [Path(page).read_text() for page in read_contents()]
    if last != read_course()[-1]:
        pages = pages[: pages.index(last.chapter) + 1]
    return "\n".join(pages)


class Terminal:
    """A shell command on a pseudo-terminal of its own."""

    def __init__(self, command: str) -> None:
        print(f"$ {command}", flush=True)
        self.command = command
        self.lines: list[str] = []
        self.unread = b""
        self.pid, self.screen = pty.fork()
        if self.pid == 0:
            os.execlp("sh", "sh", "-c", f"stty columns 200 rows 50 && exec {command}")

    def read_line(self) -> str | None:
        """The next line as it ends up on the screen, or None if the command has exited."""
        while b"\n" not in self.unread:
            if not select.select([self.screen], [], [], MAX_SILENCE_SECONDS)[0]:
                raise self.failure("has gone silent")
            try:
                received = os.read(self.screen, 65536)
            except OSError:
                # This is how Linux reports that the terminal was closed.
                received = b""
            if not received:
                return None
            self.unread += received
        raw, self.unread = self.unread.split(b"\n", 1)
        visible = raw.decode(errors="replace").rstrip("\r").split("\r")[-1]
        self.lines.append(ESCAPE_SEQUENCE.sub("", visible))
        return self.lines[-1]

    def wait_for(self, pattern: re.Pattern[str]) -> str:
        while (line := self.read_line()) is not None:
            if pattern.search(line):
                return line
        raise self.failure("has exited")

    def press(self, key: bytes) -> None:
        os.write(self.screen, key)

    def finish(self) -> bool:
        """Waits until the command exits, and returns whether it succeeded."""
        while self.read_line() is not None:
            pass
        _, status = os.waitpid(self.pid, 0)
        os.close(self.screen)
        return status == 0

    def stop(self) -> None:
        os.killpg(self.pid, signal.SIGINT)
        self.finish()

    def text(self) -> str:
        return "\n".join(self.lines)

    def failure(self, what: str) -> Disagreement:
        return Disagreement(f"`{self.command}` {what}:\n\n{self.text()}")


def run(command: str) -> Terminal:
    terminal = Terminal(command)
    if not terminal.finish():
        raise terminal.failure("has failed")
    return terminal


def paste_solution(challenge: str, stage: str) -> None:
    ours = (
        Path(challenge) if Path(challenge).is_dir() else Path("book/stages", challenge)
    )
    shutil.copytree(
        ours / "src",
        Path(stage, "src"),
        ignore=shutil.ignore_patterns("main.rs"),
        # The default would keep each file's old modification time, which an editor doesn't.
        copy_function=shutil.copyfile,
        dirs_exist_ok=True,
    )


def check_links(passed: Step, following: Step) -> None:
    """Checks that the last lines of the pages lead from one chapter to the next, and skip no page."""
    pages = read_contents()
    path = pages[pages.index(passed.page) : pages.index(following.page) + 1]
    for page, next_page in pairwise(path):
        last_line = Path(page).read_text().splitlines()[-1]
        if f"]({Path(next_page).name})" not in last_line:
            raise Disagreement(f"the last line of {page} does not link to {next_page}")


def check_next_step(watch: Terminal, passed: Step, following: Step | None) -> None:
    """Checks what `make watch` has offered since its stage met the challenge of `passed`."""
    text = " ".join(watch.text().split())
    _, _, offer = text.partition(f"{passed.stage} meets {passed.challenge} ")
    if f"Next: read the rest of {passed.page}." not in offer:
        raise watch.failure(f"does not send the reader to the rest of {passed.page}")
    if "make new" in offer or set(re.findall(r"book/src/\S+\.md", offer)) != {
        passed.page
    }:
        raise watch.failure("offers two next steps")
    if following is None:
        return
    if ("press Enter" in offer) != (following.stage == passed.stage):
        raise watch.failure("must mention Enter exactly where the book keeps the stage")
    check_links(passed, following)


class Reader:
    def __init__(self, presses_enter: bool, seeds: int | None) -> None:
        self.presses_enter = presses_enter
        self.seeds = f" SEEDS={seeds}" if seeds else ""
        self.created: list[str] = []
        self.watch: Terminal | None = None
        # What `make watch` and `make test` have said, for each step that `make progress` has yet to confirm.
        self.unconfirmed: dict[str, bool] = {}

    def follow(self, steps: list[Step]) -> None:
        for previous, step in zip([None, *steps], steps):
            print(f"\n{step.challenge}", flush=True)
            self.solve(step, previous)
        self.leave(steps[-1], None)
        self.solve_exercises(pages_until(steps[-1]))

        progress = self.compare_with_progress()
        if "Failed:" in progress.text():
            raise progress.failure("shows a failure")
        for step in steps:
            if f"Read: book/src/{step.challenge}.md" in progress.lines:
                raise progress.failure("goes back to an earlier chapter")
        run("make test")

    def solve(self, step: Step, previous: Step | None) -> None:
        if previous is not None and previous.stage == step.stage:
            # The stage is about to change, so this is the last chance to confirm its step.
            self.compare_with_progress()
            watch = self.move_on(step, previous)
            self.compare_watch_with_test(watch, step)
            self.compare_with_progress()
            paste_solution(step.challenge, step.stage)
        else:
            self.leave(previous, step)
            self.create(step.command("new"))
            paste_solution(step.challenge, step.stage)
            watch = self.start_watching(step)

        if not self.compare_watch_with_test(watch, step):
            raise watch.failure("rejects our solution")

    def leave(self, passed: Step | None, following: Step | None) -> None:
        """Stops `make watch`, which makes the rest of its output readable, and checks what it has offered."""
        watch = self.watch
        self.stop_watching()
        if watch and passed:
            check_next_step(watch, passed, following)

    def move_on(self, step: Step, previous: Step) -> Terminal:
        """Gives the current stage the next challenge. The edit of its manifest must be announced."""
        if self.watch and self.presses_enter:
            watch = self.watch
            watch.wait_for(re.compile("press Enter"))
            check_next_step(watch, previous, step)
            print("Enter", flush=True)
            watch.press(b"\n")
        else:
            self.leave(previous, step)
            watch = self.start_watching(step)
        watch.wait_for(re.compile(f"Edited {step.stage}/Cargo.toml"))
        return watch

    def compare_watch_with_test(self, watch: Terminal, step: Step) -> bool:
        """Returns whether the stage meets the step's challenge."""
        meets = f"{step.stage} meets {step.challenge} "
        headline = watch.wait_for(END_OF_ROUND)
        print(f"  {headline}", flush=True)
        is_met = meets in headline

        test = Terminal(f"make test MODULE={step.stage}{self.seeds}")
        if test.finish() != is_met or (meets in test.text()) != is_met:
            raise test.failure(f"disagrees with `{headline}`")
        self.unconfirmed[f"{step.challenge} +{step.stage}"] = is_met
        return is_met

    def compare_with_progress(self) -> Terminal:
        """`make progress` assesses every stage, so one call confirms many steps."""
        progress = run(f"make progress{self.seeds}")
        for row, is_met in self.unconfirmed.items():
            words = "meets it" if is_met else "(fails|misses)"
            if not re.search(f"^  {row} {words}", progress.text(), re.MULTILINE):
                raise progress.failure(f"has no row `{row} {words}`")
        self.unconfirmed.clear()
        return progress

    def solve_exercises(self, pages: str) -> None:
        """Types each `make new` whose stage is named after a solution, and pastes that solution."""
        pattern = r"^(make new MODULE=(\S+) .*)"
        for command, stage in re.findall(pattern, pages, re.MULTILINE):
            file = stage.removeprefix("my-").replace("-", "_") + ".rs"
            solution = next(Path("book/solutions").rglob(file), None)
            if solution and all(step.stage != stage for step in read_course()):
                self.create(command)
                shutil.copyfile(solution, Path(stage, "src/lib.rs"))

    def create(self, command: str) -> None:
        name = re.findall(r"MODULE=(\S+)", command)[0]
        if name not in self.created:
            run(command)
            self.created.append(name)

    def start_watching(self, step: Step) -> Terminal:
        self.watch = Terminal(f"{step.command('watch')}{self.seeds} PORT=0")
        return self.watch

    def stop_watching(self) -> None:
        if self.watch:
            self.watch.stop()
            self.watch = None

    def remove_stages(self) -> None:
        for name in reversed(self.created):
            run(f"make remove MODULE={name}")


def main() -> int:
    steps = read_course()
    challenges = [step.challenge for step in steps]
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument(
        "--until", choices=challenges, default=challenges[-1], metavar="CHALLENGE"
    )
    parser.add_argument(
        "--enter", action="store_true", help="press Enter whenever it is offered"
    )
    parser.add_argument(
        "--seeds", type=int, help="shorten all sweeps but the last `make test`"
    )
    arguments = parser.parse_args()

    # A reader's shell doesn't have the variables of a make that runs this script.
    for name in ["MAKEFLAGS", "MAKELEVEL", "MFLAGS", "SEEDS"]:
        os.environ.pop(name, None)
    os.environ["TERM"] = "xterm"

    reader = Reader(arguments.enter, arguments.seeds)
    try:
        reader.follow(steps[: challenges.index(arguments.until) + 1])
    except Disagreement as error:
        print(f"error: {error}", file=sys.stderr)
        if names := " ".join(reversed(reader.created)):
            command = f"for name in {names}; do make remove MODULE=$name; done"
            print(f"To try again, first remove the stages:\n{command}", file=sys.stderr)
        return 1
    finally:
        reader.stop_watching()
    reader.remove_stages()
    print("\nThe three commands agreed at every step.")
    return 0


if __name__ == "__main__":
    sys.exit(main())

"""What `make debug` has prepared, and the steps that gdb and lldb have in common.

The simulation calls `workbench_stop` just before the chosen node runs at the chosen time. That is deep inside
tokio, so the debugger must still find the reader's code. A node can enter it only through `init`, or through an async
function or block. So we set temporary breakpoints at those *entries*, and step from the first one that the node reaches
to a statement, where the variables have their values.
"""

import json
import re
import subprocess
from dataclasses import dataclass
from pathlib import Path
from typing import Literal

STOP_FUNCTION = "workbench_stop"
# The thread's name starts with this if the running task is from `tokio::spawn`.
NO_NODE = "?@"
ENTRY = re.compile(r"(\basync\s+fn\b[^{]*|\bfn\s+init\b[^{]*|\basync\s+(move\s*)?)\{")
ENTRY_FUNCTION = re.compile(r"^(?!.*\bdrop_(in_place|glue)).*(async_|closure|::init\b)")
# `step` doesn't enter these crates.
LIBRARIES = "^<?(core|std|alloc|tokio|serde|serde_core|serde_json|common)::"
# The contents of these types would bury the reader's variables, and some of them crash gdb.
OPAQUE_TYPES = r"^(tokio::(runtime|task|sync::(notify|oneshot|mpsc)|time::(sleep|timeout|interval))|common::(node|kv|disk))::|\{async_"


@dataclass
class Position:
    """Where the program has stopped."""

    # A node and a time, such as `n1@2.392`.
    thread: str
    function: str
    file: Path
    line: int


class Session:
    def __init__(self) -> None:
        self.root = Path(__file__).resolve().parents[3]
        settings = json.loads((self.root / "target/debugger/session.json").read_text())
        self.program: str = settings["program"]
        self.arguments: list[str] = settings["arguments"]
        self.node: str = settings["node"]
        self.seconds: float | None = settings["seconds"]
        self.sources: Path = (self.root / settings["sources"]).resolve()
        self.entries = find_entries(self.sources)

    def is_own(self, file: Path) -> bool:
        return file.resolve().is_relative_to(self.sources)

    def next_move(self, position: Position) -> Literal["continue", "next", "stop"]:
        if (
            not position.thread.startswith((f"{self.node}@", NO_NODE))
            or not self.is_own(position.file)
            or not ENTRY_FUNCTION.search(position.function)
        ):
            return "continue"
        is_entry = (position.file.resolve(), position.line) in self.entries
        return "next" if is_entry else "stop"

    def describe_stop(self, position: Position) -> str:
        text = f"Stopped at {position.thread}."
        time = re.search(r"@(-?[0-9.]+)$", position.thread)
        if time is None or self.seconds is None:
            return text
        if float(time[1]) > self.seconds:
            return f"{text} That is later than AT=, because {self.node} ran none of your code in between, except in set-up."
        if float(time[1]) < self.seconds:
            return f"{text} That is earlier than AT=, because code runs before its effects show."
        return text

    def never_reached(self) -> str:
        return f"The run has ended, and {self.node} ran none of your code after that time. Choose an earlier AT=."


def find_entries(sources: Path) -> list[tuple[Path, int]]:
    entries = []
    for file in sorted(sources.rglob("[!.]*.rs")):
        code = re.sub(r"//.*", "", file.read_text("utf-8"))
        for entry in ENTRY.finditer(code):
            entries.append((file, 1 + code.count("\n", 0, entry.end())))
    return entries


def rust_scripts() -> Path:
    """The folder of the pretty printers that come with Rust."""
    sysroot = subprocess.check_output(["rustc", "--print", "sysroot"], text=True)
    return Path(sysroot.strip(), "lib/rustlib/etc")

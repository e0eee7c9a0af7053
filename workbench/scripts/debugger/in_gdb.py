"""Starts the run of `make debug` in gdb, and stops in the reader's code. See `debug_session.py`."""

import re
import shlex
import sys
from pathlib import Path

import gdb  # type: ignore[import, unused-ignore]

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).parent))

from debug_session import (
    LIBRARIES,
    OPAQUE_TYPES,
    STOP_FUNCTION,
    Position,
    Session,
    rust_scripts,
)

session = Session()


def position_of(frame: gdb.Frame) -> Position:
    line = frame.find_sal()
    file = Path(line.symtab.fullname() if line.symtab else "")
    thread = gdb.selected_thread().name or ""
    return Position(thread, frame.name() or "", file, line.line)


def quietly(command: str) -> None:
    # Before version 12, gdb prints every stop.
    can_suppress = "suppress" in gdb.execute("complete set suppress", to_string=True)
    prefix = "with suppress-cli-notifications -- " if can_suppress else ""
    gdb.execute(prefix + command, to_string=True)


def enter_own_code() -> None:
    """Continues from the stop function to the node's next statement."""
    entries = [
        gdb.Breakpoint(source=str(file), line=line, internal=True)
        for file, line in session.entries
    ]
    try:
        while gdb.selected_inferior().pid:
            position = position_of(gdb.selected_frame())
            if is_interrupted:
                print(f"\nStopped at {position.thread}.")
                gdb.execute("frame")
                return
            move = session.next_move(position)
            if move == "stop":
                print(f"\n{session.describe_stop(position)}")
                gdb.execute("frame")
                return
            quietly(move)
        print(session.never_reached())
    finally:
        for entry in entries:
            entry.delete()


def on_stop(event: gdb.StopEvent) -> None:
    """After Ctrl-C or a stall, selects the innermost frame of the reader's code."""
    global is_interrupted
    is_signal = isinstance(event, gdb.SignalEvent)
    is_interrupted = is_signal or any(
        hit.visible for hit in getattr(event, "breakpoints", [])
    )
    if not is_signal:
        return
    for thread in gdb.selected_inferior().threads():
        if "@" in (thread.name or ""):
            thread.switch()
    frame = gdb.newest_frame()
    while frame is not None and not session.is_own(position_of(frame).file):
        frame = frame.older()
    if frame is not None:
        frame.select()
        gdb.execute("frame")


class Shown:
    """A pretty printer that shows a text or another value."""

    def __init__(self, replacement: object) -> None:
        self.replacement = replacement

    def to_string(self) -> object:
        return self.replacement


def pretty_printer(value: gdb.Value) -> "Shown | None":
    name = value.type.tag or ""
    if name.startswith("common::mutex::Mutex<"):
        return Shown(value["__0"]["data"]["value"])
    if name == "core::time::Duration":
        return Shown(f"{int(value['secs']) + int(value['nanos']['__0']) / 1e9:g} s")
    return Shown("...") if re.search(OPAQUE_TYPES, name) else None


def prompt(_usual: str) -> str:
    thread = gdb.selected_thread()
    return f"(gdb {thread.name}) " if thread else "(gdb) "


scripts = rust_scripts()
sys.path.append(str(scripts))
for command in [
    f"add-auto-load-safe-path {scripts}",
    f"directory {shlex.quote(str(scripts))}",
    "set breakpoint pending on",
    "set confirm off",
    "set pagination off",
    "set print thread-events off",
    f"skip -rfunction {LIBRARIES}",
    f"file {shlex.quote(session.program)}",
    f"set args {shlex.join(session.arguments)}",
]:
    gdb.execute(command, to_string=True)

is_interrupted = False
stop = gdb.Breakpoint(STOP_FUNCTION, internal=True)
stop.commands = "silent\npython enter_own_code()"
gdb.events.stop.connect(on_stop)
gdb.pretty_printers.append(pretty_printer)
gdb.prompt_hook = prompt
gdb.execute("run")

"""Starts the run of `make debug` in lldb or lldb-dap, and stops in the reader's code. See `debug_session.py`."""

import os
from pathlib import Path

import lldb  # type: ignore[import, unused-ignore]
from debug_session import (
    LIBRARIES,
    OPAQUE_TYPES,
    STOP_FUNCTION,
    Position,
    Session,
    rust_scripts,
)


def position_of(thread: lldb.SBThread) -> Position:
    frame = thread.GetFrameAtIndex(0)
    line = frame.GetLineEntry()
    file = Path(line.GetFileSpec().fullpath or "")
    function = frame.GetFunctionName() or ""
    return Position(thread.GetName() or "", function, file, line.GetLine())


def enter_own_code(session: Session, target: lldb.SBTarget) -> bool:
    """Continues from the stop function to the node's next statement. Returns whether there is one."""
    for file, line in session.entries:
        target.BreakpointCreateByLocation(str(file), line)
    process = target.GetProcess()
    while process.GetState() == lldb.eStateStopped:
        thread = process.GetSelectedThread()
        if thread.GetStopReason() in (
            lldb.eStopReasonSignal,
            lldb.eStopReasonException,
        ):
            return True
        position = position_of(thread)
        move = session.next_move(position)
        if move == "stop":
            print(session.describe_stop(position))
            return True
        if move == "next":
            thread.StepOver()
        else:
            process.Continue()
    return False


def __lldb_init_module(debugger: lldb.SBDebugger, _globals: object) -> None:
    session = Session()
    scripts = rust_scripts()
    debugger.HandleCommand(f'command script import "{scripts}/lldb_lookup.py"')
    # Later versions of Rust don't have this file, and register their printers on import.
    commands = scripts / "lldb_commands"
    if commands.exists():
        debugger.HandleCommand(f'command source --silent-run true "{commands}"')
    for command in [
        f"settings set target.process.thread.step-avoid-regexp {LIBRARIES}",
        "settings set interpreter.prompt-on-quit false",
        f"type summary add --category stage --summary-string ... --regex '{OPAQUE_TYPES}'",
        f'command script import "{Path(__file__).with_name("lldb_printers.py")}"',
        "type synthetic add --category stage --python-class lldb_printers.Mutex --regex '^common::mutex::Mutex<'",
        "type synthetic add --category stage --python-class lldb_printers.BTree --regex '^alloc::[a-z:]+BTree(Map|Set)<'",
        "type category enable stage",
    ]:
        debugger.HandleCommand(command)

    was_asynchronous = debugger.GetAsync()
    debugger.SetAsync(False)
    target = debugger.CreateTarget(session.program)
    target.BreakpointCreateByName(STOP_FUNCTION)
    launch = target.GetLaunchInfo()
    launch.SetArguments(session.arguments, False)
    launch.SetWorkingDirectory(str(session.root))
    # Many containers don't let a debugger turn off address randomisation.
    launch.SetLaunchFlags(launch.GetLaunchFlags() & ~lldb.eLaunchFlagDisableASLR)
    if os.isatty(1):
        # If lldb relays the output of a program that a script has launched, Ctrl-C freezes it.
        launch.AddSuppressFileAction(0, True, False)
        for stream in [1, 2]:
            launch.AddOpenFileAction(stream, os.ttyname(1), False, True)
    target.SetLaunchInfo(launch)
    error = lldb.SBError()
    target.Launch(launch, error)

    if error.Fail():
        print(f"lldb could not start the simulation: {error.GetCString()}")
    elif enter_own_code(session, target):
        debugger.HandleCommand("process status")
    else:
        print(session.never_reached())
    target.DeleteAllBreakpoints()
    debugger.SetAsync(was_asynchronous)

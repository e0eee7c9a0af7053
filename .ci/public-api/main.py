"""Checks the public API against the record of the last release, or records a new release."""

import os
import sys
from pathlib import Path

import record
from compare import breaks, new_closed_types
from rustdoc import ToolError, document

PACKAGES = ["common", "workbench", "workbench-make", "workbench-runner", "workbench-world"]
RECORD = Path(__file__).resolve().parent / "released"
WORKSPACE = RECORD.parents[2]


def run(should_record: bool) -> int:
    released = record.read(RECORD)
    if not released and not should_record:
        raise ToolError(f"There is no record in {RECORD}.")
    target = Path(os.environ.get("CARGO_TARGET_DIR") or WORKSPACE / "target").resolve()
    crates = document(WORKSPACE, PACKAGES, target)

    if found := list(breaks(released, crates)):
        print("These changes break programs that use the released API:\n", file=sys.stderr)
        print(*(f"  {change}" for change in found), sep="\n", file=sys.stderr)
        print('\n"Compatibility" in CONTRIBUTING.md says how to avoid that.', file=sys.stderr)
        return 1
    if released and (closed := list(new_closed_types(released, crates))):
        print("These new public types could never gain a variant or a field:\n", file=sys.stderr)
        print(*(f"  {path}" for path in closed), sep="\n", file=sys.stderr)
        print("\nMark them #[non_exhaustive], or make them private.", file=sys.stderr)
        return 1
    if should_record:
        released = record.describe(crates, released)
        record.write(released, RECORD)
    paths = sum(len(entry.paths) for entry in released)
    outcome = "Recorded" if should_record else "No breaking change in"
    print(f"{outcome} {len(released)} items under {paths} paths.")
    return 0


if __name__ == "__main__":
    try:
        sys.exit(run(should_record=sys.argv[1:] == ["record"]))
    except ToolError as error:
        print(f"Cannot check the API. {error}", file=sys.stderr)
        sys.exit(2)

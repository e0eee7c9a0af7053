"""Checks the public API against the record of the last release, or records a new release."""

import os
import sys
from pathlib import Path

import record
from compare import breaks, new_closed_types
from internals import exposed_internals
from rustdoc import ToolError, document

OUTER_CRATES = ["common", "workbench"]
PACKAGES = [*OUTER_CRATES, "workbench-make", "workbench-runner", "workbench-world"]
RECORD = Path(__file__).resolve().parent / "released"
WORKSPACE = RECORD.parents[2]


def run(should_record: bool) -> int:
    released = record.read(RECORD)
    if not released and not should_record:
        raise ToolError(f"There is no record in {RECORD}.")
    target = Path(os.environ.get("CARGO_TARGET_DIR") or WORKSPACE / "target").resolve()
    crates = document(WORKSPACE, PACKAGES, target)

    checks = [
        (
            breaks(released, crates),
            "These changes break programs that use the released API:",
            '"Compatibility" in workbench/docs/releasing.md says how to avoid that.',
        ),
        (
            exposed_internals(released, crates, OUTER_CRATES),
            "The documented API doesn't reach these new items, but a release would freeze them:",
            "Mark them #[doc(hidden)], or make them private.",
        ),
        (
            new_closed_types(released, crates),
            "These new public types could never gain a variant or a field:",
            "Mark them #[non_exhaustive], or make them private.",
        ),
    ]
    for findings, problem, advice in checks:
        if released and (lines := "".join(f"  {finding}\n" for finding in findings)):
            print(f"{problem}\n\n{lines}\n{advice}", file=sys.stderr)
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

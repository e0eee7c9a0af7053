"""Dates the unreleased part of the changelog."""

from datetime import date

UNRELEASED = "## Unreleased\n"
TABLE_HEADER = "\n| change | what to do |\n|---|---|\n"


def dated(changelog: str, today: date) -> str:
    """Moves the unreleased rows, if there are any, under a heading with today's date."""
    before, _, rest = changelog.partition(UNRELEASED)
    unreleased = rest.split("\n## ")[0]
    if unreleased.strip() in ("", TABLE_HEADER.strip()):
        return changelog

    heading = f"## {today}"
    if earlier_today := changelog.count(heading):
        heading += f", release {earlier_today + 1}"
    return f"{before}{UNRELEASED}{TABLE_HEADER}\n{heading}\n{rest}"

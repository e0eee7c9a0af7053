"""Recording a release dates its part of the changelog."""

import unittest
from datetime import date

from changelog import TABLE_HEADER, dated

EMPTY = f"# Changelog\n\n## Unreleased\n{TABLE_HEADER}"
EARLIER = f"\n## 2027-01-01\n{TABLE_HEADER}| old | |\n"


class Dating(unittest.TestCase):
    def test_unreleased_rows_get_a_heading_of_their_own(self) -> None:
        for day, heading in [(1, "2027-01-01, release 2"), (2, "2027-01-02")]:
            self.assertEqual(
                dated(f"{EMPTY}| new | |\n{EARLIER}", date(2027, 1, day)),
                f"{EMPTY}\n## {heading}\n{TABLE_HEADER}| new | |\n{EARLIER}",
            )

    def test_a_release_without_rows_gets_no_heading(self) -> None:
        self.assertEqual(dated(EMPTY + EARLIER, date(2027, 1, 2)), EMPTY + EARLIER)

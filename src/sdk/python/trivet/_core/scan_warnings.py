"""Logs why a filter may not mean what was intended, such as a field that no row has."""

import logging

from trivet._proto import kv


class ScanWarnings:
    """The warnings of one scan, count or lookup. Each is logged once, however many pages have it."""

    def __init__(self, table: str) -> None:
        self._table = table
        self._logged: set[str] = set()

    def log(self, page: kv.ScanResponse | kv.LookupResponse, left: int) -> None:
        """`left` is the number of rows that the caller wanted before this page, or 0 for all."""
        # A provisional warning holds only if no further page is read.
        provisional = page.provisional_warnings if 0 < left <= page.count else ()
        for warning in (*page.warnings, *provisional):
            if warning not in self._logged:
                self._logged.add(warning)
                logging.getLogger("trivet").warning("reading %s: %s", self._table, warning)

"""Fails a test that would be skipped for want of a program that `QUORATE_TESTS_NEED` names.

With `QUORATE_TESTS_NEED=PostgreSQL,Redis`, no reason for a skip may have one of these words.
"""

import os
import re

import pytest

VARIABLE = "QUORATE_TESTS_NEED"


class Needs:
    def __init__(self, names):
        self.pattern = re.compile(rf"\b({'|'.join(map(re.escape, names))})\b", re.IGNORECASE)

    def judged(self, report):
        if report.skipped and isinstance(report.longrepr, tuple):  # An expected failure has none.
            *_, reason = report.longrepr
            if needed := self.pattern.search(reason):
                report.outcome = "failed"
                report.longrepr = f"{VARIABLE} names {needed[0]}. {reason}"
        return report

    @pytest.hookimpl(wrapper=True, trylast=True)
    def pytest_make_collect_report(self):
        return self.judged((yield))

    @pytest.hookimpl(wrapper=True, tryfirst=True)
    def pytest_runtest_makereport(self):
        return self.judged((yield))


def pytest_configure(config):
    if names := os.environ.get(VARIABLE, "").replace(",", " ").split():
        config.pluginmanager.register(Needs(names))

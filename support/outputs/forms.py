"""The forms of output, and how a file of each is recognised by its content.

Users keep and commit these files, so a form must go on fitting what earlier releases have written.
"""

from __future__ import annotations

import json
import re
from collections.abc import Callable
from dataclasses import dataclass


@dataclass(frozen=True)
class OutputForm:
    """A kind of file. One that people go on editing has a `comment` sign, for its checksum."""

    name: str
    fits: Callable[[str], object]
    comment: str = ""


def _beginning(pattern: str) -> Callable[[str], object]:
    return re.compile(pattern).match


def _object_with(*keys: str) -> Callable[[str], object]:
    def fits(text: str) -> bool:
        try:
            document = json.loads(text)
        except (ValueError, RecursionError):
            return False
        return isinstance(document, dict) and document.keys() >= {*keys}

    return fits


_POLICY = "default-src 'none'; style-src 'unsafe-inline'; script-src 'unsafe-inline'"
_TLA_VALUE = r'<<|\[\w+ \|->|\(.* :> |\{(?!\s*"[^"]*":).*\}|(".*"|-?\w+)(  .*)?\n'
_HEAD_OF_MODULE = r"-+ MODULE \w+ -+\n(EXTENDS \w+\n\n)?(\\\*.*\n)*?\\\* "

RESULT = OutputForm("JSON result", _object_with("doubts", "limits"))
JUNIT = OutputForm("JUnit report", _beginning(r'<\?xml .*\s*<testsuites name="quorate"'))
SARIF = OutputForm("SARIF log", re.compile(r'"driver":\s*\{\s*"name":\s*"quorate"').search)
SUMMARY = OutputForm("summary", _beginning("## Quorate: "))
PAGE = OutputForm("page", _beginning(rf'\s*<!doctype html>\s*(<[^>]*>\s*)*<meta [^>]*"{_POLICY}"'))
TRACE = OutputForm("trace", _beginning(r'\{\s*"#meta":\s*\{\s*"format":\s*"quorate"'))
SCHEDULE = OutputForm("schedule", re.compile(r'"format":\s*"quorate-schedule"').search)
HISTORY = OutputForm("history", _beginning(r'\{"process": .*, "f": .*, "value": .*, "time": \d+\}'))
CHAIN = OutputForm("Markov chain", _beginning("// Rates and rewards are per second"))
MERMAID = OutputForm("diagram", _beginning("sequenceDiagram\n    participant p0 as "))
SHIVIZ = OutputForm("ShiViz log", _beginning(r'.*\n(\S+) \{"\1": 1\}\n'))
TLC_TRACE = OutputForm("trace for TLC", _object_with("counterexample"))
TLC_STATES = OutputForm("dump of states", _beginning(r"State 1:\n|strict digraph DiskGraph "))
TLC_PRINTS = OutputForm("list of printed values", _beginning(_TLA_VALUE))
TLC_RUN = OutputForm("run", _beginning(_HEAD_OF_MODULE + r".*\nSTATE_1 =="))
EXPORT = OutputForm("export", _beginning(_HEAD_OF_MODULE + "Written by `quorate export"), "\\*")
TLA_LEMMAS = OutputForm("module of lemmas", _beginning(_HEAD_OF_MODULE + "Found by: quor"), "\\*")
LEMMAS = OutputForm(
    "module of lemmas", _beginning(r'"""(?s:(?!""").)*Found by: quorate infer '), "#"
)
NATIVE_TEST = OutputForm(
    "generated file",
    _beginning(r'.*(package quorate|`quorate init|as it is\.)|\{\s*"version":\s*\d+,\s*"spec":'),
)
BACKUP = OutputForm("backup", lambda _: False, "\\*")
"""Only its checksum tells it from a copy that somebody has made."""

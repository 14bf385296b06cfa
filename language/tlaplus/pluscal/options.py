"""The options of a translation, from a command line or from a comment `PlusCal options (...)`."""

from __future__ import annotations

import re
from collections.abc import Iterable
from dataclasses import dataclass, replace

from quorate.support.errors import UsageError
from quorate.support.suggestions import brief

from ...base.diagnostics import Code
from ..syntax.errors import error
from .places import span_at

FAIRNESS_OPTIONS = ("wf", "sf", "wfNext", "nof")
LABEL_ROOT = "Lbl_"
_COMMENT = re.compile(r"\bPlusCal\s+options\s*\(([^()]*)\)")
_WITHOUT_EFFECT = ("nocfg", "unixEOL", "debug")
_VALUES = {
    "labelRoot": (r"\d*[A-Za-z_]\w*", "a name"),
    "lineWidth": (r"[6-9]\d|[1-9]\d{2,5}", "a number from 60 on"),
    "version": (r"\d{1,3}(\.\d{1,3})?", "a number such as 1.5"),
}
_KNOWN = (
    *FAIRNESS_OPTIONS,
    *("termination", "label", "reportLabels", "noDoneDisjunct"),
    *_VALUES,
    *_WITHOUT_EFFECT,
)


@dataclass(frozen=True)
class Options:
    """The options. Without `is_simplified`, endless loops too get `pc` and `Terminating`.

    Without `is_fair_through_macros`, fairness misses the calls in macros, as in the TLA+ tools.
    """

    fairness: str = ""
    termination: bool = False
    adds_labels: bool = False
    label_root: str = LABEL_ROOT
    has_done_disjunct: bool = True
    is_simplified: bool = True
    is_fair_through_macros: bool = True
    line_width: int = 78
    wants_configuration: bool = True

    def with_words(self, words: Iterable[str]) -> Options:
        """These options and some more, each with or without its dash. Raises UsageError."""
        options = self
        remaining = iter(words)
        for word in remaining:
            name = word.removeprefix("-")
            value = next(remaining, "") if name in _VALUES else ""
            if name in _VALUES and not re.fullmatch(_VALUES[name][0], value, re.ASCII):
                raise UsageError(f"the option {name} takes {_VALUES[name][1]}")
            options = options._with_option(name, value)
        return options

    def _with_option(self, name: str, value: str) -> Options:
        if name not in _KNOWN:
            raise UsageError(f"PlusCal has no option {brief(name)} here: use {', '.join(_KNOWN)}")
        if name in FAIRNESS_OPTIONS:
            if self.fairness not in ("", name):
                raise UsageError(f"the options {self.fairness} and {name} exclude each other")
            return replace(self, fairness=name)
        match name:
            case "termination":
                return replace(self, termination=True)
            case "label" | "reportLabels":
                return replace(self, adds_labels=True)
            case "noDoneDisjunct":
                return replace(self, has_done_disjunct=False)
            case "nocfg":
                return replace(self, wants_configuration=False)
            case "labelRoot":
                return replace(self, label_root=value)
            case "lineWidth":
                return replace(self, line_width=int(value))
            case "version":
                return replace(self, is_simplified=tuple(map(int, value.split("."))) >= (1, 5))
        return self


def options_in(text: str, file: str) -> Options:
    """The options that a module's file names. Raises SpecErrors."""
    comment = _COMMENT.search(text)
    if comment is None:
        return Options()
    try:
        return Options().with_words(comment[1].replace(",", " ").split())
    except UsageError as mistake:
        raise error(Code.SYNTAX, str(mistake), span_at(text, file, *comment.span(1))) from None


def effective(words: Iterable[str]) -> list[str]:
    """The words of a command line that bear on the translation."""
    return [word for word in words if word.removeprefix("-") not in _WITHOUT_EFFECT]

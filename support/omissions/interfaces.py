"""Words a remedy for the interface through which the user has attached the code.

A remedy has placeholders for all that differs. "let $apply call the code" reads "let `apply` call
the code" for a session, and "let the action's method call the code" for a `System`.
"""

from __future__ import annotations

from enum import Enum, auto
from string import Template


class Interface(Enum):
    """A way to attach code: a session of the user's own, a `System`, or a program's glue."""

    SESSION = auto()
    SYSTEM = auto()
    PROGRAM = auto()

    def worded(self, remedy: str) -> str:
        """A remedy with its placeholders filled in."""
        return Template(remedy).safe_substitute(_WORDS[self])


_SESSION = {
    "adapter": "the adapter",
    "apply": "`apply`",
    "start": "the adapter's `start`",
    "close": "the session's `close`",
    "host": "`Host`",
    "refuse": "raise `StepRefused`",
    "show_effects": "give the session a method `effects`",
    "allow_overlaps": "use `Control.SCHEDULED`",
    "enter_host": "call that code inside `with Host(name):`",
    "crash_host": (
        "call `Host(name).crash()` in that step, with the name that the other steps give to"
        " `with Host(name):`"
    ),
    "renew": "after `crash()`, replace it",
    "select_key": "write `select_key` in the session",
    "judge_loops": "`Control.SCHEDULED` and steps of the spec for its work",
}
_SYSTEM = _SESSION | {
    "apply": "the action's method",
    "start": "`setup`",
    "close": "`teardown`",
    "host": "`@host`",
    "show_effects": "give the spec a variable for them, and return it from `project`",
    "allow_overlaps": "let the spec enable two steps at once",
    "enter_host": "start that code in a `@host`",
    "crash_host": (
        "name that step in `crash=` of the right `@host`, and let the other steps call that host's"
        " own methods"
    ),
    "renew": "in the method with `@host`, replace it",
    "select_key": "use `current_key()` in its methods",
    "judge_loops": "steps of the spec for its work, declared with `@background`",
}
_PROGRAM = _SESSION | {
    "adapter": "the glue",
    "apply": "the glue's method for the action",
    "refuse": "refuse the step",
    "show_effects": _SYSTEM["show_effects"],
    "allow_overlaps": "set the option `concurrent`",
    "judge_loops": "steps of the spec for its work, listed in the option `background`",
}
_WORDS = {Interface.SESSION: _SESSION, Interface.SYSTEM: _SYSTEM, Interface.PROGRAM: _PROGRAM}

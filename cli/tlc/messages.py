"""Writes messages as TLC does. Scripts and the editor match their numbers and their words."""

from __future__ import annotations

import sys
import time
from enum import IntEnum
from pathlib import Path

from quorate.api.running.modules.report import ModuleStep, ModuleValues
from quorate.language.base.kinds import SourceSpan

from ..terminal.status import tolerating_closed_output


class Message(IntEnum):
    """TLC's numbers of messages. The editor shows an error for any that it does not know."""

    GENERAL = 1000
    ASSUMPTION_FALSE = 2104
    ASSUMPTION_UNDEFINED = 2105
    INITIAL_INVARIANT = 2107
    INITIAL_PROPERTY = 2108
    INVARIANT = 2110
    INVARIANT_UNDEFINED = 2111
    ACTION_PROPERTY = 2112
    DEADLOCK = 2114
    TEMPORAL_PROPERTY = 2116
    NO_START = 2118
    BEHAVIOUR = 2121
    BACK_TO_STATE = 2122
    ASSERTION = 2132
    STARTING = 2185
    FINISHED = 2186
    SEARCH = 2187
    SIMULATION = 2188
    COMPUTING_INITIAL = 2189
    INITIAL_STATES = 2190
    SUCCESS = 2193
    DEPTH = 2194
    TOTALS = 2199
    PROGRESS = 2200
    COVERAGE_START = 2201
    COVERAGE_END = 2202
    SIMULATION_PROGRESS = 2209
    SIMULATION_TOTALS = 2210
    STATE = 2217
    STUTTERING = 2218
    PARSER_END = 2219
    PARSER_START = 2220
    VERSION = 2262
    COUNTEREXAMPLE = 2264
    COVERAGE_OF_ACTION = 2772
    COVERAGE_OF_INIT = 2773
    PARSING_FAILED = 3002


class Severity(IntEnum):
    """The kinds of message."""

    PLAIN = 0
    ERROR = 1
    WARNING = 3
    STATE = 4


_PREFIXES = {Severity.ERROR: "Error: ", Severity.WARNING: "Warning: "}


class Console:
    """Writes to stdout. For a `tool`, each message is framed by its number."""

    def __init__(self, *, tool: bool = False) -> None:
        self.tool = tool

    def line(self, text: str) -> None:
        """Write text outside any message."""
        with tolerating_closed_output():
            sys.stdout.write(f"{text}\n")
            sys.stdout.flush()

    def say(self, message: Message, text: str, severity: Severity = Severity.PLAIN) -> None:
        """Write a message."""
        if self.tool:
            start = f"@!@!@STARTMSG {message}:{severity} @!@!@"
            self.line(f"{start}\n{text}\n@!@!@ENDMSG {message} @!@!@")
        else:
            self.line(_PREFIXES.get(severity, "") + text)

    def error(self, text: str, message: Message = Message.GENERAL) -> None:
        """Write an error."""
        self.say(message, text, Severity.ERROR)

    def refuse(self, text: str) -> None:
        """Write why a call is refused. The editor shows only stderr for that."""
        self.error(text)
        if not sys.stdout.isatty():
            with tolerating_closed_output():
                sys.stderr.write(f"{text}\n")

    def warn(self, text: str) -> None:
        """Write a warning."""
        self.say(Message.GENERAL, text, Severity.WARNING)


def now() -> str:
    """The date and the time."""
    return time.strftime("%Y-%m-%d %H:%M:%S")


def module_of(span: SourceSpan) -> str:
    """The module of a place."""
    return Path(span.file).stem


def place(span: SourceSpan) -> str:
    """A place, with its last column."""
    start = f"line {span.line}, col {span.column}"
    end = f"line {span.end_line}, col {max(span.end_column - 1, 1)}"
    return f"{start} to {end} of module {module_of(span)}"


def call_text(step: ModuleStep) -> str:
    """The name of an action with its arguments."""
    arguments = ",".join(map(str, step.arguments.values()))
    return f"{step.action.name}({arguments})" if arguments else step.action.name


def step_text(step: ModuleStep) -> str:
    """A step with the place of its action."""
    return f"<{call_text(step)} {place(step.action.body)}>"


def state_text(state: ModuleValues, before: ModuleValues | None = None) -> str:
    """A line for each variable, or for each that differs from the state `before`."""
    bullet = "/\\ " if len(state) > 1 else ""
    changed = (name for name in state if before is None or before.get(name) != state[name])
    return "\n".join(f"{bullet}{name} = {state[name]}" for name in changed)

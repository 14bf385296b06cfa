"""The mode `steps`: turns each call of an adapter's session into a line."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

from quorate.language.observable.reported.protocol import WrongReport
from quorate.language.values.core import Value
from quorate.language.values.labels import Label
from quorate.support.suggestions import unknown
from quorate.traces.partial_states import Named
from quorate.traces.trace import Setting

from ..adapter import StepRefused
from ..user_errors import RemoteException
from .channel import ProgramDied, Shape, encode
from .error_output import quoted, quoted_lines
from .launcher import Launcher
from .values import JsonResult, JsonValues

_PANIC_LINES = 2  # The second often has the place, or the message.
_DONE = {"panic": str}
_BEGUN = {"refuse": str, **_DONE}
_APPLIED = {"result": object, **_BEGUN}
_PROJECTED = {"state": dict, **_DONE}


class ProgramPanic(RemoteException):
    """The code in a program has failed during a step."""

    by_code = True


class ProgramSession:
    """A session, which has a process to itself until it is closed. Methods raise UsageError."""

    def __init__(self, launcher: Launcher, values: JsonValues, seconds: float | None) -> None:
        self._launcher = launcher
        self._values = values
        self._channel = launcher.take()
        self._channel.seconds = launcher.answer_seconds(seconds)
        self._expected: Named = {}

    def start(self, parameters: Mapping[str, Setting], flaws: tuple[str, ...]) -> None:
        """Have the program make a fresh copy of its code."""
        self._prepare({"type": "start", "parameters": dict(parameters), "flaws": flaws}, _DONE)

    def begin(self, initial: Named) -> None:
        """See `TakesInitialState`."""
        self._expected = initial
        answer = self._prepare({"type": "begin", "state": self._written(initial.items())}, _BEGUN)
        if answer.get("refuse") is not None:
            raise StepRefused(quoted(answer["refuse"]))

    def apply(self, label: Label, before: Named, after: Named) -> JsonResult:
        """See `Session`."""
        question = {
            "type": "apply",
            "action": label.action,
            "arguments": self._written(label.parameters),
            "choices": [self._values.written(choice) for choice in label.choices],
            "before": self._written(before.items()),
            "after": self._written(after.items()),
        }
        answer = self._run(question, _APPLIED)
        if answer.get("refuse") is not None:
            raise StepRefused(quoted(answer["refuse"]))
        self._expected = after
        return JsonResult(answer.get("result"), self._values, label.action)

    def project(self) -> Named:
        """See `Session`."""
        state = self._run({"type": "project"}, _PROJECTED).get("state")
        if state is None:
            raise self._channel.fault('has answered `project` without a "state"')
        return {name: self._read(name, item) for name, item in state.items()}

    def close(self) -> None:
        """See `Session`."""
        try:
            if self._channel.is_ready:
                self._run({"type": "close"}, _DONE)
        finally:
            self._launcher.give_back(self._channel)

    def _written(self, values: Iterable[tuple[str, Value]]) -> dict[str, Any]:
        return {name: self._values.written(value) for name, value in values}

    def _read(self, name: str, item: Any) -> Value:
        if name not in self._expected:
            problem = str(unknown("variable", name, self._expected))
            raise self._channel.fault(f"reports an {quoted_lines(problem)}")
        try:
            return self._values.read(name, item, self._expected[name])
        except WrongReport as error:
            problem = f"reports a wrong `{name}{error.path}`: {error}"
        except RecursionError:
            problem = f"reports a `{name}` that is nested too deeply"
        raise self._channel.fault(quoted(problem))

    def _prepare(self, question: dict[str, Any], shape: Shape) -> dict[str, Any]:
        """Ask before the first step, where a failure is a mistake in the setup."""
        answer = self._channel.ask(encode(question), shape)
        if panic := answer.get("panic"):
            raise self._channel.fault(f"cannot begin a run: {quoted(panic)}")
        return answer

    def _run(self, question: dict[str, Any], shape: Shape) -> dict[str, Any]:
        """Ask where a failure is a finding."""
        if not self._channel.is_open:
            raise ProgramPanic("the program has ended")
        try:
            answer = self._channel.ask(encode(question), shape)
        except ProgramDied as death:
            answer = {"panic": death.panic}
        if panic := answer.get("panic"):
            raise ProgramPanic(" | ".join(quoted_lines(panic).splitlines()[:_PANIC_LINES]))
        return answer

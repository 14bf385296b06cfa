"""The mode `steps`: turns each call of an adapter's session into a line.

A state has whole variables, and one that is left out is not compared. If the spec's action returns
a value, `result` must be that value or `{"#ignore":true}`. A program may report a hang itself, as
`{"hang":"text"}` with the stack, once the `seconds` of `start` have passed.

With the option `clock`, the program answers a line without an `id` only once its code has nothing
more to do, and `advance` may have `project` as `apply` does. If an `advance` has an `id` and lacks
`"alone":true`, its timers should fire even during a file call, since Quorate may be holding that.
"""

from __future__ import annotations

import shutil
import tempfile
import zlib
from collections.abc import Callable, Collection, Hashable, Iterable, Iterator, Mapping
from contextlib import contextmanager
from typing import Any, NamedTuple

from quorate.language.observable.reported.protocol import WrongReport
from quorate.language.values.core import Value
from quorate.language.values.labels import Label
from quorate.support.suggestions import unknown
from quorate.traces.differences import state_differences
from quorate.traces.partial_states import Named
from quorate.traces.trace import Setting

from ..adapter import StepRefused
from ..lockstep.steps import Firing
from ..user_errors import CodeFailed, Fate, RemoteException
from .channel import Channel, ProgramDied, ProgramHung, Shape, encode
from .clock import IdleTime, ProgramTimers, Span
from .error_output import quoted, quoted_lines
from .launcher import TEMPORARY, Launcher
from .values import JsonResult, JsonValues

GRACE = 2.0
"""The seconds in which a program with its own pipes can report a hang itself, with the stack."""
FAILURES = RemoteException, StepRefused
"""The exceptions by which a program fails a step."""
_REPEATED_HANG = 2.0  # seconds
_LOOP = 3  # calls of one sort, from which on more make no other path
_DONE = {"panic": str, "hang": str}
_BEGUN = {"refuse": str, **_DONE}
_APPLIED = {"result": object, "state": dict, **_BEGUN}
_OF_LAUNCHED = {"id": int, "sent": bool, **_APPLIED}
_PROJECTED = {"state": dict, **_DONE}

Step = tuple[Label, Named, Named]


class ProgramPanic(RemoteException):
    """The code in a program has raised during a step, perhaps in order to refuse it."""

    by_code = True


class Reply(NamedTuple):
    """The answer to a step that was launched with a `number`. A refusal has no `result`."""

    number: int
    result: JsonResult | None
    refusal: str = ""


class ProgramSession:
    """A session, which has a process to itself until it is closed. Methods raise UsageError.

    If it `follows_files`, it has the channel's `watcher`. Any other only counts the file calls.
    """

    def __init__(
        self,
        launcher: Launcher,
        channel: Channel,
        values: JsonValues,
        timers: ProgramTimers,
        seconds: float | None,
        *,
        follows_files: bool,
    ) -> None:
        self.has_sent = False
        """True once a launched step has said that others can see its effect."""
        self.with_states: Collection[str] | None = None
        """The actions that are told the spec's states, if not all are."""
        self.has_clock = False
        """True if the program answers at rest, so that its state holds until the next line."""
        self.background: Collection[str] = ()
        """The actions that are left to the program's timers."""
        self.round_seconds = 0.0
        """The time that passes for such an action if it is launched."""
        self._timers = timers
        self._idle = IdleTime(timers)
        self._has_waited = False
        self._history = 0  # a hash of the steps and the waits so far
        self._launcher = launcher
        self._values = values
        self._channel = channel
        self._seconds = launcher.answer_seconds(seconds)
        self._channel.seconds = self._seconds + (GRACE if self._channel.has_own_pipes else 0)
        self._folder = tempfile.mkdtemp(prefix="run-", dir=self._channel.home / TEMPORARY)
        self._expected: Named = {}
        self._shown: dict[str, Any] | None = None  # the state, if it has come with the last answer
        self._launched: dict[int, Label] = {}
        self._failure: CodeFailed | None = None
        self.watcher = channel.watcher if follows_files else None
        if self.watcher is not None:
            self.watcher.begin(self._folder)

    def start(self, parameters: Mapping[str, Setting], flaws: tuple[str, ...]) -> None:
        """Have the program make a fresh copy of its code."""
        question = {
            "type": "start",
            "parameters": dict(parameters),
            "flaws": flaws,
            "folder": self._folder,
            "seconds": self._seconds,
        }
        if self._values.is_plain:
            question["constants"] = self._values.constants
        self._note(encode(question["parameters"]))
        self._prepare(question, _DONE)

    def begin(self, initial: Named) -> None:
        """See `TakesInitialState`."""
        self._expected = initial
        self._note(*initial.values())
        answer = self._prepare({"type": "begin", "state": self._written(initial.items())}, _BEGUN)
        if answer.get("refuse") is not None:
            raise StepRefused(quoted(answer["refuse"]))

    def apply(self, label: Label, before: Named, after: Named) -> JsonResult:
        """See `Session`."""
        self._idle = IdleTime(self._timers)
        if self._channel.watcher is not None:
            self._channel.watcher.effects.clear()
        self._has_waited = label.action in self.background
        if self._has_waited:
            return self._let_run(label, before, after)
        question = self._question(label, before, after)
        if self.watcher is None or (self.background and not self.watcher.is_cut):
            question["project"] = True  # The state is wanted, and this saves a line.
        self._note(label)
        with self._timed((label, *before.values())):
            answer = self._run(question, _APPLIED)
        self._shown = answer.get("state")
        if answer.get("refuse") is not None:
            raise StepRefused(quoted(answer["refuse"]))
        self._expected = after
        return JsonResult(answer.get("result"), self._values, label.action)

    def _note(self, *events: object) -> None:
        """Note something that may change the state."""
        self._history = hash((self._history, repr(events)))
        self._shown = None

    @property
    def path(self) -> int:
        """A number for the last step's file calls, without the lengths of loops. 0 is for none.

        Timers may take any number of steps in one wait, so each sort of their calls counts once.
        """
        effects = self._channel.watcher.effects.items() if self._channel.watcher else ()
        most = 1 if self._has_waited else _LOOP
        counts = sorted(f"{effect.name}{min(times, most)}" for effect, times in effects)
        return zlib.crc32("".join(counts).encode())

    def _let_run(self, label: Label, before: Named, after: Named) -> JsonResult:
        """Let time pass until the state changes, unless the code has gone on by itself already."""
        shown = self.project()
        if not state_differences(before, shown):
            self._expected = before
            expected = label.action if state_differences(after, shown) else ""
            if self.await_change(expected) and not state_differences(after, self.project()):
                self._timers.is_seen[label.action] = True
        self._expected = after
        return JsonResult(None, self._values, label.action)

    def await_change(self, expected: str = "") -> Span | None:
        """See `ProgramTimers.change`."""
        history = self._history
        span = self._timers.change(self.advance, history, expected)
        self._history = hash((history,))  # whatever the strides were
        return span

    def advance(self, seconds: float) -> bool:
        """Let time pass. True if the state has changed."""
        before = self._state()
        self._note(seconds)
        answer = self._run({"type": "advance", "seconds": seconds, "project": True}, _PROJECTED)
        self._shown = answer.get("state")
        if (after := self._state()) == before:
            return False
        # Only the spec's value tells a set, whose list may come in any order.
        if state_differences(self._expected, self._named(before)):
            return encode(_unordered(after)) != encode(_unordered(before))
        return bool(state_differences(self._expected, self._named(after)))

    def pass_time(self, leap_to: float) -> Firing:
        """Wait for the next change. In a leap all timers fire too, but their steps come at once."""
        idle = self._idle
        idle.go_on(self.advance, leaps=leap_to >= idle.goal)
        soon = min(idle.passed + idle.stride, idle.goal)
        deadlines = () if idle.is_over else (soon, idle.goal)
        return Firing(idle.passed, deadlines, is_guessed=True, is_cut_short=idle.is_cut_short)

    def project(self) -> Named:
        """See `Session`."""
        return self._named(self._state())

    def _state(self) -> dict[str, Any]:
        state = self._shown or self._run({"type": "project"}, _PROJECTED).get("state")
        if state is None:
            raise self._channel.fault('has answered without a "state"')
        self._shown = state if self.has_clock else None
        return state

    def _named(self, state: dict[str, Any]) -> Named:
        return {name: self._read(name, item) for name, item in state.items()}

    def close(self) -> None:
        """See `Session`."""
        try:
            if self._channel.is_ready and self._failure is None:
                self._run({"type": "close"}, _DONE)
        finally:
            self._launcher.give_back(self._channel)
            shutil.rmtree(self._folder, ignore_errors=True)

    @contextmanager
    def _timed(self, step: Hashable) -> Iterator[None]:
        """A step that has hung in the same state gets less time, since shrinking repeats it."""
        usual = self._channel.seconds
        hangs = self._launcher.hangs
        if hangs and step in hangs:
            self._channel.seconds = min(usual, _REPEATED_HANG)
        try:
            yield
        except CodeFailed as failure:
            if failure.fate is not Fate.HANGS:
                raise
            raise CodeFailed(Fate.HANGS, hangs.setdefault(step, str(failure))) from None
        finally:
            self._channel.seconds = usual

    # -- steps whose answers are not awaited -------------------------------------------------------

    @property
    def is_busy(self) -> bool:
        """True while a launched step has not answered."""
        return bool(self._launched)

    def launch(self, steps: Mapping[int, Step], *, is_alone: bool = False) -> None:
        """Begin some steps at once, each under a number. Several need concurrent code.

        No other step will join one that `is_alone`.
        """
        questions = [{"id": x, **self._first_line(*step)} for x, step in steps.items()]
        if is_alone:
            questions[0]["alone"] = True
            ((_, _, self._expected),) = steps.values()
        self._note(*(step[0] for step in steps.values()))
        self._launched |= {number: step[0] for number, step in steps.items()}
        together = {"type": "overlap", "steps": questions}
        self._channel.send(encode(together if questions[1:] else questions[0]))

    def _first_line(self, label: Label, before: Named, after: Named) -> dict[str, Any]:
        if label.action in self.background:
            return {"type": "advance", "seconds": self.round_seconds}
        return self._question(label, before, after)

    def _number_of(self, answer: Mapping[str, Any]) -> int:
        """A program that takes one step at a time need not repeat the `id`."""
        return int(answer.get("id") or next(iter(self._launched), 0))

    def reply(self, seconds: float | None, until: Callable[[], bool] = bool) -> Reply | None:
        """The next answer to a launched step, as `Channel.receive` waits for it."""
        self._shown = None
        with self._failures_as_findings(""):
            answer = self._channel.receive(_OF_LAUNCHED, seconds, until)
            while answer is not None and answer.get("sent"):
                self.has_sent = True
                answer = self._channel.receive(_OF_LAUNCHED, seconds, until)
            if answer is None:
                return None
            number = self._number_of(answer)
            if number not in self._launched:
                raise self._channel.fault("has answered a step that is not under way")
            label = self._launched.pop(number)
            if not self._launched:
                self._channel.expect_nothing()
            self._raise_failure(answer, "")
        if answer.get("refuse") is not None:
            return Reply(number, None, quoted(answer["refuse"]))
        return Reply(number, JsonResult(answer.get("result"), self._values, label.action))

    # -- lines -------------------------------------------------------------------------------------

    def _question(self, label: Label, before: Named, after: Named) -> dict[str, Any]:
        arguments = self._written(label.parameters)
        question: dict[str, Any] = {"type": "apply", "action": label.action, "arguments": arguments}
        if self.with_states is None or label.action in self.with_states:
            question["choices"] = [self._values.written(choice) for choice in label.choices]
            question["before"] = self._written(before.items())
            question["after"] = self._written(after.items())
        return question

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
        if failure := answer.get("panic") or answer.get("hang"):
            cause = self._launcher.sources.described(failure)
            raise self._channel.fault(f"cannot begin a run: {cause}")
        return answer

    def _run(self, question: dict[str, Any], shape: Shape) -> dict[str, Any]:
        """Ask where a failure is a finding."""
        where = "" if question["type"] == "apply" else f"in `{question['type']}`: "
        with self._failures_as_findings(where):
            answer = self._channel.ask(encode(question), shape)
            self._raise_failure(answer, where)
        return answer

    def _raise_failure(self, answer: Mapping[str, Any], where: str) -> None:
        """A program on the standard streams may panic to refuse a step, as Python code raises."""
        described = self._launcher.sources.described
        if hang := answer.get("hang"):
            self._channel.kill()
            raise CodeFailed(Fate.HANGS, where + described(hang, self._channel.latest_output()))
        if (panic := answer.get("panic")) and self._channel.has_own_pipes:
            raise CodeFailed(Fate.PANICS, where + described(panic))
        if panic:
            raise ProgramPanic(described(panic))

    @contextmanager
    def _failures_as_findings(self, where: str) -> Iterator[None]:
        """Once the code has failed, it is asked nothing more: it may still hold a lock."""
        if self._failure is None:
            try:
                yield
            except ProgramDied as death:
                cause = self._launcher.sources.described(death.panic)
                self._failure = CodeFailed(Fate.DIES, where + cause)
            except ProgramHung:
                self._failure = CodeFailed(
                    Fate.HANGS, f"{where}no answer within {self._seconds:g} s"
                )
            except CodeFailed as failure:
                self._failure = failure
            else:
                return
        raise self._failure


def _unordered(item: Any) -> Any:
    """Some JSON, with each of its lists in one fixed order."""
    if isinstance(item, dict):
        return {key: _unordered(item[key]) for key in sorted(item)}
    return sorted(map(_unordered, item), key=encode) if isinstance(item, list) else item

"""Runs the author's code: quietly, under watch, and again with its sets in other orders."""

from __future__ import annotations

import contextlib
import io
import sys
from collections.abc import Callable, Iterator, Mapping
from typing import TypeVar

from quorate.support.errors import UsageError

from ..base.attributes import replaced
from ..base.kinds import TrapKind
from ..base.loggers import printing, redirected, silenced
from ..declare.declarations import running
from ..declare.members import DeclarationError
from ..values.labels import Trap, Trapped
from .arguments import Binding
from .choices import ChoiceScript
from .failures import NonTerminatingStep, watching
from .global_state import GlobalStateWatch
from .memo import MemoByReadSet
from .objects import StateRestorer
from .program import SpecProgram
from .reachable_code import ReachableCode
from .rules import ActionRule, Function, SpecRules
from .snapshots import Snapshot, SnapshotReader

R = TypeVar("R")

ORDER = "the order of a set"
"""The subject of the trap of code whose result depends on it."""

_FRAMES = 5000  # A snapshot takes a few for each object of a chain.
_FAILURES = Exception, NonTerminatingStep, SystemExit, GeneratorExit, BaseExceptionGroup


class GlobalMutationError(DeclarationError):
    """A step has changed an object that is not part of the state."""


class SpecCodeRunner:
    """The code of a program, and of the `added` properties. Its methods work while it is `entered`.

    With `ordering`, code that has seen the order of a set is tried in other orders, too.
    """

    def __init__(
        self, program: SpecProgram, added: Mapping[str, Function], *, ordering: bool = True
    ):
        if sys.flags.optimize:
            raise UsageError("`python -O` removes the assertions of a spec: run without it")
        self.program = program
        self.ordering = ordering
        self.rules = SpecRules(program, added)
        self.reach = ReachableCode(program.spec, added.values()) if added else program.reach
        self.objects = StateRestorer(program, self.reach)
        self.output: io.StringIO | None = None
        """Takes what the last run printed, if it is set."""
        self.remembering = True
        """False if every call has to run the author's code."""
        self._memo = MemoByReadSet()
        own = (one for one in self.reach.classes if issubclass(one, BaseException))
        cancelled = getattr(sys.modules.get("asyncio"), "CancelledError", Exception)
        self._failures: tuple[type[BaseException], ...] = (*_FAILURES, *own, cancelled)
        self.files = self.reach.files
        self._run = ChoiceScript(self.objects)
        self._outside: GlobalStateWatch | None = None
        self._runs = 0  # odd while the author's code runs

    @contextlib.contextmanager
    def entered(self) -> Iterator[None]:
        """Within it, the author's code prints and logs nothing, except to `output`."""
        if self._outside is not None:
            with running(self._run):
                yield
            return
        with contextlib.ExitStack() as stack:
            stack.enter_context(watching(lambda: self._runs if self._runs % 2 else None))
            stack.enter_context(running(self._run))
            stack.enter_context(redirected("stdout", self.output or _NullOutput()))
            stack.enter_context(silenced())
            if self.output is not None:
                stack.enter_context(redirected("stderr", self.output))
                stack.enter_context(printing())
            stack.callback(sys.setrecursionlimit, sys.getrecursionlimit())
            sys.setrecursionlimit(max(sys.getrecursionlimit(), _FRAMES))
            stack.callback(setattr, self, "_outside", None)
            self._outside = GlobalStateWatch(self.reach, self.objects.cls)
            yield

    def _remembers(self, state: Snapshot) -> bool:
        """True if results in a state, or in two joined ones, may use the memo."""
        return self.remembering and self.output is None and not self.objects.is_linked(state)

    def _require_no_change(self, rule: ActionRule | None) -> None:
        assert self._outside is not None
        if name := self._outside.changed():
            who = "a step or claim" if rule is None else rule.name
            message = f"{who} changes {name}, which is outside the spec and in no state"
            advice = "make it a variable of the spec; where a variable gets it, store a copy"
            owner = rule.owner if rule else self.program.spec
            raise GlobalMutationError(message, owner, rule.name if rule else None, advice)

    def _needs_trial(self, thawing: SnapshotReader, binding: Binding = ()) -> bool:
        """True if a run may have seen the order of a set, or the identity of a value."""
        if self.objects.trials.builds_sets or self.objects.trials.tests_identity:
            return True
        read = (thawing.snapshot[at] for at in thawing.values)
        return any(one.unordered for one in read) or any(one.unordered for one in binding)

    def _in_other_orders(self, work: Callable[[Mapping[type, type]], R]) -> list[R]:
        """The results with sets in order, backwards, and begun at each element. Often just none."""
        trials = self.objects.trials
        with trials.trying():
            found = [work(trials.sets)]
        if trials.longest < 2:
            return []
        periods = {0: trials.period}
        for turn in trials.other_turns():
            # Some turns would only repeat an earlier run.
            if turn < 0 or all((turn - earlier) % period for earlier, period in periods.items()):
                with trials.trying(turn):
                    found.append(work(trials.sets))
                periods[turn] = trials.period
        return found

    def sees_order(self, work: Callable[[], object]) -> bool:
        """True if some work with this machine runs over a set that has several elements."""
        self.objects.trials.line = 0
        with (
            replaced(self, "ordering", True),
            replaced(self, "remembering", False),
            contextlib.suppress(Trapped),
        ):
            work()
        return bool(self.objects.trials.line)

    def _order_trap(self) -> Trap:
        line = self.objects.trials.line
        advice = "run over `sorted(...)`, or take any element with `choose(...)`"
        message = f"the result depends on {ORDER} (line {line}); {advice}"
        return Trap(TrapKind.LIMIT, ORDER, message, line)


class _NullOutput(io.TextIOBase):
    def write(self, text: str) -> int:
        return len(text)

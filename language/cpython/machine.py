"""Takes the steps of a spec: calls each action on a restored state, once for each way to choose."""

from __future__ import annotations

import contextlib
import io
import logging
import sys
from collections.abc import Callable, Container, Iterable, Iterator, Mapping, Sequence
from functools import cached_property
from typing import Any, NamedTuple, TypeVar

from ..base.failures import Disabled, LeftOut, UsageError
from ..base.kinds import TrapKind
from ..base.patches import unpatched
from ..declare.declarations import running
from ..declare.members import DeclarationError
from ..values.labels import Label, Trap, Trapped
from .arguments import Arguments, Binding
from .choices import Script
from .failures import Endless, trap_of, watching
from .memo import Memo
from .objects import Objects
from .outside import Outside
from .probes import probing
from .program import Program
from .reach import Reach, has_identity
from .rules import Function, Rule, Rules, only_asserts
from .snapshots import Frozen, Snapshot, Thawing, UnstorableError

R = TypeVar("R")

ORDER = "the order of a set"
"""The subject of the trap of code whose result depends on it."""

_FAILURES = Exception, Endless, SystemExit


class OutsideError(DeclarationError):
    """A step has changed an object that is not part of the state."""


class Step(NamedTuple):
    """A step with its next state or trap. `blurred`: it left a library's value in two places."""

    label: Label
    target: Snapshot | Trap
    blurred: bool = False


class Cut(NamedTuple):
    """A step that ends at a `within`, and the words of that bound."""

    label: Label
    beyond: str


class Machine:
    """A program as a transition system over snapshots. Its methods work while it is `entered`.

    With `ordering`, code that has seen the order of a set is tried in other orders, too.
    """

    def __init__(self, program: Program, added: Mapping[str, Function], *, ordering: bool = True):
        if sys.flags.optimize:
            raise UsageError("`python -O` removes the assertions of a spec: run without it")
        self.program, self.ordering = program, ordering
        self.rules = Rules(program, added)
        self.reach = Reach(program.spec, added.values()) if added else program.reach
        self.objects = Objects(program, self.reach)
        self.output: io.StringIO | None = None
        """Takes what the last run printed, if it is set."""
        self.on_end: Callable[[Step], object] | None = None
        """Is told of each step, while `output` is still that of the step."""
        self.is_abstract = False
        self.remembering = True
        """False if every call has to run the author's code."""
        self.by_identity: set[tuple[str, str]] = set()
        """Actions with a parameter that has been an object which its fields do not identify."""
        self._memo = Memo()
        self.files = {code.co_filename for code in self.reach.codes()}
        self._run = Script(self.objects)
        self._arguments: dict[Rule, Arguments] = {}
        self._labels: dict[tuple[Rule, Binding], Label] = {}
        self._abstract: dict[Program, Machine] = {}
        self._outside: Outside | None = None
        self._stack = contextlib.ExitStack()
        self._runs = 0  # odd while the author's code runs

    @contextlib.contextmanager
    def entered(self) -> Iterator[None]:
        """Within it, the author's code is as it was written, and prints and logs nothing."""
        if self._outside is not None:
            with running(self._run):
                yield
            return
        with self._stack:
            self._enter()
            yield

    @contextlib.contextmanager
    def left(self) -> Iterator[None]:
        """Within it, a machine that was entered is not."""
        self._stack.close()
        try:
            yield
        finally:
            self._enter()

    def _enter(self) -> None:
        stack = self._stack
        stack.enter_context(unpatched(self.reach.functions, self.reach.classes))
        stack.enter_context(watching(lambda: self._runs if self._runs % 2 else None))
        stack.enter_context(running(self._run))
        stack.enter_context(contextlib.redirect_stdout(self.output or _Silence()))
        stack.callback(logging.disable, logging.root.manager.disable)
        logging.disable()
        stack.callback(setattr, self, "_outside", None)
        self._outside = Outside(self.reach)

    # -- steps -------------------------------------------------------------------------------------

    def initial_states(self, cuts: list[Cut] | None = None) -> list[Snapshot | Trap]:
        """The states after `@start`. Raises DeclarationError if a variable has no value there."""
        try:
            found: list[Snapshot | Trap] = [self.objects.declared()]
        except Trapped as trapped:
            return [trapped.trap]
        for rule in self.rules.starts.values():
            before, found = found, []
            for one in before:
                steps = [] if isinstance(one, Trap) else self.steps(one, [rule], cuts)
                found += [one] if isinstance(one, Trap) else [step.target for step in steps]
        for one in found:
            self._require_values(one)
            for name in [] if isinstance(one, Trap) else self.objects.unset(one):
                advice = "give it one in the class body, or set it in a `@start` method"
                owner = self.program.variables[name].owner
                raise DeclarationError(
                    f"the variable {name} has no initial value", owner, name, advice
                )
        return found

    def steps(
        self,
        state: Snapshot,
        rules: Iterable[Rule] | None = None,
        cuts: list[Cut] | None = None,
        lifted: Container[str] = (),
    ) -> list[Step]:
        """The enabled steps out of a state. In the `lifted` actions, `within` does nothing."""
        found: list[Step] = []
        runs, cuts = self._runs, [] if cuts is None else cuts
        afresh = lifted or not self._remembers([state])
        for rule in self.rules.actions.values() if rules is None else rules:
            if afresh:
                self._run.lifted = rule.name in lifted
                for binding in self.arguments(rule).bindings(state):
                    found += self.taken(rule, state, binding, cuts)
                self._run.lifted = False
            else:
                self._recall(rule, state, found, cuts)
        if self._runs != runs:
            self._require_no_change(None)
        return found

    def _remembers(self, states: Sequence[Snapshot]) -> bool:
        """True if results in these states may come from the memo, and go into it."""
        return (
            self.remembering
            and self.output is None
            and not any(map(self.objects.is_linked, states))
        )

    def _recall(self, rule: Rule, state: Snapshot, found: list[Step], cuts: list[Cut]) -> None:
        """Add the steps of an action. It runs only where it reads values that are new to it."""
        memo, objects, arguments = self._memo, self.objects, self.arguments(rule)
        bindings = memo.get(rule, state) if arguments.vary else arguments.bindings(state)
        if bindings is None:
            objects.read = set()
            bindings = arguments.bindings(state)
            memo.put(rule, state, objects.read, bindings)
        for binding in bindings:
            known = memo.get((rule, binding), state)
            if known is None:
                objects.read, own = set(), list[Cut]()
                steps = self.taken(rule, state, binding, own)
                known = own, [(one, _changes(state, one.target)) for one in steps]
                memo.put((rule, binding), state, objects.read, known)
            cuts += known[0]
            for step, changes in known[1]:
                if changes is not None:
                    target = list(state)
                    for at, value in changes:
                        target[at] = value
                    step = Step(step.label, tuple(target), step.blurred)
                found.append(step)

    def arguments(self, rule: Rule) -> Arguments:
        """The values of the parameters of an action."""
        if rule not in self._arguments:
            self._arguments[rule] = Arguments(rule, self.objects, self._is_disabled)
        return self._arguments[rule]

    def guesses(self, action: str) -> bool:
        """True if a parameter of an action has taken the strings that the spec names."""
        return bool(self.arguments(self.rules.actions[action]).guessed)

    def labelled(self, state: Snapshot, label: Label) -> list[Step]:
        """The steps with the action and the arguments of a label."""
        rule = self.rules.actions.get(label.action)
        if rule is None:
            return []
        every = self.arguments(rule).bindings(state)
        found = [
            one for one in every if self._label(rule, state, one).parameters == label.parameters
        ]
        if not found and self.guesses(rule.name):
            found = self.arguments(rule).binding_of([value for _, value in label.parameters])
        return [step for one in found for step in self.taken(rule, state, one)]

    def taken(
        self, rule: Rule, state: Snapshot, binding: Binding, cuts: list[Cut] | None = None
    ) -> list[Step]:
        """The steps of an action with some arguments."""
        found, unordered = self._outcomes(rule, state, binding, cuts)
        if not unordered:
            return found
        tried = self._in_other_orders(
            lambda sets: self._outcomes(rule, state, binding, None, sets)[0]
        )
        if all(_ends(one, None) == _ends(found, None) for one in tried):
            return found
        if all(_ends(one, self.objects) == _ends(found, self.objects) for one in tried):
            # The order of the set lives on in that of a dict, where a later step may see it.
            return list(dict.fromkeys(step for one in tried for step in one))
        return [Step(self._label(rule, state, binding), self._order_trap())]

    def _outcomes(
        self,
        rule: Rule,
        state: Snapshot,
        binding: Binding,
        cuts: list[Cut] | None,
        sets: Mapping[type, type] | None = None,
    ) -> tuple[list[Step], bool]:
        """The steps, and True if the order of a set may have played a part."""
        run, objects, found, unordered = self._run, self.objects, [], False
        while True:
            live, thawing = objects.live(state, sets)
            arguments = [
                one.value if one.fixed and not sets else self._thawed(one, thawing)
                for one in binding
            ]
            for name, frozen, argument in zip(rule.parameters, binding, arguments, strict=True):
                if frozen.linked and _holds_identity(argument):
                    self.by_identity.add((rule.name, name))
            target = self._ended(rule.function, live, arguments)
            if target is not None:
                self._require_no_change(rule)
                self._require_values(target)
                label = self._label(rule, state, binding)
                if run.chosen:
                    label = Label(label.action, label.kind, label.parameters, tuple(run.chosen))
                found.append(Step(label, target, objects.store.blurred))
                if self.on_end is not None:
                    self.on_end(found[-1])
            elif cuts is not None and isinstance(run.stopped, LeftOut):
                cuts.append(Cut(self._label(rule, state, binding), str(run.stopped)))
            unordered = unordered or (self.ordering and self._has_sets(thawing, binding))
            if not (run.sizes and run.advance()):
                return found, unordered

    def _thawed(self, argument: Any, thawing: Thawing) -> Any:
        if argument.linked:
            self.objects.complete(thawing.live)
        thawing.made = thawing.objects[-1] = []
        return thawing.one(argument)

    def _ended(self, function: Function, live: Any, arguments: list[Any]) -> Snapshot | Trap | None:
        """The state after a call, or its trap; None if a guard was false, even if it was caught."""
        run = self._run
        run.stopped = None
        if self.output is not None:
            self.output.seek(0)
            self.output.truncate()
        self._runs += 1
        try:
            function(live, *arguments)
            return None if run.stopped else self.objects.snapshot(live)
        except Disabled:
            return None
        except MemoryError:
            raise
        except UnstorableError as error:
            message = (
                f"a {error} cannot be part of a state: store what it stands for, as a list, say"
            )
            return Trap(TrapKind.LIMIT, str(error), message)
        except _FAILURES as error:
            return None if run.stopped else trap_of(error, self.files)
        finally:
            self._runs += 1

    def _label(self, rule: Rule, state: Snapshot, binding: Binding) -> Label:
        label = self._labels.get((rule, binding))
        if label is None:
            values = (self.objects.value(one, state) for one in binding)
            label = Label(rule.name, rule.kind, tuple(zip(rule.parameters, values, strict=True)))
            if not any(one.linked for one in binding):
                self._labels[rule, binding] = label
        return label

    def _is_disabled(
        self, rule: Rule, state: Snapshot, made: Callable[[Thawing], list[Any]]
    ) -> bool:
        """Run an action on probes. Raises what they raise."""
        run = self._run
        probing.either = run.choose
        self._runs += 1
        try:
            with self.objects.trials.trying():
                while True:
                    live, thawing = self.objects.live(state)
                    try:
                        rule.function(live, *made(thawing))
                    except Disabled as guard:
                        if isinstance(guard, LeftOut):
                            return False
                    except _FAILURES:
                        return False
                    else:
                        return False
                    if not run.advance():
                        return True
        finally:
            self._runs += 1
            probing.either = None
            run.rewind()

    def _require_values(self, end: Snapshot | Trap) -> None:
        if self.is_abstract and not isinstance(end, Trap) and self.objects.is_linked(end):
            spec = self.program.spec
            message = f"{spec.__name__} keeps one object in two places, which no mapping can say"
            raise DeclarationError(message, spec, None, "store a copy in the abstract spec")

    def _require_no_change(self, rule: Rule | None) -> None:
        assert self._outside is not None
        if name := self._outside.changed():
            who = "a step or property" if rule is None else rule.name
            message = f"{who} changes {name}, which is outside the spec and in no state"
            advice = "make it a variable of the spec; where a variable gets it, store a copy"
            owner = rule.owner if rule else self.program.spec
            raise OutsideError(message, owner, rule.name if rule else None, advice)

    # -- the order of sets -------------------------------------------------------------------------

    def _has_sets(self, thawing: Thawing, binding: Binding = ()) -> bool:
        if self.objects.trials.builds_sets:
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
        for turn in trials.other_turns():
            with trials.trying(turn):
                found.append(work(trials.sets))
        return found

    def sees_order(self, work: Callable[[], object]) -> bool:
        """True if some work with this machine runs over a set that has several elements."""
        outer, self.objects.trials.line = (self.ordering, self.remembering), 0
        self.ordering, self.remembering = True, False
        try:
            with contextlib.suppress(Trapped):
                work()
        finally:
            self.ordering, self.remembering = outer
        return bool(self.objects.trials.line)

    def _order_trap(self) -> Trap:
        line = self.objects.trials.line
        advice = "run over `sorted(...)`, or take any element with `choose(...)`"
        return Trap(
            TrapKind.LIMIT, ORDER, f"the result depends on {ORDER} (line {line}); {advice}", line
        )

    # -- properties --------------------------------------------------------------------------------

    def allowed(self, state: Snapshot) -> bool:
        """The constraint. Raises `Trapped`."""
        return all(self.is_true(one, [state]) for one in self.rules.constraints.values())

    def is_true(
        self, function: Function | None, states: Sequence[Snapshot], arguments: Sequence[Any] = ()
    ) -> bool:
        """The truth of a method of the spec; True without one. Raises `Trapped`."""
        if function is None:
            return True
        return self._value(function, states, tuple(arguments), self._truth)

    def _truth(self, function: Function, value: object) -> bool:
        if isinstance(value, Iterator) or callable(value):
            raise TypeError(
                f"{function.__name__}() returns a {type(value).__name__}, which is always true"
            )
        return bool(value) or (value is None and function in self._asserting)

    @cached_property
    def _asserting(self) -> set[Function]:
        return {one.function for one in self.rules.claims.values() if only_asserts(one.function)}

    def abstract(self, name: str, state: Snapshot) -> tuple[Machine, Snapshot]:
        """The abstract spec of a refinement, and its state for a state. Raises `Trapped`."""
        return self._value(self.rules.refinements[name], [state], (), self._image)

    def _image(self, function: Function, live: Any) -> tuple[Machine, Snapshot]:
        program = getattr(live, "_Spec__shape", None)
        if not isinstance(program, Program):
            raise TypeError(f"a refinement returns a spec, not {live!r}")
        if program not in self._abstract:
            self._abstract[program] = Machine(program, {}, ordering=self.ordering)
            self._abstract[program].is_abstract = True
        other = self._abstract[program]
        other.objects.store.apart = True  # A mapping gives values.
        try:
            return other, other.objects.snapshot(live)
        finally:
            other.objects.store.apart = False

    def _value(
        self,
        function: Function,
        states: Sequence[Snapshot],
        arguments: Sequence[Any],
        finish: Callable[[Function, Any], R],
    ) -> R:
        whole = states[0] if len(states) == 1 else states[0] + states[1]
        remembers = self._remembers(states)
        found: Any = self._memo.get((function, arguments), whole) if remembers else None
        if found is None:
            self.objects.read = set()
            found = self._in_any_order(function, states, arguments, finish)
            if remembers:
                self._memo.put((function, arguments), whole, self.objects.read, found)
        if isinstance(found, Trap):
            raise Trapped(found)
        return found  # type: ignore[no-any-return]

    def _in_any_order(
        self,
        function: Function,
        states: Sequence[Snapshot],
        arguments: Sequence[Any],
        finish: Callable[[Function, Any], R],
    ) -> R | Trap:
        found, thawings = self._called(function, states, arguments, finish, None)
        if self.ordering and any(map(self._has_sets, thawings)):
            tried = self._in_other_orders(
                lambda sets: self._called(function, states, arguments, finish, sets)[0]
            )
            if any(_seen(one) != _seen(found) for one in tried):
                return self._order_trap()
        return found

    def _called(
        self,
        function: Function,
        states: Sequence[Snapshot],
        arguments: Sequence[Any],
        finish: Callable[[Function, Any], R],
        sets: Mapping[type, type] | None,
    ) -> tuple[R | Trap, Sequence[Thawing]]:
        run = self._run
        lives, thawings = zip(
            *[self.objects.live(one, sets, at * len(one)) for at, one in enumerate(states)],
            strict=True,
        )
        run.stopped = None
        self._runs += 1
        try:
            found: R | Trap = finish(function, function(*lives, *arguments))
        except MemoryError:
            raise
        except _FAILURES as error:
            found = trap_of(error, self.files)
        finally:
            self._runs += 1
        if run.sizes or run.stopped:
            run.rewind()
            message = f"{function.__name__}() chooses or has a guard, which only a step may"
            found = Trap(TrapKind.NARROW, function.__name__, message)
        return found, thawings


def _changes(state: Snapshot, target: Snapshot | Trap) -> list[tuple[int, Frozen]] | None:
    if isinstance(target, Trap):
        return None
    return [(at, value) for at, value in enumerate(target) if value is not state[at]]


def _ends(steps: list[Step], objects: Objects | None) -> set[object]:
    """The ends of some steps: exactly or, with `objects`, as traces show them."""
    return {
        end.kind if isinstance(end := one.target, Trap) else objects.state(end) if objects else end
        for one in steps
    }


def _seen(result: object) -> object:
    if isinstance(result, tuple):
        return result[0].objects.state(result[1])
    return result.kind if isinstance(result, Trap) else result


class _Silence(io.TextIOBase):
    def write(self, text: str) -> int:
        return len(text)


def _holds_identity(value: object) -> bool:
    if isinstance(value, tuple | frozenset):
        return any(map(_holds_identity, value))
    return has_identity(value)

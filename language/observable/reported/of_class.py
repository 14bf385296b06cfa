"""A spec class as a `ReportedSemantics`: CPython runs its claims and rules on reported values."""

from __future__ import annotations

import contextlib
import inspect
from collections.abc import Callable, Collection, Mapping, Sequence
from functools import cached_property, partial
from typing import Any

from quorate.support.annotations import signature_of
from quorate.support.errors import UsageError
from quorate.support.suggestions import brief, unknown

from ...base.diagnostics import SpecErrors
from ...base.failures import ActionDisabled
from ...base.kinds import Durability, PropertyKind
from ...cpython.declared_types import ANYTHING, DeclaredType
from ...cpython.machine import SpecMachine
from ...cpython.rules import is_always_true, only_asserts
from ...declare.code_rules import (
    DerivesMark,
    ForNodesMark,
    PermitsMark,
    RecoversMark,
    ScenarioMark,
    rule_mark,
)
from ...declare.declarations import given_name, mark_of
from ...declare.members import DeclarationError, DeclarationErrors
from ...instance import Instance
from ...semantics import SAFETY
from ...spellings.ambiguities import Ambiguities
from ...values.core import Value
from ...values.labels import Trap
from ...values.reported import UNKNOWN, CannotJudge
from .. import observable
from .containers import MapDecoder, RecordDecoder, SequenceDecoder, UnionDecoder
from .decoders import DecoderFactory
from .live import NotReported, shown
from .protocol import (
    DerivationRule,
    Evaluation,
    Gap,
    JudgingInstance,
    ReportedClaim,
    ReportedSemantics,
    ReportedVariable,
    ReportStyle,
    Scenario,
    Values,
    WrongReport,
)
from .ranges import Ranges, RangeTooWide
from .rules import Function, is_protocol, marked_functions, subject_of
from .scalars import Decoder, VariableContext

_DECLARED_IN_CLASSES = {
    "volatile": "declare the variables as `volatile`",
    "unbounded": "the declared bounds of a class grow by themselves",
    "recovers": "write a rule with @recovers",
    "derives": "write a rule with @derives",
}


def reported_semantics(instance: Instance, style: ReportStyle) -> ReportedSemantics:
    """The semantics of an instance for reported states. Raises UsageError, SpecErrors."""
    if isinstance(instance, JudgingInstance):
        return instance.own_reported(style)
    for option, instead in _DECLARED_IN_CLASSES.items():
        if getattr(style, option):
            raise UsageError(f"the nodes' option `{option}` is for a TLA+ module: {instead}")
    machine = getattr(observable(instance), "machine", None)
    if machine is None:
        raise UsageError(f"{instance.name} is no Python class, so code cannot report its state")
    return ReportedClass(machine, style)


class _StateView:
    """The first base of the object that a claim takes for the spec."""

    def __init_subclass__(cls) -> None:
        """Keep `Spec` from preparing the class a second time."""

    def __init__(self, values: Values, read: set[str], private: bool) -> None:
        self._view_values = values
        self._view_read = read
        self._view_private = private

    __setattr__ = object.__setattr__


class _PresentView:
    """The object that a scenario takes for the spec. Each read sees the state of that moment."""

    def __init__(self, view: Callable[[], _StateView]) -> None:
        self.__view = view

    def __getattr__(self, name: str) -> Any:
        return getattr(self.__view(), name)


class _LazyVariable:
    """Notes the first read of a variable. Later reads find it in the object."""

    def __init__(self, name: str, decoder: Decoder) -> None:
        self._name = name
        self._decoder = decoder
        self._shared = decoder.objects

    def __get__(self, view: _StateView, owner: type) -> Any:
        name = self._name
        view._view_read.add(name)
        frozen = view._view_values.get(name, UNKNOWN)
        private = view._view_private
        if not private and (known := self._shared.get(id(frozen))):
            value = known[1]
        else:
            value = shown(self._decoder.live(frozen, private=private))
        setattr(view, name, value)
        return value


class _LazyParameter:
    """Notes the first read of a parameter, whose range may have grown."""

    def __init__(self, name: str, ranges: Ranges) -> None:
        self._name = name
        self._ranges = ranges

    def __get__(self, view: _StateView, owner: type) -> Any:
        name = self._name
        view._view_read.add(name)
        value = self._ranges.parameters[name]
        setattr(view, name, value)
        return value


class ReportedClass:
    """See `ReportedSemantics`. `for_nodes` takes effect only if the style has hosts."""

    def __init__(self, machine: SpecMachine, style: ReportStyle) -> None:
        self._machine = machine
        self._program = program = machine.program
        self._style = style
        self._ranges = Ranges(program.parameters)
        self._decoders: dict[str, Decoder] = {}
        self._argument_decoders: dict[tuple[str, str], Decoder] = {}
        self._functions: dict[str, Function] = {}
        self._tests: dict[str, Callable[..., bool]] = {}
        self._replacements: dict[str, Function] = {}
        self._wanted: dict[str, list[str]] = {}
        self._conditions: dict[str, list[tuple[Function, list[str]]]] = {}
        self._scopes: dict[str, Callable[..., object]] = {}
        self.actions = {name: rule.kind for name, rule in machine.rules.actions.items()}
        self.variables: dict[str, ReportedVariable] = {}
        self.claims: dict[str, ReportedClaim] = {}
        self.design_claims = list(machine.rules.refinements)
        self.rules: dict[str, DerivationRule] = {}
        self.goals: dict[str, str] = {}
        self.scenarios: dict[str, Scenario] = {}
        with machine.entered():
            self._starts = [x for x in machine.initial_states() if not isinstance(x, Trap)]
        if not self._starts:
            raise UsageError("the spec has no initial state")
        initial = self._objects_of(self._starts[0])
        for name in program.names:
            self._add_variable(name, initial.pop(name, None))
        self._add_functions()
        constants = {name: initial[name] for name in program.variables if name in initial}
        lazy: dict[str, object] = {n: _LazyParameter(n, self._ranges) for n in program.parameters}
        lazy |= {name: _LazyVariable(name, decoder) for name, decoder in self._decoders.items()}
        self._view = type(program.spec)(program.spec.__name__, (_StateView, program.spec), {})
        for name, attribute in (constants | self._replacements | lazy).items():
            setattr(self._view, name, attribute)

    def _objects_of(self, state: Any) -> dict[str, Any]:
        with self._machine.entered():
            live, _ = self._machine.objects.live(state)
            return dict(self._machine.objects.complete(live))

    @cached_property
    def initial_choices(self) -> Sequence[Values]:
        """See `ReportedSemantics`."""
        names = self._program.names
        states = [
            {name: _initial_value(self._decoders[name], objects.get(name)) for name in names}
            for objects in map(self._objects_of, self._starts)
        ]
        chosen = [name for name in names if any(s[name] != states[0][name] for s in states)]
        return [{name: state[name] for name in chosen} for state in states]

    def _decoder(self, name: str, declared: DeclaredType, initial: Any = None) -> Decoder:
        context = VariableContext(name, self._style, self._ranges)
        return DecoderFactory(context, self._program.hints).of(declared, initial)

    def _add_variable(self, name: str, initial: Any) -> None:
        variable = self._program.variables[name]
        declared = variable.declared
        if declared is ANYTHING:
            with contextlib.suppress(SpecErrors, DeclarationError, DeclarationErrors):
                hint = self._program.inferred(self._program.spec, name)
                declared = self._program.hints.read(hint or Any, variable.owner)
        decoder = self._decoder(name, declared, initial)
        self._declare(name, decoder, _initial_value(decoder, initial), variable.durability)

    def _declare(self, name: str, decoder: Decoder, value: Value, durability: Durability) -> None:
        self._decoders[name] = decoder
        keys = tuple(decoder.keys) if isinstance(decoder, MapDecoder) else ()
        is_volatile = durability is Durability.VOLATILE
        after_crash: Value = UNKNOWN
        if is_volatile:
            with self._machine.entered():
                after_crash = _initial_value(decoder, self._program.initial([name])[name])
        self.variables[name] = ReportedVariable(
            value, is_volatile, keys, after_crash, is_durable=durability is Durability.DURABLE
        )

    def _add_functions(self) -> None:
        claims = {name: claim.function for name, claim in self._machine.rules.claims.items()}
        for function in marked_functions(self._program, claims.values()):
            name = given_name(function) or function.__name__
            match rule_mark(function):
                case DerivesMark() as mark:
                    self._add_rule(function, mark)
                case RecoversMark():
                    _require_states(function, (2,))
                    self.goals[name] = _first_line(function)
                    self._tests[name] = _test_of(function, None)
                case ScenarioMark() as mark:
                    self._add_scenario(name, function, mark)
                case PermitsMark(action=action):
                    self._add_condition(function, action)
                case ForNodesMark(replaces=replaced) if replaced:
                    self._add_replacement(replaced, function, claims)
                case _ if not isinstance(_kind_of(function), PropertyKind):
                    raise UsageError(f"@for_nodes is for claims, and {name} is not one")
                case ForNodesMark(always=True) if self._style.hosts:
                    if function not in claims.values():
                        claims.setdefault(name, function)
        for name, function in claims.items():
            self._add_claim(name, function)

    def _add_scenario(self, name: str, function: Function, mark: ScenarioMark) -> None:
        if len(signature_of(function).parameters) != 2:
            raise UsageError(f"the scenario {function.__name__} has to take (spec, run)")
        if mark.compacts and mark.compacts not in self.variables:
            raise unknown(f"variable in the scenario {name}", mark.compacts, self.variables)

        def lead(present: Callable[[], Values], run: object) -> Gap | None:
            try:
                function(_PresentView(lambda: self._view(present(), set(), False)), run)
            except (NotReported, RangeTooWide, CannotJudge) as error:
                return _gap_of(error, "it")
            return None

        self.scenarios[name] = Scenario(lead, mark.reads, mark.compacts, mark.settles)
        if mark.when:
            self._scopes[name] = mark.when

    def _add_replacement(self, name: str, function: Function, claims: Collection[str]) -> None:
        """A claim beside the function is known even if the manifest leaves it out."""
        beside = filter(inspect.isfunction, function.__globals__.values())
        known = [*claims, *dir(self._program.spec), *(given_name(x) or x.__name__ for x in beside)]
        if name not in known:
            raise unknown(f"claim or method that {function.__name__} replaces", name, list(claims))
        if self._style.hosts:
            self._replacements[name] = function

    def _add_claim(self, name: str, function: Function) -> None:
        kind = _kind_of(function)
        if kind.of_runs or kind is PropertyKind.ALWAYS_POSSIBLE:
            self.design_claims.append(name)
            return
        mark = rule_mark(function)
        if not self._style.hosts or not isinstance(mark, ForNodesMark):
            mark = ForNodesMark()
        if mark.lags and kind is not PropertyKind.ALWAYS:
            raise UsageError(f"{name} cannot lag, since it is no invariant")
        text = _first_line(function)
        function = self._replacements.get(name, function)
        self.claims[name] = ReportedClaim(
            kind=kind,
            lags=mark.lags,
            text=text,
            is_stricter=mark.stricter or getattr(rule_mark(function), "stricter", False),
            is_for_nodes_only=mark.only is not None,
        )
        self._functions[name] = function
        self._tests[name] = _test_of(function, mark.unless)
        if when := getattr(rule_mark(function), "when", None) or mark.when:
            self._scopes[name] = when

    def _add_condition(self, function: Function, action: str) -> None:
        if mistake := self._unknown_name(function, DerivesMark((), frozenset([action]), {})):
            if is_protocol(subject_of(function)):
                return
            raise mistake
        wanted = list(signature_of(function).parameters)[1:]
        self._conditions.setdefault(action, []).append((function, wanted))

    def _add_rule(self, function: Function, mark: DerivesMark) -> None:
        if mistake := self._unknown_name(function, mark):
            if is_protocol(subject_of(function)):  # It is meant for other specs of that kind.
                return
            raise mistake
        if self._style.triggers is not None and mark.on and not mark.on & self._style.triggers:
            return  # It would never run, and claims would be judged on an initial value.
        for name, hint in mark.adds.items():
            if name not in self.variables:
                decoder = self._decoder(name, self._program.hints.read(hint))
                self._declare(name, decoder, decoder.blank(), Durability.PLAIN)
        others = list(signature_of(function).parameters)[1:]
        if not mark.on:
            _require_states(function, (1, 2))
        key = f"{function.__module__}.{function.__qualname__}"
        self.rules[key] = DerivationRule(mark.variables, mark.on, bool(others) and not mark.on)
        self._functions[key] = function
        self._wanted[key] = others if mark.on else []

    def _unknown_name(self, function: Function, mark: DerivesMark) -> UsageError | None:
        place = f"in the rule {function.__name__}"
        for name in mark.variables:
            if name not in self.variables and name not in mark.adds:
                return unknown(f"variable {place}", name, self.variables)
        actions = self._machine.rules.actions
        for trigger in sorted(mark.on, key=str):
            if isinstance(trigger, str) and trigger not in actions:
                return unknown(f"action {place}", trigger, actions)
            offered = actions[trigger].parameters if isinstance(trigger, str) else {}
            for name in list(signature_of(function).parameters)[1:]:
                if name not in offered:
                    return unknown(f"parameter {place}", name, offered)
        return None

    def declared_records(self) -> dict[str, bool]:
        """The record classes of variables and arguments by name, with True for those in a union."""
        wholes = list(self._decoders.values())
        for action in self._machine.rules.actions.values():
            wholes += [self._decoder(name, hint) for name, hint in action.parameters.items()]
        fields = {}
        variants: list[Decoder] = []
        for whole in wholes:
            for decoder in whole.context.decoders:  # Reading `fields` adds their decoders.
                if isinstance(decoder, UnionDecoder) and len(decoder.variants) > 1:
                    variants += decoder.variants
                elif isinstance(decoder, RecordDecoder) and (
                    decoder.cls is tuple or decoder.cls not in fields
                ):
                    fields[decoder.cls] = decoder.fields
        in_unions = {variant.cls for variant in variants if isinstance(variant, RecordDecoder)}
        return {cls.__name__: cls in in_unions for cls in fields}

    def begin(self) -> None:
        """See `ReportedSemantics`."""
        self._ranges.begin()
        for whole in (*self._decoders.values(), *self._argument_decoders.values()):
            for decoder in whole.context.decoders:
                decoder.begin()

    def decoded(self, variable: str, report: object) -> Value:
        """See `ReportedSemantics`."""
        return self._decoders[variable].decode(report)

    def decoded_entry(self, variable: str, report: object) -> Value:
        """See `ReportedSemantics`."""
        return self._entry_decoder(variable).decode(report)

    def _entry_decoder(self, variable: str) -> Decoder:
        decoder = self._decoders[variable]
        assert isinstance(decoder, MapDecoder)
        return decoder.value

    def decoded_element(
        self, variable: str, report: object, *, of_entry: bool, length: int
    ) -> Value:
        """See `ReportedSemantics`."""
        sequence = self._entry_decoder(variable) if of_entry else self._decoders[variable]
        if not isinstance(sequence, SequenceDecoder):
            raise WrongReport(f"expected {sequence.expected}, found a compacted sequence")
        sequence.context.may_have_unknown = True
        sequence.bound.cover(length)  # Only a part of it is decoded.
        is_fields = isinstance(report, dict) and not {"#ignore", "#tup", "tag"} & report.keys()
        if isinstance(sequence.element, RecordDecoder) and isinstance(report, dict) and is_fields:
            report = {name: {"#ignore": True} for name in sequence.element.fields} | report
        try:
            return sequence.element.decode(report)
        except WrongReport as error:
            raise error.inside(".last") from None

    def take_widened(self) -> Collection[str]:
        """See `ReportedSemantics`."""
        widened = self._ranges.widened
        self._ranges.widened = set()
        return widened

    def truth(self, name: str, states: Sequence[Values]) -> Evaluation:
        """See `ReportedSemantics`."""
        self._ranges.comparisons.deciding = ""
        result = self._truth(name, states)
        if not self._ranges.comparisons.deciding:
            return result
        is_safety = name in self.claims and self.claims[name].kind in SAFETY
        if result.value != is_safety:  # A broken limit stands, and so does a goal that is met.
            return result
        return self._confirmed(result, partial(self._truth, name, states), "it")

    def _confirmed(
        self, result: Evaluation, evaluate: Callable[[], Evaluation], subject: str
    ) -> Evaluation:
        """A result, or a gap if a comparison with a bound has hidden what would change it."""
        comparisons = self._ranges.comparisons
        if result.gap:
            return result
        comparisons.are_wide = True
        wide = evaluate()
        comparisons.are_wide = False
        read = result.read | wide.read
        if wide.value == result.value:
            return Evaluation(result.value, read)
        error = (
            f"{subject} compares with `{comparisons.deciding}`, and has another result for the "
            "values beyond that bound: leave the comparison out"
        )
        return Evaluation(None, read, Gap(error=error))

    def _truth(self, name: str, states: Sequence[Values]) -> Evaluation:
        read: set[str] = set()
        first = self._view(states[0], read, False)
        views = (first,) if len(states) == 1 else (first, self._view(states[1], read, False))
        try:
            return Evaluation(self._tests[name](*views), read)
        except _FAILURES as error:
            return Evaluation(None, read, _gap_of(error, "it"))

    def culprit(self, claim: str, states: Sequence[Values]) -> None:
        """See `ReportedSemantics`."""
        del claim, states

    def derived(
        self, rule: str, states: Sequence[Values], action: str, arguments: Mapping[str, object]
    ) -> Evaluation:
        """See `ReportedSemantics`."""
        self._ranges.comparisons.deciding = ""
        result = self._derived(rule, states, action, arguments)
        if not self._ranges.comparisons.deciding:
            return result
        evaluate = partial(self._derived, rule, states, action, arguments)
        return self._confirmed(result, evaluate, f"the rule {self._functions[rule].__name__}")

    def _derived(
        self, rule: str, states: Sequence[Values], action: str, arguments: Mapping[str, object]
    ) -> Evaluation:
        read: set[str] = set()
        views = [self._view(values, read, True) for values in states]
        function = self._functions[rule]
        try:
            given = {n: self._argument(action, n, arguments[n]) for n in self._wanted[rule]}
            function(*views, **given)
            changes = self._changes(rule, states[-1], vars(views[-1]))
        except _FAILURES as error:
            return Evaluation(None, read, _gap_of(error, f"the rule {function.__name__}"))
        return Evaluation(changes, read)

    def _changes(self, rule: str, state: Values, touched: Mapping[str, Any]) -> Values:
        changes = {}
        for name in self.rules[rule].variables:
            decoder = self._decoders[name]
            old = state.get(name, UNKNOWN)
            if name in touched and not decoder.is_unchanged(touched[name], old):
                new = decoder.decode(touched[name])
                if new != old:
                    changes[name] = new
        return changes

    def applies(self, claim: str) -> bool:
        """See `ReportedSemantics`."""
        if claim not in self._scopes:
            return True
        try:
            return bool(self._scopes[claim](self._view({}, set(), False)))
        except _FAILURES as error:
            problem = _gap_of(error, "it").error or "it reads a variable, and not only parameters"
            raise UsageError(f"the `when` of {claim} has no result: {problem}") from None

    @property
    def conditions(self) -> Collection[str]:
        """See `ReportedSemantics`."""
        return self._conditions.keys()

    def permits(self, action: str, state: Values, arguments: Mapping[str, object]) -> bool:
        """See `ReportedSemantics`."""
        for function, wanted in self._conditions.get(action, ()):
            try:
                given = {name: self._argument(action, name, arguments[name]) for name in wanted}
                if not function(self._view(state, set(), False), **given):
                    return False
            except (NotReported, CannotJudge, RangeTooWide):
                continue
            except ActionDisabled:
                return False
            except _FAILURES as error:
                subject = f"the condition {function.__name__}"
                raise UsageError(_gap_of(error, subject).error) from None
        return True

    def _argument(self, action: str, name: str, report: object) -> Any:
        if (action, name) not in self._argument_decoders:
            declared = self._machine.rules.actions[action].parameters[name]
            self._argument_decoders[action, name] = self._decoder(f"{action}.{name}", declared)
        decoder = self._argument_decoders[action, name]
        return decoder.live(decoder.decode(report), private=True)

    def ambiguities(self, variable: str) -> Ambiguities:
        """The guesses about the reports of a variable so far."""
        return self._decoders[variable].context.ambiguities

    def guesses(self) -> Sequence[str]:
        """See `ReportedSemantics`."""
        return [
            f"{variable}: {note}"
            for variable in self._decoders
            for note in self.ambiguities(variable).notes.values()
        ]

    def has_variants(self, variable: str) -> bool:
        """True if a union in a variable's type may give one spelling two readings."""
        decoders = self._decoders[variable].context.decoders
        return any(decoder.has_variants for decoder in decoders)

    def doubt(self, claim: str, read: Collection[str]) -> str:
        """See `ReportedSemantics`."""
        for variable in sorted(self._decoders.keys() & read):
            for decoder in self._decoders[variable].context.decoders:
                if doubt := decoder.doubt():
                    return doubt
        return self._ranges.doubt(self._functions[claim], self._program.spec, read)


_FAILURES = Exception, ActionDisabled, NotReported, RangeTooWide


def _initial_value(decoder: Decoder, initial: Any) -> Value:
    try:
        # The spec's own object is no spelling, so the notes of its reading are not kept.
        return decoder.context.ambiguities.fitting(initial, [initial], decoder.decode)[0].value
    except (WrongReport, RecursionError):  # Python does not hold a spec to its annotations.
        return UNKNOWN


def _gap_of(error: BaseException, subject: str) -> Gap:
    match error:
        case NotReported():
            return Gap(lacking=frozenset(error.args))
        case RangeTooWide() | CannotJudge():
            return Gap(error=str(error))
        case WrongReport():
            return Gap(error=f"{subject} stores a value of the wrong type: {error}")
    return Gap(error=f"{subject} raises {type(error).__name__}: {brief(str(error))}")


def _first_line(function: Function) -> str:
    return (inspect.getdoc(function) or "").partition("\n")[0]


def _kind_of(function: Function) -> Any:
    return getattr(rule_mark(function), "only", None) or getattr(mark_of(function), "kind", None)


def _require_states(function: Function, counts: Collection[int]) -> None:
    if len(signature_of(function).parameters) not in counts:
        forms = "(spec) or (before, spec)" if 1 in counts else "(before, spec)"
        raise UsageError(f"the rule {function.__name__} has to take {forms}")


def _test_of(function: Function, unless: Function | None) -> Callable[..., bool]:
    """The truth of a claim, which may also be written with `assert`."""
    is_asserting = only_asserts(function)

    def test(*views: object) -> bool:
        try:
            result = function(*views) or is_asserting
        except AssertionError:
            result = False
        if result is not True and is_always_true(result):
            raise TypeError(f"its result is a {type(result).__name__}, which is always true")
        return bool(result or (unless and unless(*views)))

    return test

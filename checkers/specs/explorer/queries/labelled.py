"""Steps with their labels, from compiled code: the evaluator takes a thousand times as long.

A spec is compiled once more with variables that note which parameters a step had and what it chose.
They lie in words behind those of the state: a packed state followed by zeros is one here, and a
successor here begins with the successor that the spec itself has.
"""

from __future__ import annotations

import itertools
from collections.abc import Container, Sequence
from dataclasses import dataclass, field, replace

from quorate.language.instance import Instance
from quorate.language.ir import nodes
from quorate.language.ir.analysis.guarded_parameters import leading_guards
from quorate.language.ir.types import BOOL, OptionType, Type
from quorate.language.ir.walk import find, has_choice, rewritten
from quorate.language.values.labels import Label

from ..jit.native import NativeSpec, compile_quickly
from ..states.layout import StateLayout


def _chooses_in_loop(action: nodes.Action) -> bool:
    """True if the number of an action's choices is not known before the step is taken."""
    return any(has_choice(loop.body) for loop in find(action.body, nodes.For))


@dataclass
class _StepLabelVariables:
    """The variables that note the steps of an action."""

    action: nodes.Action
    parameters: list[nodes.Variable] = field(default_factory=list)
    choices: list[tuple[nodes.Variable, nodes.Variable]] = field(default_factory=list)
    """For each choice in the body, in order: a flag that it was made, and the chosen value."""

    def noted(self) -> nodes.Action:
        """The action, noting its steps."""
        body = self.action.body
        guards = leading_guards(self.action)
        given = []
        for parameter in self.action.parameters:
            self.parameters.append(self._variable(parameter.name, parameter.type))
            value = nodes.Local(parameter.type, parameter.name)
            given.append(_store(self.parameters[-1], value))
        # Guards come first, as before: compiled code makes its loops of them.
        rest = rewritten(body[guards:], nodes.Choose, self._noted_choice)
        return replace(self.action, body=(*body[:guards], *given, *rest))

    def _noted_choice(self, choice: nodes.Choose) -> tuple[nodes.Stmt, ...]:
        binder = choice.binder
        made = self._variable(f"{len(self.choices)} made", BOOL)
        what = self._variable(f"{len(self.choices)}", binder.type)
        self.choices.append((made, what))
        value = nodes.Local(binder.type, binder.name)
        return choice, _store(made, nodes.Const(BOOL, True)), _store(what, value)

    def _variable(self, name: str, kind: Type) -> nodes.Variable:
        # No spec has a variable with a space in its name.
        return nodes.Variable(f"{self.action.name} {name}", kind, _no_value(kind))


def _store(variable: nodes.Variable, value: nodes.Expr) -> nodes.Assign:
    return nodes.Assign(nodes.Path(variable.name, (), variable.type), value)


def _no_value(kind: Type) -> nodes.Expr:
    """A placeholder initial value. This spec's initial states are never computed."""
    if isinstance(kind, OptionType):
        return nodes.Const(kind, None)
    return nodes.Apply(kind, nodes.Op.NARROW, (nodes.Const(OptionType(kind), None),))


@dataclass(frozen=True)
class LabelledStepper:
    """A spec compiled so that its successors say by which step they came about."""

    native: NativeSpec
    _notes: tuple[_StepLabelVariables, ...]

    @classmethod
    def of(cls, instance: Instance, only: Container[str] | None = None) -> LabelledStepper | None:
        """Returns None if an action chooses in a loop, which only the evaluator can label.

        With `only`, the steps of other actions have no labels.
        """
        ir = instance.ir
        labelled = {one.name: one for one in ir.actions if only is None or one.name in only}
        if any(map(_chooses_in_loop, labelled.values())):
            return None
        notes = tuple(_StepLabelVariables(action) for action in ir.actions)
        actions = tuple(one.noted() if one.action.name in labelled else one.action for one in notes)
        more = [
            variable for one in notes for variable in itertools.chain(one.parameters, *one.choices)
        ]
        spec = ir.with_only(actions, more)
        layout = StateLayout.of(ir.variables).extended(more)
        native = compile_quickly(spec, universe=instance.universe, layout=layout)
        return cls(native, notes)

    def label(self, action: int, words: Sequence[int]) -> Label:
        """The label of the step of an action that led to a successor."""
        notes = self._notes[action]
        codec = self.native.codec
        about = notes.action
        parameters = tuple(
            (parameter.name, codec.value(words, variable.name))
            for parameter, variable in zip(about.parameters, notes.parameters, strict=True)
        )
        choices = tuple(
            codec.value(words, what.name)
            for made, what in notes.choices
            if codec.value(words, made.name)
        )
        return Label(about.name, about.kind, parameters, choices)

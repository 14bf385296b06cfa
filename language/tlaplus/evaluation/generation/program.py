"""Holds the generated functions of a module. Each is written when it is first called."""

from __future__ import annotations

from collections.abc import Callable
from enum import Enum, auto
from itertools import product
from typing import Any, NamedTuple

from quorate.language.base.kinds import SourceSpan
from quorate.language.machine import Printer

from ...core import terms
from ...core.specification import ConfiguredModule
from ...core.terms import Term
from ...core.values import FALSE, TRUE, Function, ModelValue, Value, function_of, type_letter_of
from ...core.warnings import SpecWarning
from ...library.index import PRINTS
from ..runtime import comparing, functions, lazy, sets, steps
from ..runtime.failures import Failure, Unsupported
from ..runtime.inputs import Inputs
from ..runtime.memos import MemoPool
from ..runtime.output import printing_primitives
from ..runtime.primitives import outer_primitives, primitives, truth
from ..runtime.registers import Registers
from .facts import REGISTERS, FactTable
from .scopes import Captured, Phase


class Mode(Enum):
    """The result of a generated function."""

    VALUE = auto()
    LAZY = auto()  # a value that may be lazy
    THUNK = auto()  # the same, which it also stores in the `Thunk` that is its only argument
    TEST = auto()  # a `bool`
    ACTION = auto()  # none; it passes each state that satisfies the term to its last argument


class Unit(NamedTuple):
    """A function to generate. It takes two states, and then the `parameters`."""

    term: Term
    mode: Mode
    phase: Phase = Phase.CURRENT
    captured: Captured = ()
    parameters: tuple[str, ...] = ()


class Line(NamedTuple):
    """A line of generated code, with all that is needed if it fails.

    `calls` lead from the term of its function to `span`. `check` is code that repeats the line's
    operation with all checks, and `label` is code for the arguments of the step.
    """

    text: str
    span: SourceSpan
    calls: tuple[terms.Call, ...] = ()
    check: str = ""
    label: str = ""


_RUNTIME = {
    "FALSE": FALSE,
    "Failure": Failure,
    "Function": Function,
    "Lazy": lazy.Lazy,
    "LazyFunction": functions.LazyFunction,
    "LazySet": lazy.LazySet,
    "SCALARS": comparing.SCALARS,
    "TRUE": TRUE,
    "Unsupported": Unsupported,
    "argument_of_step": steps.argument_of_step,
    "buildable": lazy.buildable,
    "components": functions.components,
    "equal": comparing.equal,
    "excepted": functions.excepted,
    "filtered": sets.filtered,
    "function_of": function_of,
    "is_false": steps.is_false,
    "is_satisfiable": steps.is_satisfiable,
    "lookup": functions.lookup,
    "member": lazy.member,
    "product": product,
    "records": sets.records,
    "rows": lazy.rows,
    "sequence": functions.sequence,
    "set_of": comparing.set_of,
    "stop": steps.stop,
    "structure": functions.structure,
    "truth": truth,
    "tuples": sets.tuples,
    "union_of_all": sets.union_of_all,
    "updated": functions.updated,
}


class Program:
    """The functions and constants of a module, which share one `namespace`."""

    def __init__(
        self,
        module: ConfiguredModule,
        write: Callable[[Program, str, Unit], list[Line]],
        memos: MemoPool,
    ) -> None:
        enumerator = lazy.Enumerator(module.order)
        self.check_sets = enumerator.check_sets
        self.order = module.order
        self.memos = memos
        self.has_unknowns = False
        self._prints = module.effects & PRINTS
        self.facts = FactTable(module.effects)
        self.inputs = Inputs(module.folder)
        self.registers = Registers()
        self.warnings: set[SpecWarning] = set()
        self.primitives = primitives(module.order, enumerator.ordered)
        self.primitives |= outer_primitives(self.inputs, self.registers)
        self.printer = Printer(module.output)
        if module.output is not None:
            self.primitives |= printing_primitives(self.printer, module.order)
        self.blank = (None,) * len(module.variables)
        self.lines: dict[str, list[Line]] = {}
        self.uses: dict[terms.Definition, terms.Call] = {}
        self.namespace: dict[str, Any] = {
            **_RUNTIME,
            "BLANK": self.blank,
            "listed": enumerator.listed.get,
            "ordered": enumerator.ordered,
            "warn": self.warnings.add,
        }
        if any(map(type_letter_of, module.order.names)):  # Then `==` cannot compare model values.
            self.namespace["SCALARS"] = comparing.SCALARS - {ModelValue}
        self._write = write
        self._names: dict[Unit, str] = {}
        self._globals: dict[int, str] = {}
        self._folded: dict[Term, Value] = {}

    def function(self, unit: Unit) -> str:
        """The name of a unit's function."""
        if unit in self._names:
            return self._names[unit]
        name = f"{unit.mode.name.lower()}{len(self._names)}"

        def first_call(*arguments: Any) -> Any:
            if self.namespace[name] is first_call:
                lines = self.lines[name] = self._write(self, name, unit)
                source = "\n".join(line.text for line in lines)
                exec(compile(source, "<TLA+>", "exec"), self.namespace)
            return self.namespace[name](*arguments)

        self.namespace[name] = first_call
        self._names[unit] = name
        return name

    def named(self, thing: object) -> str:
        """A global name for an object. No text of a module becomes code in any other way."""
        name = self._globals.setdefault(id(thing), f"g{len(self._globals)}")
        self.namespace[name] = thing
        return name

    def constant_thunk(self, term: Term) -> str:
        """The name of the one `Thunk` for a constant term."""
        function = self.function(Unit(term, Mode.THUNK))
        name = f"constant_{function}"
        self.namespace.setdefault(name, [None, self.namespace[function], self.blank, self.blank])
        return name

    def folded(self, term: Term) -> Value:
        """The value of a term that only applies primitives to literals, or else None."""
        if isinstance(term, terms.Literal):
            return term.value
        if term not in self._folded:
            self._folded[term] = self._fold(term)
        return self._folded[term]

    def _fold(self, term: Term) -> Value:
        match term:
            case terms.Builtin(name) if name in self._prints | REGISTERS:
                return None
            case terms.Call(definition, ()) if not definition.is_recursive:
                return self.folded(definition.body)
            case terms.Builtin(name, arguments) if name in self.primitives:
                primitive = self.primitives[name]
                values = []
                for position, argument in enumerate(arguments):
                    value = self.folded(argument)
                    is_costly = isinstance(value, lazy.Lazy) and position not in primitive.lazy
                    if value is None or is_costly:
                        return None
                    values.append(value)
                try:
                    result = primitive.function(*values)
                except Failure:
                    return None  # The code fails again if it gets there.
                if primitive.kind is bool:
                    return TRUE if result else FALSE
                return result
        return None

"""The syntax of a module. Operators are spelled as in `core/terms.py`."""

from __future__ import annotations

from typing import NamedTuple

from ...base.kinds import SourceSpan
from ..core.terms import Binder


class Declared(NamedTuple):
    """A name where it is introduced, or the name of a module."""

    name: str
    span: SourceSpan
    arity: int = 0


class Atom(NamedTuple):
    """A number or a string."""

    value: int | str
    span: SourceSpan


class Use(NamedTuple):
    """A name or an operator symbol, with its arguments."""

    name: str
    arguments: tuple[Expression, ...]
    span: SourceSpan


class Construct(NamedTuple):
    r"""A builtin with a syntax of its own. `a /\ b /\ c` `is_chain`, unlike a bulleted list."""

    name: str
    arguments: tuple[Expression, ...]
    span: SourceSpan
    is_chain: bool = False


class Selection(NamedTuple):
    """`I(x)!Op(y)` or `Op!2`. The part `!(x)` has an empty name."""

    parts: tuple[Use, ...]
    span: SourceSpan


class Label(NamedTuple):
    """`name(x) :: body`."""

    head: Use
    body: Expression
    span: SourceSpan


class Lambda(NamedTuple):
    """`LAMBDA x : body`."""

    parameters: tuple[Declared, ...]
    body: Expression
    span: SourceSpan


class Let(NamedTuple):
    """`LET units IN body`."""

    units: tuple[Defining, ...]
    body: Expression
    span: SourceSpan


class Bound(NamedTuple):
    r"""`x, y \in S`, or with `is_tuple`, `<<x, y>> \in S`."""

    names: tuple[Declared, ...]
    domain: Expression | None
    is_tuple: bool


class Binding(NamedTuple):
    """A body with bound variables."""

    binder: Binder
    bounds: tuple[Bound, ...]
    body: Expression
    span: SourceSpan


class Record(NamedTuple):
    """`[a |-> e]`, or with `is_set`, `[a : S]`."""

    fields: tuple[tuple[str, Expression], ...]
    is_set: bool
    span: SourceSpan


class Except(NamedTuple):
    """One clause of `EXCEPT`; several are nested."""

    function: Expression
    path: tuple[Expression, ...]
    value: Expression
    span: SourceSpan


class Case(NamedTuple):
    """`CASE` or `IF`."""

    arms: tuple[tuple[Expression, Expression], ...]
    other: Expression | None
    span: SourceSpan
    is_if: bool = False


class Definition(NamedTuple):
    """The definition of an operator, or of a function, which may use itself."""

    head: Declared
    parameters: tuple[Declared, ...]
    body: Expression
    span: SourceSpan
    is_function: bool = False


class Instance(NamedTuple):
    """`INSTANCE`, with a `head` if it is given a name."""

    head: Declared | None
    parameters: tuple[Declared, ...]
    module: Declared
    substitutions: tuple[tuple[Declared, Expression], ...]


class Recursive(NamedTuple):
    """`RECURSIVE`."""

    names: tuple[Declared, ...]


class Local(NamedTuple):
    """`LOCAL`."""

    unit: Definition | Instance


class Declaration(NamedTuple):
    """`VARIABLES` or `CONSTANTS`."""

    names: tuple[Declared, ...]
    is_variable: bool


class Assumption(NamedTuple):
    """`ASSUME`, or `AXIOM`, which TLC does not check."""

    head: Declared | None
    body: Expression
    is_axiom: bool


class Theorem(NamedTuple):
    """A named theorem. One of the form `ASSUME ... PROVE` has no `body`."""

    head: Declared
    body: Expression | None


class Module(NamedTuple):
    """A module."""

    head: Declared
    extends: tuple[Declared, ...]
    units: tuple[Unit, ...]


Expression = (
    Atom | Use | Construct | Selection | Label | Lambda | Let | Binding | Record | Except | Case
)
Defining = Definition | Instance | Recursive
Unit = Defining | Local | Declaration | Assumption | Theorem | Module

"""The IR: a spec as a typed tree with structured control.

A tree and not a control-flow graph: the same form is walked by the evaluator, lowered to machine
code and encoded for a solver, and all three need loops over finite collections as such. Positions
(`span`) take no part in equality, so IR from text equals IR from source.

Expressions have no effects. They may fail (a key that is not there, the minimum of nothing, a
value outside its type): that is a `Trap`, and which trap a node can raise is said at the node.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, field
from enum import Enum
from typing import Any, NamedTuple

from ..base.kinds import Durability as Durability
from ..base.kinds import Kind as Kind
from ..base.kinds import PropertyKind as PropertyKind
from ..base.kinds import SourceSpan as SourceSpan
from ..base.kinds import TrapKind as TrapKind
from ..ltl.formulas import Formula
from .types import NodeSort, Type

UNTESTED = "untested: "
"""Starts the label of a NARROW that follows no test. The message of its trap comes next."""


class Op(Enum):
    """Operators. The comment gives arity and types; `signatures.py` has the rules."""

    NOT = "not"  # bool -> bool
    AND = "and"  # bool+ -> bool, short-circuit
    OR = "or"  # bool+ -> bool, short-circuit
    CHECK = "check"  # bool -> True; on False traps with the kind in `name`, ASSERT or LIMIT
    EQ = "eq"  # T, T -> bool: of the same type (the front end coerces)
    LT = "lt"  # int, int | ordered node, ordered node | enum, enum -> bool
    LE = "le"
    ADD = "add"  # int, int -> int
    SUB = "sub"
    MUL = "mul"
    FLOORDIV = "floordiv"  # traps DIVISION on zero; rounds down, as Python does
    MOD = "mod"  # traps DIVISION on zero; the sign of the divisor, as in Python
    NEG = "neg"
    MIN = "min"  # int, int -> int
    MAX = "max"
    IF = "if"  # bool, T, T -> T: only the chosen arm is evaluated
    FIELD = "field"  # record -> T; `name` is the field
    IS = "is"  # union -> bool; `name` is the variant
    NARROW = "narrow"  # union -> record | option -> inner; traps NARROW
    IS_NONE = "is_none"  # option -> bool
    COERCE = "coerce"  # T -> `type`: the same value in a wider or narrower type; traps BOUND
    RECORD = "record"  # field values -> record, in order of definition
    DOMAIN = "domain"  # -> set of all values of the element type
    SET = "set"  # elements -> set
    RANGE = "range"  # int, int -> set of int: first to last, last excluded
    UNION = "union"  # set, set -> set of the same type
    INTERSECTION = "intersection"
    DIFFERENCE = "difference"
    SUBSET = "subset"  # set, set -> bool
    QUORUM = "quorum"  # collection, collection -> bool: the first has most of the second's number
    CONTAINS = "contains"  # collection, element -> bool
    SIZE = "size"  # collection -> int: elements; of a bag, with multiplicity
    EACH = "each"  # value -> map: that value at every key
    GET = "get"  # map, key -> value
    WITH = "with"  # map, key, value -> map: changed at one key
    SEQ = "seq"  # elements -> sequence
    AT = "at"  # sequence, int -> element; from 0, negative from the end; traps INDEX
    TAKE = "take"  # sequence, int -> sequence: s[:n], Python's slice rules
    DROP = "drop"  # sequence, int -> sequence: s[n:], Python's slice rules
    CONCAT = "concat"  # sequence, sequence -> sequence; its capacity is their sum
    BAG = "bag"  # elements -> bag
    COUNT = "count"  # bag, element -> int: how many copies

    __hash__ = object.__hash__  # Enum's own is written in Python, and tables of operators are hot


class Fold(Enum):
    """The reduction that a comprehension applies to its elements."""

    ANY = "any"  # bool -> bool, stops at the first True
    ALL = "all"  # bool -> bool, stops at the first False
    SUM = "sum"  # int -> int
    MIN = "min"  # int -> int; traps EMPTY unless `default` is given
    MAX = "max"
    SET = "set"  # T -> set of T
    MAP = "map"  # V -> map; one binder, over the domain of the key type, without condition


@dataclass(frozen=True)
class Const:
    """A literal: bool, int, the name of an enumeration's member, or None for an option.

    A node, given by its position, stands only in a case of a claim of progress, or in an initial
    value that `start` replaces before it is read. A spec that trusts its symmetry may have it
    anywhere.
    """

    type: Type
    value: bool | int | str | None
    span: SourceSpan | None = field(default=None, compare=False)


@dataclass(frozen=True)
class Local:
    """A local: parameter of the action, bound variable, or `Bind` / `Choose` target."""

    type: Type
    name: str
    span: SourceSpan | None = field(default=None, compare=False)


@dataclass(frozen=True)
class Var:
    """A state variable; `after` is True only in step properties, for the later of two states."""

    type: Type
    name: str
    after: bool = False
    span: SourceSpan | None = field(default=None, compare=False)


@dataclass(frozen=True)
class Apply:
    """An operator applied. `name` is the field or variant for FIELD and IS; see CHECK too.

    `label` says what a trap is about (the variable or field whose bound is checked).
    """

    type: Type
    op: Op
    args: tuple[Expr, ...] = ()
    name: str = ""
    label: str = ""
    span: SourceSpan | None = field(default=None, compare=False)


EFFECT = "effect"
"""The label of a `CHECK` that is true, and that compiled code reports: the spec prints there."""


@dataclass(frozen=True)
class Binder:
    """`name` runs over the elements of `source` where `condition` holds: those of a set and the
    distinct ones of a bag in canonical order, a sequence position by position.

    `type` is the element type of the source.
    """

    name: str
    type: Type
    source: Expr
    condition: Expr | None = None


@dataclass(frozen=True)
class Comprehension:
    """A fold over nested binders, the first outermost."""

    type: Type
    fold: Fold
    binders: tuple[Binder, ...]
    body: Expr
    default: Expr | None = None
    span: SourceSpan | None = field(default=None, compare=False)


@dataclass(frozen=True)
class Do:
    """Statements over locals, then a value: an inlined helper. The body has no `Require`, no
    `Choose`, and changes no state variable.
    """

    type: Type
    body: tuple[Stmt, ...]
    result: Expr
    span: SourceSpan | None = field(default=None, compare=False)


Expr = Const | Local | Var | Apply | Comprehension | Do


@dataclass(frozen=True)
class Key:
    """A step of a path: the value of a map at a key. `partial`: of a dict, not yet encoded."""

    key: Expr
    partial: bool = field(default=False, repr=False)
    record: str = field(default="", repr=False)  # before encoding: the key is a field of it


@dataclass(frozen=True)
class Index:
    """A step of a path: the element of a sequence at an index; traps INDEX."""

    index: Expr


@dataclass(frozen=True)
class Path:
    """A place in a state variable. `type` is the type of the place, so of what is stored there."""

    var: str
    steps: tuple[Key | Index, ...]
    type: Type
    span: SourceSpan | None = field(default=None, compare=False)


@dataclass(frozen=True)
class Assign:
    """Store a value of the place's type. A value that may not fit was wrapped in COERCE."""

    place: Path
    value: Expr
    span: SourceSpan | None = field(default=None, compare=False)


class Change(Enum):
    """In-place changes of a collection. Arguments have the element type, unless said."""

    ADD = "add"  # set, bag: traps BOUND where the capacity or the copies are exceeded
    DISCARD = "discard"  # set, bag (one copy): nothing happens where it is absent
    REMOVE = "remove"  # set, bag (one copy): traps MISSING where it is absent
    UNITE = "unite"  # set: one argument, a set of the same element type; traps BOUND
    CLEAR = "clear"  # set, bag, sequence: no argument
    APPEND = "append"  # sequence: traps BOUND when full
    POP_FIRST = "pop_first"  # sequence: no argument; traps MISSING when empty
    POP_LAST = "pop_last"


@dataclass(frozen=True)
class Mutate:
    """Change a collection where it is."""

    change: Change
    place: Path
    args: tuple[Expr, ...]
    span: SourceSpan | None = field(default=None, compare=False)


@dataclass(frozen=True)
class Bind:
    """Set a local. Every `Bind` of a name in a body has the same type."""

    name: str
    type: Type
    value: Expr
    span: SourceSpan | None = field(default=None, compare=False)


@dataclass(frozen=True)
class BoundLevel:
    """The height of a bound in one instance.

    `numbers` are the int parameters that the bound reads. `family` has all else that describes it,
    so two levels of one family are the same bound with other numbers.
    """

    family: tuple[str, ...]
    numbers: tuple[int, ...]


@dataclass(frozen=True)
class Require:
    """The action is not enabled (this branch of it, after a choice) unless the condition holds.

    `beyond` is there in a bound of the model, and says what is left out where it is False.
    `level` has the parts of that text. It is not printed, and no engine needs it.
    """

    condition: Expr
    span: SourceSpan | None = field(default=None, compare=False)
    beyond: str = ""
    level: BoundLevel | None = field(default=None, compare=False, repr=False)


@dataclass(frozen=True)
class If:
    """Two arms."""

    condition: Expr
    then: tuple[Stmt, ...]
    orelse: tuple[Stmt, ...] = ()
    span: SourceSpan | None = field(default=None, compare=False)


@dataclass(frozen=True)
class For:
    """The body once for each element; the source is evaluated once, before the first round."""

    binder: Binder
    body: tuple[Stmt, ...]
    span: SourceSpan | None = field(default=None, compare=False)


@dataclass(frozen=True)
class Choose:
    """Set a local to any element of a collection: one successor for each. None: not enabled."""

    binder: Binder
    span: SourceSpan | None = field(default=None, compare=False)


Stmt = Assign | Mutate | Bind | Require | If | For | Choose


@dataclass(frozen=True)
class Variable:
    """A state variable with its initial value (which reads no other variable)."""

    name: str
    type: Type
    initial: Expr
    durability: Durability = Durability.PLAIN
    span: SourceSpan | None = field(default=None, compare=False)


@dataclass(frozen=True)
class Parameter:
    """A parameter of an action, quantified over all values of its type."""

    name: str
    type: Type


@dataclass(frozen=True)
class Action:
    """An atomic step: for each binding of the parameters and each choice at most one successor."""

    name: str
    kind: Kind
    parameters: tuple[Parameter, ...]
    body: tuple[Stmt, ...]
    span: SourceSpan | None = field(default=None, compare=False)


@dataclass(frozen=True)
class ActionSteps:
    """The steps of some actions that have certain arguments."""

    actions: tuple[str, ...]
    arguments: tuple[tuple[str, Const], ...] = ()


@dataclass(frozen=True)
class Atom:
    """A predicate in a temporal formula, for each binding of its own `parameters`.

    One `of_steps` may read the later state, and is false of a step that changes nothing.
    `text` quotes it in the reason for a counterexample.

    With `steps`, the predicate is a constant. The atom has that value if one of those steps leads
    to the later state or, in a state, to another state or to a bound. If not, it has the opposite.
    `patterns`: see `SpecIR`.
    """

    predicate: Expr
    parameters: tuple[Parameter, ...] = ()
    of_steps: bool = False
    text: str = field(default="", compare=False)
    span: SourceSpan | None = field(default=None, compare=False)
    steps: ActionSteps | None = None
    patterns: tuple[Any, ...] = ()


class AtomCase(NamedTuple):
    """The atom of a literal: its position in a claim, and that of a binding in canonical order."""

    number: int
    case: int = 0


@dataclass(frozen=True)
class Property:
    """A named predicate.

    For ALWAYS_POSSIBLE, `by` names actions, and `when` says from which states the predicate has to
    stay in reach; None: from all.

    A claim of progress is made for all values of `parameters`, which `predicate` and `when` read as
    locals. It is about the runs that satisfy the named `fairness` and, from some point on, `once`.
    With `faults_stop`, they need no fault from some point on. `ranking` is a hint for proofs, and
    no part of the meaning: sets, bools and ints, the most significant first.

    A claim with `formulas` has one for each binding of `parameters`, whose literals name `atoms`.
    TEMPORAL says no more than that. Another kind says the same as its formulas.
    """

    name: str
    kind: PropertyKind
    predicate: Expr
    by: tuple[str, ...] = ()
    span: SourceSpan | None = field(default=None, compare=False)
    when: Expr | None = None
    parameters: tuple[Parameter, ...] = ()
    fairness: tuple[str, ...] = ()
    faults_stop: bool = False
    once: Expr | None = None
    once_name: str = ""
    ranking: tuple[Expr, ...] = ()
    atoms: tuple[Atom, ...] = field(default=(), kw_only=True)
    formulas: tuple[Formula, ...] = field(default=(), kw_only=True)
    patterns: tuple[Any, ...] = field(default=(), kw_only=True)


@dataclass(frozen=True)
class Fairness:
    """WF or SF of some actions together, for each binding of the parameters in `per`.

    If `per` is None: for each action and each binding of all its parameters. Only steps that change
    the state count. `actions` is empty if the instance switches them all off.

    A `step` takes the place of `actions`, and is no transition of the spec. It has an obligation
    for each value of its int parameter, if it has one. That is enabled where the step leads to
    another state, and is met by any transition to such a state.
    """

    name: str
    strong: bool
    actions: tuple[str, ...]
    per: tuple[str, ...] | None = ()
    span: SourceSpan | None = field(default=None, compare=False)
    step: Action | None = None
    patterns: tuple[Any, ...] = field(default=(), kw_only=True)


@dataclass(frozen=True)
class Refinement:
    """Each step is one of `abstract`, or leaves it unchanged; initial states map to initial ones.

    `mapping` gives each variable of the abstract spec, in its order, over this spec's variables.
    """

    name: str
    abstract: SpecIR
    mapping: tuple[Expr, ...]
    span: SourceSpan | None = field(default=None, compare=False)


@dataclass(frozen=True)
class SpecIR:
    """A spec with its parameters fixed.

    1. Names of variables, actions and properties are unique in their family.
    2. `start` runs once on the variables' initial values; its choices give several initial states.
    3. `constraint`: a state in which it is False is checked, but neither stored nor expanded.
    4. States that differ only in `hidden` variables count as one, and the first that a search finds
       stands for the others.
    5. With `trusts_symmetry`, unordered sorts are permuted whatever the code does with their nodes.
    6. Claims with formulas are about the runs that satisfy the TEMPORAL properties in `assumed`.
    7. With `is_confidential`, constants may be secrets, so no cache keeps what is made of the spec.
    8. With `is_symmetry_tested`, the trusted symmetry holds of whole runs too. The int parameter of
       a claim, an atom or a fairness then numbers its `patterns` (`symmetry/patterns.py`).
    """

    name: str
    sorts: tuple[NodeSort, ...]
    variables: tuple[Variable, ...]
    actions: tuple[Action, ...]
    start: tuple[Stmt, ...] = ()
    constraint: Expr | None = None
    properties: tuple[Property, ...] = ()
    refinements: tuple[Refinement, ...] = ()
    fairness: tuple[Fairness, ...] = ()
    hidden: tuple[str, ...] = ()
    trusts_symmetry: bool = False
    assumed: tuple[Property, ...] = field(default=(), kw_only=True)
    is_confidential: bool = field(default=False, kw_only=True)
    is_symmetry_tested: bool = field(default=False, kw_only=True)

    def with_only(self, actions: tuple[Action, ...], added: Iterable[Variable] = ()) -> SpecIR:
        """A spec of some actions alone, on the same variables and the `added` ones."""
        variables = *self.variables, *added
        return SpecIR(
            self.name, self.sorts, variables, actions, is_confidential=self.is_confidential
        )

    def variable(self, name: str) -> Variable:
        """The variable of that name; KeyError where there is none."""
        for variable in self.variables:
            if variable.name == name:
                return variable
        raise KeyError(name)

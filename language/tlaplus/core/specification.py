"""A module with its configuration: first as it was read, then taken apart for checking."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from pathlib import Path

from ...base.diagnostics import Diagnostic
from ...base.kinds import PropertyKind, SourceSpan
from ...ltl.formulas import Formula
from ...roles.table import SpecRoles
from ..library.index import EFFECTS, PRINTS
from .order import ValueOrder
from .symmetry import Symmetry
from .terms import Builtin, Call, Definition, Name, Term, Variable
from .values import Value


@dataclass(frozen=True)
class ConfiguredModule:
    """A root module in which a configuration has replaced constants and definitions.

    `files` are all that were read, without our library. `definitions` are those in the module's
    scope, and `term_of` resolves the text of an expression there, or raises SpecErrors.
    The fields from `specification` on are the statements of the configuration.
    """

    name: str
    files: tuple[Path, ...]
    order: ValueOrder
    variables: tuple[Variable, ...]
    constants: Mapping[str, Definition]
    definitions: Mapping[str, Definition]
    assumptions: tuple[Term, ...]
    term_of: Callable[[str], Term]
    own_variables: dict[SourceSpan, set[SourceSpan]] = field(default_factory=dict)
    """For the place of an `ENABLED`, `WF` or `SF`, the substituted variables of its module."""
    warnings: tuple[Diagnostic, ...] = ()
    specification: Definition | None = None
    init: Definition | None = None
    next: Definition | None = None
    invariants: tuple[Definition, ...] = ()
    properties: tuple[Definition, ...] = ()
    constraints: tuple[Definition, ...] = ()
    action_constraints: tuple[Definition, ...] = ()
    symmetry: Definition | None = None
    view: Definition | None = None
    alias: Definition | None = None
    postconditions: tuple[Definition, ...] = ()
    check_deadlock: bool = True
    possible: tuple[Definition, ...] = ()
    periodic: Definition | None = None
    folder: Path = Path()
    """The folder of the root module."""
    seed: int = 0
    unnamed_fairness: tuple[str, ...] = ()
    """The modules whose translation of PlusCal has fairness that its algorithm does not ask for."""
    ignored_algorithms: tuple[str, ...] = ()
    """The modules with an algorithm in PlusCal of which no part is marked as the translation."""
    algorithm_files: tuple[Path, ...] = ()
    """The files with an algorithm in PlusCal that is not ignored."""
    level: Variable | None = None
    """The last of the `variables`, if it was added for `TLCGet("level")`."""
    is_simulated: bool = False
    """True for the random runs of TLC, in which the figures of a search mean something else."""
    overridden: tuple[str, ...] = ()
    """The names to which the configuration gives a value or another definition."""
    roles: SpecRoles = field(default_factory=SpecRoles)
    """The roles that the manifest declares."""
    replacements: tuple[tuple[str, str], ...] = ()
    """Those that get another definition, each with the name of that."""
    output: Callable[[str], object] | None = None
    """Takes the lines of `Print` and `PrintT`, which are silent without it."""

    @property
    def effects(self) -> frozenset[str]:
        """The primitives that no shortcut may skip. Silent printing is none of them."""
        return EFFECTS if self.output else EFFECTS - PRINTS

    def defined(self, texts: Mapping[str, str]) -> tuple[Definition, ...]:
        """Definitions for some expressions, which are given by name. Raises SpecErrors."""
        terms = {name: self.term_of(text) for name, text in texts.items()}
        return tuple(Definition(name, (), term, term.span) for name, term in terms.items())

    @property
    def formulas(self) -> tuple[Term, ...]:
        """The formulas of the configuration that a search evaluates."""
        definitions = (
            *(self.specification, self.init, self.next, self.symmetry, self.view),
            *(*self.invariants, *self.properties, *self.possible),
            *(*self.constraints, *self.action_constraints),
        )
        return tuple(Call(it, (), it.span) for it in definitions if it is not None)


@dataclass(frozen=True)
class Cases:
    """The values of the names that a quantifier binds around a formula."""

    names: tuple[Name, ...] = ()
    values: tuple[tuple[Value, ...], ...] = ((),)


@dataclass(frozen=True, eq=False)
class Action:
    """A named part of the next-state relation, which is the disjunction of all of them.

    `body` has no free names but those of the `cases`, which only a simulation takes out of it.
    Each way to satisfy it passes one `Labelled`, with a value for each of the `parameters`.
    """

    name: str
    parameters: tuple[str, ...]
    body: Term
    span: SourceSpan
    cases: Cases = Cases()


@dataclass(frozen=True, eq=False)
class Atom:
    """A predicate or an `<<A>>_v` in a temporal formula, with the values of its free names.

    The `term` is the `written` one within the local definitions around it. The step of a `WF` or an
    `SF` has that formula as its `fairness`, which is only quoted.
    """

    term: Term
    written: Term
    names: tuple[Name, ...]
    values: tuple[Value, ...]
    fairness: Atom | None = None


@dataclass(frozen=True, eq=False)
class AssumedFormula:
    """A temporal conjunct of the specification other than `[][Next]_v`, `WF` and `SF`."""

    name: str
    formula: Formula
    span: SourceSpan


@dataclass(frozen=True, eq=False)
class Claim:
    """An invariant, or a part of the property `source`. Only a claim of progress has `cases`.

    A claim about steps may also say what holds `initially`, as a refinement does.
    The `predicate` of the kind TEMPORAL is not evaluated: `formulas` has it for each case.
    Under a view, the other claims of progress have them too.
    """

    name: str
    source: str
    kind: PropertyKind
    predicate: Term
    span: SourceSpan
    when: Term | None = None
    initially: Term | None = None
    cases: Cases = Cases()
    formulas: tuple[Formula, ...] = ()


@dataclass(frozen=True, eq=False)
class Fairness:
    """`WF_v(A)` or `SF_v(A)`, for each of some cases. `step` is `<<A>>_v`.

    Under the substitutions of an instance, another action, `enabling`, says where that is enabled.
    """

    name: str
    is_strong: bool
    step: Term
    span: SourceSpan
    cases: Cases = Cases()
    enabling: Term | None = None

    def enabled(self) -> Term:
        """`ENABLED <<A>>_v`."""
        return Builtin("ENABLED", (self.enabling or self.step,), self.span)


@dataclass(frozen=True)
class SearchFormula:
    """A `POSTCONDITION` or, with `when`, a property `[](when => []predicate)` about the search.

    It `needs` the claims that set registers.
    """

    predicate: Term
    when: Term | None = None
    needs: tuple[str, ...] = ()


@dataclass(frozen=True)
class UncheckedFormula:
    """A part of the property `source` that no run decides. One `of_search` needs a whole search."""

    source: str
    reason: str
    span: SourceSpan
    of_search: SearchFormula | None = None


@dataclass(frozen=True)
class Input:
    """A file or a variable of the environment that a module has read.

    An `alteration` says how the value differs from what is in the file, in words after its name.
    A value of the environment `is_confidential`, since that is where pipelines keep their secrets.
    """

    name: str
    digest: str
    remark: str = ""
    alteration: str = ""
    is_confidential: bool = False

    def __str__(self) -> str:
        return f"{self.name} ({self.remark})" if self.remark else self.name


@dataclass(frozen=True)
class EvaluatorNeed:
    """The reason why a module must not be compiled."""

    reason: str
    span: SourceSpan


@dataclass(frozen=True)
class Specification:
    """A transition system with its claims. Terms have no free names but those of their cases.

    `init` is None if the configuration names no behaviour: only the assumptions are checked.
    If `is_symmetry_tested`, no constant breaks the symmetry, and the terms fail if an order does.
    """

    module: ConfiguredModule
    init: Term | None
    actions: tuple[Action, ...]
    claims: tuple[Claim, ...] = ()
    fairness: tuple[Fairness, ...] = ()
    unchecked: tuple[UncheckedFormula, ...] = ()
    constraint: Term | None = None
    action_constraint: Term | None = None
    view: Term | None = None
    inputs: tuple[Input, ...] = ()
    evaluator_need: EvaluatorNeed | None = None
    symmetry: Symmetry = field(default_factory=Symmetry)
    assumed: tuple[AssumedFormula, ...] = ()
    is_symmetry_tested: bool = False

    @property
    def is_confidential(self) -> bool:
        """True if one of the inputs is."""
        return any(read.is_confidential for read in self.inputs)

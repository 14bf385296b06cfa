"""The module of a spec, and its configuration for TLC."""

from __future__ import annotations

import textwrap
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, field

from quorate.support.files import from_here
from quorate.support.omissions import Omission, OmissionKind, Variant, as_limits
from quorate.support.omissions.places import SourceLine

from ..ir.analysis.guarded_parameters import drawn_from, required_source
from ..ir.capacity import is_open
from ..ir.nodes import (
    Action,
    Binder,
    Comprehension,
    Const,
    Property,
    PropertyKind,
    Refinement,
    Require,
    SpecIR,
)
from ..ir.signatures import element_type
from ..ir.types import NodeSort, RecordType, UnionType
from ..ir.walk import find
from ..values.core import singular
from . import terms
from .bodies import TlaBodyWriter
from .domains import LARGEST, is_value, values
from .layout import WIDTH, behind, lines
from .library import definitions
from .names import KEYWORDS, MODULES, free, identifier, readable
from .scope import TlaScope
from .steps import undivided
from .temporal import TlaTemporalWriter, has_form
from .vocabulary import NONE, TlaNotation

_MODULES = {
    "FiniteSets": ("Cardinality",),
    "Sequences": ("Len(", "Append(", "Head(", "Tail(", "SubSeq(", "\\o", "Seq("),
    "Bags": ("EmptyBag", "SetToBag(", "(+)", "(-)", "BagIn(", "CopiesIn(", "BagCardinality(",
             "BagToSet("),
    "TLC": ("Permutations(", "Assert(", " :> "),
}  # fmt: skip

_BOUNDED_DEADLOCK = (
    "A within(...) is a guard here: TLC also reports a deadlock where only a bound stops the run."
)
_NO_DEADLOCK = (
    "TLC before version 1.7.0 has the option -deadlock instead: take this line out there."
)


@dataclass(frozen=True)
class TlcChecks:
    """The checks for TLC: properties by name, deadlock, and symmetry of nodes."""

    properties: Collection[str]
    deadlock: bool = False
    symmetry: bool = False


@dataclass(frozen=True)
class TlaModule:
    """A module and its configuration, as text.

    `left_out` are the formulas that it lacks, `abstract` the modules that it is said to refine,
    `beyond` the numbers in it that are too large for TLC. `further` has more configurations by
    file stem, for the claims of progress that assume other fairness than the first one. `places`
    has the line of the spec that needs a number in `beyond`.
    """

    name: str
    text: str
    configuration: str
    left_out: tuple[str, ...] = ()
    possibilities: tuple[str, ...] = ()
    """The claims of possibility. TLA+ has no such claims, so nobody expects TLC to check them."""
    abstract: tuple[TlaModule, ...] = ()
    beyond: tuple[int, ...] = ()
    further: Mapping[str, str] = field(default_factory=dict)
    warnings: tuple[str, ...] = ()
    places: Mapping[int, SourceLine] = field(default_factory=dict)

    def omissions(self) -> Iterator[Omission]:
        """The reasons why TLC's verdict on the first configuration may not be that of the spec."""
        yield from Variant.PARTIAL_FAIRNESS.each(self.warnings)
        yield from OmissionKind.OTHER_FAIRNESS.each(f"{stem}.cfg" for stem in self.further)
        yield from OmissionKind.UNEXPORTED_CLAIM.each(self.left_out)
        yield from as_limits(OmissionKind.UNEXPORTED_CLAIM.each(self.possibilities))
        by_place: dict[SourceLine | None, set[int]] = {}
        for module in (*self.abstract, self):
            for number in module.beyond:
                by_place.setdefault(module.places.get(number), set()).add(number)
        for place, numbers in by_place.items():
            largest = max(numbers, key=abs)
            needed = f"numbers up to {largest}" if len(numbers) > 1 else f"the number {largest}"
            text = f"the module needs {needed}, but TLC refuses any above {LARGEST}"
            yield OmissionKind.LARGE_NUMBER.of(text, place=place)


def _places_of(numbers: Collection[int], spec: SpecIR) -> dict[int, SourceLine]:
    """The line of each number: where it is written, or else of the expression that needs it."""
    places: dict[int, SourceLine] = {}
    if not numbers:
        return places
    nodes: list[Comprehension | Const] = [*find(spec, Comprehension), *find(spec, Const)]
    for node in nodes:
        for constant in find(node, Const):
            if node.span and isinstance(constant.value, int) and constant.value in numbers:
                places[constant.value] = SourceLine(from_here(node.span.file), node.span.line)
    return places


def write_module(
    spec: SpecIR, checked: TlcChecks, *, title: str = "", notes: Mapping[str, str] | None = None
) -> TlaModule:
    """Translate a spec. `notes` has a sentence for actions and properties, by name.

    Raises UsageError for what has no form in TLA+.
    """
    return _TlaModuleWriter(spec, checked, notes or {}).module(title)


class _TlaModuleWriter:
    """Writes one module."""

    def __init__(
        self,
        spec: SpecIR,
        checked: TlcChecks,
        notes: Mapping[str, str],
        within: SpecIR | None = None,
        modules: Collection[str] = (),
    ) -> None:
        self.spec = spec
        self.name = free(identifier(spec.name), {*KEYWORDS, *MODULES, *modules})
        self.modules = {*modules, self.name}
        self.checked = checked
        self.notes = notes
        self.words = TlaNotation(spec, within)
        self.bodies = TlaBodyWriter(self.words)
        self.vars, self.type_ok, self.init, self.next, self.whole = (
            self.words.names.define(name) for name in ("vars", "TypeOK", "Init", "Next", "Spec")
        )
        self.constraint, self.symmetry = map(self.words.names.define, ("Constraint", "Symmetry"))
        self.named = {action.name: self.words.names.define(action.name) for action in spec.actions}
        for item in spec.properties:
            wanted = f"never_{item.name}" if _is_witness(item) else item.name
            self.named[item.name] = self.words.names.define(wanted)
        for refinement in spec.refinements:
            self.named[refinement.name] = self.words.names.define(refinement.name)
        self.temporal = TlaTemporalWriter(self, checked.properties)

    def module(self, title: str) -> TlaModule:
        """The whole of it. What others need stands first, so the head is written last."""
        temporal = list(self.temporal.definitions())  # first: it names constants
        stated = [p for p in self.spec.properties if has_form(p) and not p.kind.of_runs]
        scope = self.now()
        kinds = self.words.types.items()
        types = (is_value(self.words, kind, scope.variables[name]) for name, kind in kinds)
        body = [
            self.defined(self.type_ok, terms.conjunction(*types)),
            self.defined(self.init, self._initial()),
            *(self._action(action) for action in self.spec.actions),
            self.defined(self.next, terms.disjunction(*map(self.taken, self.spec.actions))),
            f"{self.whole} == {self.init} /\\ [][{self.next}]_{self.vars}",
            *self._constraint(),
            *map(self._property, stated),
            *temporal,
        ]
        abstract: list[TlaModule] = []
        for item in self.spec.refinements:
            writer = _TlaModuleWriter(item.abstract, TlcChecks(()), {}, self.spec, self.modules)
            module = writer.module(f"What {self.name} refines.")
            abstract += [*module.abstract, module]
            self.modules |= writer.modules
            body += self._refinement(item, writer, module.name)
        configuration, further = self._configurations()
        lacking = [item for item in self.spec.properties if not has_form(item)]
        possible = tuple(x.name for x in lacking if x.kind is PropertyKind.ALWAYS_POSSIBLE)
        text = self._text(title, body)
        beyond = tuple(sorted(self.words.beyond))
        return TlaModule(
            name=self.name,
            text=text,
            configuration=configuration,
            left_out=tuple(item.name for item in lacking if item.name not in possible),
            possibilities=possible,
            abstract=tuple(abstract),
            beyond=beyond,
            further=further,
            warnings=self.temporal.warnings,
            places=_places_of(beyond, self.spec),
        )

    def now(self) -> TlaScope:
        """The state before a step."""
        names = self.words.variables
        return TlaScope(
            self.words.names, {name: terms.TlaName(word) for name, word in names.items()}
        )

    def _taken_names(self) -> set[str]:
        return self.words.names.defined | self.words.names.expected | {"Abstract"}

    # --- Definitions ---

    def defined(
        self, name: str, term: terms.Term, parameters: tuple[str, ...] = (), note: str = ""
    ) -> str:
        """A definition, with a sentence above it."""
        whole = readable(terms.TlaLambda(parameters, term), self._taken_names())
        assert isinstance(whole, terms.TlaLambda)
        arguments = f"({', '.join(whole.parameters)})" if parameters else ""
        head = f"{name}{arguments} =="
        block = lines(whole.body, WIDTH - 4)
        short = len(block) == 1 and len(head) + 1 + len(block[0]) <= WIDTH
        made = [f"{head} {block[0]}"] if short else [head, *behind("    ", block)]
        return "\n".join([*_comment(note), *made])

    def _initial(self) -> terms.Term:
        scope = TlaScope(self.words.names, {})
        for variable in self.spec.variables:
            value = self.bodies.value(variable.initial, scope)
            scope.variables[variable.name] = scope.held(variable.name, value)
        writer = TlaBodyWriter(self.words, mark="")
        start = writer.predicate(self.spec.start, scope, self.words.variables)
        return undivided(scope.closed(start))

    def _action(self, action: Action) -> str:
        scope = self.now()
        parameters = []
        for parameter in action.parameters:
            name = self.words.names.bound(parameter.name)
            scope.locals[parameter.name] = terms.TlaName(name)
            parameters.append(name)
        body = self.bodies.predicate(action.body, scope, self.words.variables)
        name = self.named[action.name]
        note = self.notes.get(action.name, "")
        return self.defined(name, undivided(scope.closed(body)), tuple(parameters), note)

    def taken(self, action: Action, given: Mapping[str, terms.Term] | None = None) -> terms.Term:
        """An action for some values of the parameters that are not given."""
        scope = self.now()
        scope.locals.update(given or {})
        bounds = []
        for depth, parameter in enumerate(action.parameters):
            if given and parameter.name in given:
                continue
            name = self.words.names.bound(parameter.name)
            bounds.append(terms.BoundVariable(name, self._candidates(action, depth, scope)))
            scope.locals[parameter.name] = terms.TlaName(name)
        arguments = tuple(scope.locals[parameter.name] for parameter in action.parameters)
        name = self.named[action.name]
        taken: terms.Term = terms.TlaCall(name, arguments) if arguments else terms.TlaName(name)
        for bound in reversed(bounds):
            taken = terms.Quantifier("\\E", bound, taken)
        return taken

    def _candidates(self, action: Action, depth: int, scope: TlaScope) -> terms.Term:
        """The set that a parameter ranges over. Its whole type may be too large to try."""
        parameter = action.parameters[depth]
        source = (drawn_from if is_open(parameter.type) else required_source)(action, depth)
        if source is None:
            return values(self.words, parameter.type)
        binder = Binder(parameter.name, element_type(source.type), source)
        bound, _ = self.bodies.bind(binder, scope)
        if isinstance(parameter.type, RecordType) and isinstance(binder.type, UnionType):
            tag = terms.FieldAccess(terms.TlaName(bound.name), self.words.tag)
            is_one = terms.InfixOp("=", tag, self.words.literal(parameter.type.name))
            return scope.closed(terms.SetFilter(bound, is_one))
        return scope.closed(bound.source)

    def _constraint(self) -> list[str]:
        if self.spec.constraint is None:
            return []
        scope = self.now()
        term = scope.closed(self.bodies.value(self.spec.constraint, scope))
        note = "States outside are checked, and no steps are taken from them."
        return [self.defined(self.constraint, term, note=note)]

    def _property(self, item: Property) -> str:
        scope = self.now()
        term = scope.closed(self.bodies.value(item.predicate, scope))
        if _is_witness(item):
            term = terms.negation(term)
        if item.kind.of_steps:
            term = terms.TlaAlways(term, self.vars)
        return self.defined(self.named[item.name], term, note=self.notes.get(item.name, ""))

    def _refinement(self, item: Refinement, abstract: _TlaModuleWriter, module: str) -> list[str]:
        """The abstract module with terms for its variables, and that this one behaves as it."""
        theirs = abstract.words
        ours = self.words
        scope = self.now()
        given: dict[str, terms.Term] = {
            constant: terms.TlaName(ours.sorts[name]) for name, constant in theirs.sorts.items()
        }
        for variable, expr in zip(item.abstract.variables, item.mapping, strict=True):
            term = scope.closed(self.bodies.value(expr, scope))
            given[theirs.variables[variable.name]] = readable(term, self._taken_names())
        instance = ours.names.define("Abstract")
        made = [f"{instance} == INSTANCE {module} WITH"]
        for name, term in given.items():
            start = f"    {name} <- "
            made += behind(start, lines(term, WIDTH - len(start)), ",")
        made[-1] = made[-1].removesuffix(",")
        note = _comment(self.notes.get(item.name, ""))
        claim = f"{self.named[item.name]} == {instance}!{abstract.whole}"
        return ["\n".join(made), "\n".join([*note, claim])]

    # --- The whole ---

    def _text(self, title: str, body: list[str]) -> str:
        """The module: `body` with what it needs before it."""
        sets = [self.defined(name, elements) for name, elements in self.words.definitions]
        helpers = definitions(self.words.used)
        permuted = self._permuted()
        if permuted:
            sets_of = " \\cup ".join(f"Permutations({self.words.sorts[s.name]})" for s in permuted)
            body = [*body, f"{self.symmetry} == {sets_of}"]
        text = "\n\n".join([*sets, *body])
        whole = "\n".join([*helpers, text])
        used = [name for name, signs in _MODULES.items() if any(sign in whole for sign in signs)]
        constants = [*self.words.sorts.values(), *([NONE.text] if self.words.has_none else [])]
        constants += self.temporal.nodes.values()
        variables = list(self.words.variables.values())
        head = [
            f"{f' MODULE {self.name} ':-^{WIDTH}}",
            *_comment(title),
            f"EXTENDS {', '.join(['Integers', *used])}",
            "",
            *(f"{helper}\n" for helper in helpers),  # first: names of variables may be in them
            *([*_listed("CONSTANTS", constants), ""] if constants else []),
            *_listed("VARIABLES", variables),
            "",
            *_listed(f"{self.vars} == <<", variables, " >>"),
        ]
        return "\n".join([*head, "", text, "=" * WIDTH, ""])

    def _permuted(self) -> list[NodeSort]:
        """The sorts whose nodes are interchangeable in the module, too."""
        unordered = (sort for sort in self.spec.sorts if not sort.ordered and sort.size > 1)
        return [sort for sort in unordered if sort.name not in self.words.has_order]

    def _configurations(self) -> tuple[str, dict[str, str]]:
        """The configuration for TLC, and one more for each further specification with fairness."""
        groups: dict[str, list[str]] = {}
        for claim, specification in self.temporal.specifications.items():
            if claim in self.checked.properties:
                groups.setdefault(specification, []).append(claim)
        (first, _), *others = list(groups.items()) or [(self.whole, [])]
        further = {
            f"{self.name}_{self.named[claims[0]]}": self._configuration(specification, claims)
            for specification, claims in others
        }
        rest = set(self.checked.properties).difference(*(claims for _, claims in others))
        notes = [f"\\* Claims that assume other fairness: -config {stem}.cfg\n" for stem in further]
        return "".join([*notes, self._configuration(first, rest)]), further

    def _constants(self) -> list[str]:
        constants = []
        called = set[str]()
        for sort in self.spec.sorts:
            name = free(identifier(singular(sort.name)), called)  # a model value is one everywhere
            called.add(name)
            constants.append(f"{self.words.sorts[sort.name]} = {_nodes(sort, name)}")
            for node, word in self.temporal.nodes.items():
                constants += [f"{word} = {name}{node.index + 1}"] if node.sort == sort else []
        return constants + ([f"{NONE.text} = {NONE.text}"] if self.words.has_none else [])

    def _configuration(self, specification: str, properties: Collection[str]) -> str:
        """A configuration file for TLC."""
        chosen = [item for item in self.spec.properties if item.name in properties]
        stated = [item for item in chosen if has_form(item)]
        claims = [item for item in stated if not _is_witness(item)]
        invariants = [self.named[item.name] for item in claims if item.kind is PropertyKind.ALWAYS]
        of_steps = [self.named[item.name] for item in claims if item.kind.of_steps]
        of_runs = [self.named[item.name] for item in claims if item.kind.of_runs]
        symmetric = self.checked.symmetry and self._permuted()
        names = [item.name for item in self.spec.refinements]
        refined = [self.named[name] for name in names if name in properties]
        parts = [
            ("CONSTANTS", self._constants()),
            ("SPECIFICATION", [specification]),
            ("INVARIANTS", [self.type_ok, *invariants]),
            ("PROPERTIES", [*of_steps, *refined, *of_runs]),
            ("CONSTRAINT", [self.constraint] if self.spec.constraint is not None else []),
            ("SYMMETRY", [self.symmetry] if symmetric and not of_runs else []),
        ]
        made = [line for word, items in parts if items for line in _entry(word, items)]
        if symmetric and of_runs:
            made += ["", "\\* No symmetry: with it, TLC's verdicts on progress can be wrong."]
        if not self.checked.deadlock:
            made += ["", *_comment(_NO_DEADLOCK), "CHECK_DEADLOCK FALSE"]
        elif any(guard.beyond for guard in find(self.spec.actions, Require)):
            made += ["", *_comment(_BOUNDED_DEADLOCK)]
        witnesses = [item for item in stated if _is_witness(item)]
        if witnesses:
            made += ["", "\\* Each of these is violated: the trace shows what can be reached."]
        for item in witnesses:
            word = "PROPERTY" if item.kind.of_steps else "INVARIANT"
            made.append(f"\\* {word} {self.named[item.name]}")
        return "\n".join([*made, ""])


def _is_witness(item: Property) -> bool:
    return item.kind in (PropertyKind.SOMETIMES, PropertyKind.SOMETIMES_STEP)


def _nodes(sort: NodeSort, name: str) -> str:
    """The nodes of a sort as TLC's configuration has them."""
    numbers = range(1, sort.size + 1)
    name = "" if sort.ordered else name
    return f"{{{', '.join(f'{name}{number}' for number in numbers)}}}"


def _entry(word: str, items: list[str]) -> list[str]:
    if len(items) == 1:
        return [f"{word} {items[0]}"]
    return [word, *(f"    {item}" for item in items)]


def _listed(start: str, items: list[str], end: str = "") -> list[str]:
    inside = textwrap.wrap(", ".join(items), WIDTH - 4 - len(end))
    inside[-1] += end
    return [f"{start} {inside[0]}"] if len(inside) == 1 else [start, *(f"    {i}" for i in inside)]


def _comment(note: str) -> list[str]:
    return [f"\\* {line}" for part in note.splitlines() for line in textwrap.wrap(part, WIDTH - 3)]

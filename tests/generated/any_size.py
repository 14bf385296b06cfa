"""Random specs for proofs of any size, as Python source.

Their names are chosen to meet those that a proof might make up; sizes stand in guards and
invariants, maps in maps; sets are read after what they were made of has changed. `spec_source`
makes a module with a class `Sized`, of which nothing need hold. Many invariants are of a kind that
steps often keep: a proof finds those (`tests/checkers/specs/symbolic/prove/test_generated.py`).
"""

from __future__ import annotations

from collections.abc import Callable

from quorate.tests.generated.ir.names import Below

HEADER = '''"""A generated spec."""

from enum import Enum, IntEnum
from typing import Annotated

from quorate.language import *


class Phase(Enum):
    IDLE = 1
    BUSY = 2
    DONE = 3


class Level(IntEnum):
    HIGH = 2
    LOW = 1


class Rank(Node):
    """A node that can be compared."""


'''

NAMES = [
    *("present", "value", "choice0", "node1", "any1", "either2", "less", "largest", "above", "at0"),
    *("member", "some", "true", "false", "none", "x", "quorum", "limit", "start0", "after", "n"),
    *("t", "x1", "clause0", "relation1", "formula1", "is_", "of", "given"),
]
"""Names of variables, fields and parameters, of which a proof might think that they are its own."""
TERMS = ("0, 'terms'", "0, 'terms - 1'", "1, 'terms'", "-1, 'terms - 1'", "0, 'terms + 1'")

Maker = Callable[[], str]


class _Source:
    """Makes a spec; `locals` holds what is in scope, by type."""

    def __init__(self, below: Below) -> None:
        self.below = below
        self.names = list(NAMES)
        self.variables: dict[str, list[str]] = {}
        self.locals: dict[str, list[str]] = {}
        self.fields = [self.name() for _ in range(2)]
        self.names += self.fields  # a variable may have the name of a field
        self.low = 0

    def name(self) -> str:
        return self.names.pop(self.below(len(self.names)))

    def one(self, *texts: str) -> str:
        return texts[self.below(len(texts))]

    def pick(self, *makers: Maker) -> str:
        return makers[self.below(len(makers))]()

    def has(self, kind: str) -> bool:
        return bool(self.variables.get(kind))

    def of(self, kind: str) -> str:
        return f"self.{self.one(*self.variables[kind])}"

    def bound(self, kind: str, source: str, render: Callable[[], str]) -> str:
        """`... for name in source`, with the name in scope."""
        taken = {name for names in self.locals.values() for name in names}
        free = [name for name in (*NAMES, "a", "b", "c", "d") if name not in taken]
        name = free[self.below(len(free))]
        self.locals.setdefault(kind, []).append(name)
        text = render()
        self.locals[kind].remove(name)
        return f"{text} for {name} in {source}"

    # --- Expressions ---

    def bit(self, depth: int) -> str:
        """A condition."""
        makers: list[Maker] = [
            lambda: f"{self.node()} {self.one('==', '!=')} {self.node()}",
            lambda: f"{self.node()} {self.one('in', 'not in')} {self.nodes(depth - 1)}",
            lambda: f"{self.term(1)} {self.one('<', '<=', '==', '!=')} {self.term(1)}",
            lambda: f"len({self.nodes(depth - 1)}) {self.one('<', '<=', '==', '>')} {self.count()}",
        ]
        for kind, text in {
            "bit": lambda: self.of("bit"),
            "bits": lambda: f"{self.of('bits')}[{self.node()}]",
            "owner": lambda: f"{self.of('owner')} {self.one('==', '!=')} {self.node()}",
            "records": lambda: f"{self.record()} in {self.of('records')}",
            "passed": lambda: f"{self.term(0)} in {self.of('passed')}",
            "phase": lambda: f"{self.of('phase')} {self.one('is', 'is not')} {self.phase()}",
            "phases": lambda: f"{self.of('phases')}[{self.node()}] is {self.phase()}",
            "level": lambda: f"{self.of('level')} {self.one('<', '<=', '>')} Level.HIGH",
            "last": self.last,
            "votes": lambda: (
                f"{self.of('votes')}[{self.node()}] {self.one('==', '!=')} {self.node()}"
            ),
            "sent": self.sent,
            "rank": self.ranked,
        }.items():
            if self.has(kind):
                makers += [text, text]
        if depth <= 0:
            return self.pick(*makers)
        inner = depth - 1
        makers += [
            lambda: f"({self.bit(inner)} {self.one('and', 'or')} {self.bit(inner)})",
            lambda: f"({self.bit(inner)} {self.one('and', 'or')} {self.bit(inner)})",
            lambda: f"(not {self.bit(inner)})",
            lambda: self.over_nodes(inner),
            lambda: self.over_terms(inner),
            lambda: f"is_quorum({self.nodes(inner)}, self.nodes)",
            lambda: f"{self.nodes(inner)} {self.one('==', '<=', '!=')} {self.nodes(inner)}",
            lambda: f"({self.bit(inner)} if {self.bit(inner)} else {self.bit(inner)})",
        ]
        return self.pick(*makers)

    def phase(self) -> str:
        return self.one("Phase.IDLE", "Phase.BUSY", "Phase.DONE")

    def last(self) -> str:
        """A term that may be none."""
        name = self.of("last")
        test = f"{name} {self.one('<', '<=', '==', '!=')} {self.term(1)}"
        return self.one(f"{name} is None", f"({name} is not None and {test})")

    def message(self) -> str:
        return self.one(self.record(), self.record(), f"Other({self.term(0)})", "Other(0)")

    def sent(self) -> str:
        """Something about messages."""
        name = self.of("sent")
        first, second = self.fields
        return self.pick(
            lambda: f"{self.message()} in {name}",
            lambda: f"any(isinstance(msg, Rec) and msg.{first} == {self.node()} for msg in {name})",
            lambda: (
                f"all(not isinstance(msg, Other) or msg.{second} {self.one('<=', '==')}"
                f" {self.term(0)} for msg in {name})"
            ),
        )

    def ranked(self) -> str:
        """Something about nodes that have ranks."""
        name = self.of("rank")
        return self.pick(
            lambda: f"any({name} is not None and {name} < r for r in self.ranks)",
            lambda: f"all({name} is None or {name} <= r for r in self.ranks)",
            lambda: f"{name} == {self.of('rank')}",
            lambda: "len(self.ranks) > 1",
        )

    def over_nodes(self, depth: int) -> str:
        """A quantifier over nodes."""
        source = self.one("self.nodes", "self.nodes", self.nodes(0))
        body = self.bound("node", source, lambda: self.bit(depth))
        return f"{self.one('any', 'all')}({body})"

    def over_terms(self, depth: int) -> str:
        """A quantifier over terms."""
        first = self.one("", "", f"{self.one('0', '1', self.term(0))}, ")
        last = self.one("self.terms", "self.terms + 1", self.term(1))
        body = self.bound("term", f"range({first}{last})", lambda: self.bit(depth))
        return f"{self.one('any', 'all')}({body})"

    def count(self) -> str:
        """Draw a value to compare a number of nodes with."""
        return self.one(
            "0",
            "0",
            "1",
            "1",
            "len(self.nodes)",
            "len(self.nodes) - 1",
            "len(self.nodes) // 2",
            "2",
        )

    def node(self) -> str:
        """A node: there is always one in scope where this is asked."""
        return self.one(*self.locals["node"])

    def term(self, more: int) -> str:
        """A term, or a number near one."""
        texts = [*self.locals.get("term", []), "0", "1"]
        if self.has("term"):
            texts += [self.of("term")] * 2
        if self.has("terms"):
            texts.append(f"{self.of('terms')}[{self.node()}]")
        if self.has("next") and self.locals.get("term"):
            texts.append(f"{self.of('next')}[{self.one(*self.locals['term'])}]")
        text = self.one(*texts)
        if not more:
            return text
        return self.one(text, text, text, f"{text} + 1", f"{text} - 1", "2", "self.terms", "3")

    def nodes(self, depth: int) -> str:
        """A set of nodes."""
        texts = [*self.locals.get("nodes", []), f"{{{self.node()}}}"]
        texts += [self.of("nodes") for _ in range(2) if self.has("nodes")]
        if self.has("heard"):
            texts.append(f"{self.of('heard')}[{self.node()}]")
        if depth <= 0:
            return self.one(*texts)
        inner = depth - 1
        return self.pick(
            lambda: self.one(*texts),
            lambda: f"({self.nodes(inner)} {self.one('|', '&', '-')} {self.nodes(inner)})",
            lambda: self.filtered(inner),
        )

    def filtered(self, depth: int) -> str:
        """Nodes for which something is so."""
        taken = {name for names in self.locals.values() for name in names}
        name = next(name for name in ("m", "k", "j", "i", "h", "g") if name not in taken)
        self.locals["node"].append(name)
        condition = self.bit(depth)
        self.locals["node"].remove(name)
        return f"{{{name} for {name} in self.nodes if {condition}}}"

    def record(self) -> str:
        return f"Rec({self.node()}, {self.term(0)})"

    # --- Actions ---

    def action(self, name: str) -> list[str]:
        """An action with a guard or two."""
        self.locals = {}
        given = []
        for _ in range(1 + self.below(2)):
            taken = [one for names in self.locals.values() for one in names]
            free = [one for one in (*NAMES, "n", "p") if one not in taken]
            self.locals.setdefault("node", []).append(free[self.below(len(free))])
            given.append(f"{self.locals['node'][-1]}: Node")
        if self.has("rank"):
            given.append("r: Rank")
        if self.below(2):
            self.locals["term"] = ["u"]
            given.append("u: Term")
        lines = ["", "    @action", f"    def {name}(self, {', '.join(given)}) -> None:"]
        lines += [f"        require({self.bit(1)})" for _ in range(self.below(3))]
        for _ in range(1 + self.below(3)):
            lines += self.statement(2, "        ")
        return lines

    def statement(self, depth: int, pad: str) -> list[str]:
        kind = self.below(8) if depth else 7
        if kind < 2:
            name = f"old{len(self.locals.get('nodes', []))}_{depth}"
            line = f"{pad}{name} = Set({self.nodes(2)})"
            self.locals.setdefault("nodes", []).append(name)
            return [line]
        if kind == 2:
            before = {kind: list(names) for kind, names in self.locals.items()}
            lines = [f"{pad}if {self.bit(1)}:"]
            lines += self.statement(depth - 1, pad + "    ")
            self.locals = before
            return lines
        if kind == 3:
            name = self.one("chosen", "choice1")
            if name not in self.locals["node"]:
                line = f"{pad}{name} = choose({self.nodes(1)})"
                self.locals["node"].append(name)
                return [line]
        if kind == 4:  # A temporary number, which may lie beyond all terms.
            name = f"near{len(self.locals.get('term', []))}_{depth}"
            line = f"{pad}{name} = {self.term(0)} {self.one('+', '-')} 1"
            self.locals.setdefault("term", []).append(name)
            return [
                line,
                f"{pad}if {name} {self.one('<', '>', '==')} {self.term(1)}:",
                f"{pad}    {self.change()}",
            ]
        return [pad + self.change()]

    def change(self) -> str:
        """A change of a variable."""
        makers: dict[str, Maker] = {
            "bit": lambda: f"{self.of('bit')} = {self.one('True', self.bit(1))}",
            "bits": lambda: f"{self.of('bits')}[{self.node()}] = {self.one('True', self.bit(1))}",
            "owner": lambda: f"{self.of('owner')} = {self.one('None', self.node(), self.node())}",
            "records": lambda: (
                f"{self.of('records')}.{self.one('add', 'discard')}({self.record()})"
            ),
            "passed": lambda: f"{self.of('passed')}.add({self.term(0)})",
            "term": lambda: f"{self.of('term')} = {self.term(1)}",
            "terms": lambda: f"{self.of('terms')}[{self.node()}] = {self.term(1)}",
            "next": lambda: f"{self.of('next')}[{self.term(0)}] = {self.term(0)}",
            "nodes": lambda: self.one(
                f"{self.of('nodes')}.{self.one('add', 'add', 'discard')}({self.node()})",
                f"{self.of('nodes')} = Set({self.nodes(1)})",
            ),
            "heard": lambda: f"{self.of('heard')}[{self.node()}].add({self.node()})",
            "phase": lambda: f"{self.of('phase')} = {self.phase()}",
            "phases": lambda: f"{self.of('phases')}[{self.node()}] = {self.phase()}",
            "level": lambda: f"{self.of('level')} = {self.one('Level.HIGH', 'Level.LOW')}",
            "last": lambda: f"{self.of('last')} = {self.one('None', self.term(1), self.term(0))}",
            "votes": lambda: (
                f"{self.of('votes')}[{self.node()}] = {self.one('None', self.node(), self.node())}"
            ),
            "sent": lambda: (
                f"{self.of('sent')}.{self.one('add', 'add', 'discard')}({self.message()})"
            ),
            "rank": lambda: f"{self.of('rank')} = r",
        }
        return makers[self.one(*self.variables)]()

    def start(self) -> list[str]:
        """Several initial states."""
        self.locals = {"node": ["first"]}
        lines = [
            "",
            "    @start",
            "    def begin(self) -> None:",
            "        first = choose(self.nodes)",
        ]
        if self.has("rank"):
            lines.append("        r = choose(self.ranks)")
        return [*lines, f"        {self.change()}"]

    # --- Invariants ---

    def invariant(self, name: str) -> list[str]:
        """Something that may be so: mostly that one thing has another as its reason."""
        self.locals = {}
        sources = [self.one("self.nodes", "self.nodes") for _ in range(1 + self.below(2))]
        names = [self.one(*NAMES[:9]), self.one(*NAMES[9:])][: len(sources)]
        self.locals["node"] = names
        head = " ".join(f"for {n} in {source}" for n, source in zip(names, sources, strict=True))
        body = self.pick(
            lambda: f"not {self.bit(0)} or {self.bit(1)}",
            lambda: f"not {self.bit(0)} or {self.bit(0)}",
            lambda: self.bit(2),
            lambda: self.bit(1),
        )
        return [
            "",
            "    @invariant",
            f"    def {name}(self) -> bool:",
            f"        return {self.one('all', 'all', 'all', 'any')}({body} {head})",
        ]

    # --- The spec ---

    def spec(self) -> str:
        """The module."""
        bounds = self.one(*TERMS)
        self.low = int(bounds.partition(",")[0])
        kinds = {
            "bit": ("bool", "False"),
            "bits": ("Map[Node, bool]", "each(False)"),
            "owner": ("Node | None", "None"),
            "records": ("Set[Rec]", "empty()"),
            "passed": ("Set[Term]", "empty()"),
            "term": ("Term", str(self.low)),
            "terms": ("Map[Node, Term]", f"each({self.low})"),
            "next": ("Map[Term, Term]", f"each({self.low})"),
            "nodes": ("Set[Node]", "empty()"),
            "heard": ("Map[Node, Set[Node]]", "each(empty())"),
            "phase": ("Phase", "Phase.IDLE"),
            "phases": ("Map[Node, Phase]", "each(Phase.IDLE)"),
            "level": ("Level", "Level.LOW"),
            "last": ("Term | None", "None"),
            "votes": ("Map[Node, Node | None]", "each(None)"),
            "sent": ("Set[Rec | Other]", "empty()"),
            "rank": ("Rank | None", "None"),
        }
        declared = []
        for _ in range(2 + self.below(3)):
            kind = self.one(*kinds)
            name = self.name()
            while name in dir(int) or any(name in names for names in self.variables.values()):
                name = self.name()
            self.variables.setdefault(kind, []).append(name)
            annotation, initial = kinds[kind]
            declared.append(f"    {name}: {annotation} = {initial}")
        one, other = self.fields
        lines = [
            f"Term = Annotated[int, between({bounds})]",
            "",
            "",
            "@record",
            "class Rec:",
            f"    {one}: Node",
            f"    {other}: Term",
            "",
            "",
            "@record",
            "class Other:",
            f"    {other}: Term",
            "",
            "",
            "class Sized(Spec):",
            "    nodes: Nodes",
            "    terms: int = parameter(2, at_least=1)",
            *(["    ranks: OrderedNodes[Rank] = parameter(2)"] if self.has("rank") else []),
            *declared,
        ]
        if self.below(4) == 0:
            lines += self.start()
        for place in range(2 + self.below(2)):
            lines += self.action(f"act{place}")
        for place in range(6):
            lines += self.invariant(f"inv{place}")
        return HEADER + "\n".join(lines) + "\n"


def spec_source(below: Below) -> str:
    """A module with a spec `Sized` of `nodes` and `terms`, from a source of decisions."""
    return _Source(below).spec()

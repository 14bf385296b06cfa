"""Small specs that try to mislead: names that may meet others, locals set again, late reads.

They are Python source as in `sources.py`, over few variables, so that every state of an instance is
soon seen. Some are refused: a program that Python runs may be outside the language.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import partial

from quorate.tests.generated import jumps, library, python_types
from quorate.tests.generated.ir.names import Below
from quorate.tests.generated.sources import Source

NAMES = (
    "present", "value", "length", "copies", "variant", "choice0", "choice", "node1", "nodes1",
    "x", "x_2", "result", "taken", "chosen", "element", "wanted", "key", "bounds", "literal",
    "s1", "i1", "y", "before", "after", "nothing", "each1", "go", "group", "level",
)  # fmt: skip
"""Called as parts of formulas are, as locals of helpers, or as each other."""

VARIABLES = {
    "int": ("Small = 0", "Small = 0", "Signed = -1"),
    "bool": ("bool = False",),
    "maybe": ("Node | None = None", "Node | None = None"),
    "nodes": ("Set[Node] = empty()", "Set[Node] = empty()"),
    "ints": ("Set[Small] = empty()", "Annotated[Set[Signed], at_most(2)] = empty()"),
    "map": ("Map[Node, Small] = each(0)", "Map[Node, Small] = each(1)"),
    "nested": ("Map[Node, Map[Node, bool]] = each(each(False))",),
    "numbered": ("Map[Small, Small] = each(0)",),
    "queue": ("Annotated[Seq[Small], at_most(2)] = empty()",),
    "record": ("{record} | None = None",),
}


Option = tuple[str, Callable[[str], str]]
"""Templates by the kind of variable that they need ("": none)."""


class Wild(Source):
    """Expressions by kind: `names` has what can be read of each, variables and locals."""

    helper = "more"
    typed = ""  # the declaration of a variable from `python_types`, if there is one
    uses_library = False  # templates from `library`

    def __init__(self, below: Below, fuel: int) -> None:
        super().__init__(below, fuel)
        self.free = list(NAMES)
        self.variables: dict[str, str] = {}
        self.record = self.name()
        self.fields = (self.name(), self.name())

    def name(self) -> str:
        """A name that nothing has so far."""
        return self.free.pop(self.below(len(self.free)))

    def fresh(self, stem: str) -> str:
        """One of the names, while there are any."""
        return self.name() if self.free else super().fresh(stem)

    def chosen(self, *options: Option) -> str:
        """One of the options for which there is a variable."""
        known = [(k, text) for k, text in options if not k or k in self.variables]
        kind, text = known[self.below(len(known))]
        return text(self.variables.get(kind, ""))

    def leaf(self, kind: str, *options: Option) -> str:
        """A local or a variable of a kind, or one of the options."""
        names = [("", lambda _, name=name: name) for name in self.names.get(kind, [])]
        return self.chosen(*names, (kind, lambda v: v), *options)

    # --- Expressions ---

    def int_(self, depth: int) -> str:
        """An int, which need not fit anywhere."""
        if self._leaf(depth) or self.below(3) == 0:
            return self.leaf(
                "int",
                ("", lambda _: self.one("1", "2", "self.size", "len(self.nodes)")),
                ("ints", lambda v: f"len({v})"),
                ("queue", lambda v: f"len({v})"),
                ("record", lambda v: f"({v}.{self.fields[0]} if {v} is not None else 3)"),
            )
        deeper = depth - 1
        a = partial(self.int_, deeper)
        b = partial(self.int_, deeper)
        return self.chosen(
            ("", lambda _: f"({a()} {self.one('+', '-', '*')} {b()})"),
            ("", lambda _: f"({a()} {self.one('//', '%')} {self.one('2', '3')})"),
            ("map", lambda v: f"{v}[{self.node(deeper)}]"),
            ("numbered", lambda v: f"{v}[{self.small(deeper)}]"),
            ("", lambda _: f"len({self.one(self.nodes(deeper), self.ints(deeper))})"),
            ("", lambda _: f"{self.one('min', 'max')}({a()}, {b()})"),
            ("", lambda _: f"({a()} if {self.bool_(deeper)} else {b()})"),
            ("", lambda _: f"self.{self.helper}({a()})"),
            ("", lambda _: f"sum({self.bound('int', f'range({a()})', lambda _: b())})"),
        )

    def small(self, depth: int) -> str:
        """An int that mostly fits its bounds."""
        if self.below(12) == 11:
            return self.int_(depth)
        return f"max(0, min(self.size, {self.int_(depth)}))"

    def bool_(self, depth: int) -> str:
        """A condition; sizes are in it at times."""
        if self.uses_library and self.below(4) == 0:
            return f"({python_types.completed(self, self.one(*library.CONDITIONS))})"
        if self.typed and self.below(3) == 0:
            return f"({python_types.filled(self, self.typed, condition=True)})"
        if self._leaf(depth):
            return "({})".format(
                self.leaf(
                    "bool",
                    ("maybe", lambda v: f"{v} is None"),
                    ("record", lambda v: f"{v} is None"),
                    ("", lambda _: self.one("len(self.nodes) > 2", "self.size > 1")),
                )
            )
        deeper = depth - 1
        return f"({self.chosen(*self._tests(deeper), *self._tests_of_nodes(deeper))})"

    def _tests(self, deeper: int) -> tuple[Option, ...]:
        a = partial(self.int_, deeper)
        b = partial(self.ints, deeper)
        member = partial(self.one, "in", "not in")
        same = partial(self.one, "<=", "==", "!=")
        both = self.one("any", "all")
        return (
            ("", lambda _: f"{self.bool_(deeper)} {self.one('and', 'or')} {self.bool_(deeper)}"),
            ("", lambda _: f"not {self.bool_(deeper)}"),
            ("", lambda _: f"{a()} {same()} {a()}"),
            ("", lambda _: f"{a()} {member()} {b()}"),
            ("", lambda _: f"{b()} {same()} {b()}"),
            ("queue", lambda v: f"{a()} {member()} {v}"),
            ("queue", lambda v: f"{v} == [{a()}]"),
            ("map", lambda v: f"{v} != each({a()})"),
            ("record", lambda v: f"{v} == {self.record}({self.small(0)}, {self.bool_(0)})"),
            ("", lambda _: f"{both}({self.bound('int', f'range({a()})', self._inner(deeper))})"),
        )

    def _tests_of_nodes(self, deeper: int) -> tuple[Option, ...]:
        a = partial(self.node, deeper)
        b = partial(self.nodes, deeper)
        member = partial(self.one, "in", "not in")
        same = partial(self.one, "==", "!=")
        both = self.one("any", "all")
        return (
            ("", lambda _: f"{a()} {same()} {a()}"),
            ("", lambda _: f"{a()} {member()} {b()}"),
            ("", lambda _: f"{b()} {same()} {b()}"),
            ("maybe", lambda v: f"{v} {member()} {b()}"),
            ("maybe", lambda v: f"{v} {same()} {a()}"),
            ("nested", lambda v: f"{v}[{a()}][{a()}]"),
            ("", lambda _: f"is_quorum({b()}, self.nodes)"),
            ("", lambda _: f"len({b()}) * 2 > len(self.nodes)"),
            ("", lambda _: f"{both}({self.bound('node', b(), self._inner(deeper))})"),
        )

    def _inner(self, depth: int) -> Callable[[str], str]:
        return lambda _: self.bool_(depth)

    def node(self, depth: int) -> str:
        """A node; there is always one in scope."""
        if self._leaf(depth) or len(self.names["node"]) == 1:
            return self.one(*self.names["node"])
        return f"({self.node(0)} if {self.bool_(depth - 1)} else {self.node(0)})"

    def nodes(self, depth: int) -> str:
        """A set of nodes."""
        if self._leaf(depth) or self.below(2):
            return self.leaf(
                "nodes", ("", lambda _: "self.nodes"), ("", lambda _: f"{{{self.node(0)}}}")
            )
        a = partial(self.nodes, depth - 1)
        b = partial(self.bool_, depth - 1)
        return self.pick(
            lambda: f"({a()} {self.one('|', '&', '-')} {a()})",
            lambda: f"{{{self.bound('node', a(), lambda name: name)} if {b()}}}",
        )

    def ints(self, depth: int) -> str:
        """A set of ints, which need not fit anywhere."""
        a = partial(self.int_, 0)
        if self._leaf(depth) or self.below(2):
            return self.leaf(
                "ints", ("", lambda _: f"{{{a()}}}"), ("", lambda _: f"{{{a()}, {a()}}}")
            )
        b = partial(self.ints, depth - 1)
        return self.pick(
            lambda: f"({b()} {self.one('|', '&', '-')} {b()})",
            lambda: f"{{{self.bound('int', f'range({a()})', lambda _: self.int_(depth - 1))}}}",
        )

    # --- Statements ---

    def _simple(self) -> str:
        if self.uses_library and self.below(5) == 0:
            return python_types.completed(self, self.one(*library.STATEMENTS))
        if self.typed and self.below(2):
            return python_types.filled(self, self.typed, condition=False)
        change = partial(self.one, "add", "discard")
        node = partial(self.node, 1)
        small = partial(self.small, 1)
        fitting = "{{a for a in {} if 0 <= a <= self.size}}"
        return self.chosen(
            ("int", lambda v: f"{v} = {self.small(2)}"),
            ("int", lambda v: f"{v} = {self.small(2)}"),
            ("bool", lambda v: f"{v} = {self.bool_(2)}"),
            ("maybe", lambda v: f"{v} = {self.one('None', node())}"),
            ("nodes", lambda v: f"{v}.{change()}({node()})"),
            ("nodes", lambda v: f"{v} = {self.nodes(2)}"),
            ("ints", lambda v: f"{v} = {fitting.format(self.ints(2))}"),
            ("ints", lambda v: f"{v}.{change()}({small()})"),
            ("map", lambda v: f"{v}[{node()}] = {small()}"),
            ("numbered", lambda v: f"{v}[{small()}] = {small()}"),
            ("nested", lambda v: f"{v}[{node()}][{node()}] = {self.bool_(1)}"),
            ("queue", lambda v: f"{v} = [*{v}, {small()}][-2:]"),
            ("record", lambda v: f"{v} = {self.record}({small()}, {self.bool_(1)})"),
            ("", lambda _: f"require({self.bool_(2)})"),
        )

    def _compound(self, depth: int, pad: str, indent: int) -> list[str]:
        inner = indent + 4
        makers = (
            self._if, self._for, self._choose, self._late, self._again, self._again, self._rounds,
            self._rounds, self._hinted,
        )  # fmt: skip
        return makers[self.below(len(makers))](depth - 1, pad, inner)

    def jumping(self) -> list[str]:
        """The body of an action, with jumps and effects in expressions."""
        host = {
            "CHANGE": self._simple,
            "READ": partial(self.int_, 0),
            "ASK": partial(self.bool_, 1),
            "OF": lambda: f"one in {self.nodes(0)}",
        }
        return [" " * 8 + line for line in jumps.statements(self.below, host, 1).split("\n")]

    def _late(self, depth: int, pad: str, inner: int) -> list[str]:
        """Read a value before a change, and use it afterwards."""
        kind = self.one("int", "bool", "nodes", "ints")
        name = self.fresh("old")
        makers = {"int": self.int_, "bool": self.bool_, "nodes": self.nodes, "ints": self.ints}
        value = makers[kind](2)
        copied = f"Set({value})" if kind in ("nodes", "ints") else value
        lines = [f"{pad}{name} = {copied}", pad + self._simple()]
        self.names.setdefault(kind, []).append(name)
        return [*lines, pad + self._simple()]

    def _again(self, depth: int, pad: str, inner: int) -> list[str]:
        """A local that is set again, from itself."""
        name = self.fresh("t")
        lines = [f"{pad}{name} = {self.int_(1)}"]
        self.names.setdefault("int", []).append(name)
        sets = (self.one("+=", "-=", "*=", "=") for _ in range(1 + self.below(2)))
        lines += [f"{pad}{name} {by} {self.int_(1)}" for by in sets]
        return [*lines, pad + self._simple()]

    def _rounds(self, depth: int, pad: str, inner: int) -> list[str]:
        """A local that changes with each round, and perhaps the name of the loop as well."""
        total = self.fresh("t")
        name = self.fresh("i")
        deep = " " * inner
        lines = [f"{pad}{total} = {self.int_(0)}", f"{pad}for {name} in range({self.int_(0)}):"]
        self.names.setdefault("int", []).extend((total, name))
        if self.below(2):
            lines.append(f"{deep}{name} = {self.int_(1)}")
        if self.below(2):
            lines += self.block(depth, inner)
        lines.append(f"{deep}{total} = {self.one(total, '2')} + {self.int_(1)}")
        self.names["int"].remove(name)
        return [*lines, pad + self._simple()]

    def _hinted(self, depth: int, pad: str, inner: int) -> list[str]:
        """A local with a type that its value need not have."""
        name = self.fresh("t")
        line = f"{pad}{name}: {self.one('Small', 'Signed', 'int')} = {self.int_(1)}"
        self.names.setdefault("int", []).append(name)
        return [line, pad + self._simple()]


class WithLibrary(Wild):
    """A maker of specs that also build strings, compare nodes and call Python's library."""

    uses_library = True


def wild_source(below: Below, fuel: int = 120, maker: type[Wild] = Wild) -> str:
    """A module with a spec class `Generated`, of `nodes` and a `size`."""
    made = maker(below, fuel)
    first, second = made.fields
    lines = [
        "from typing import Annotated",
        "from quorate.language import *",
        'Small = Annotated[int, between(0, "size")]',
        "Signed = Annotated[int, between(-1, 2)]",
        f"@record\nclass {made.record}:\n    {first}: Small\n    {second}: bool",
        python_types.HEADER,
        library.HEADER,
        "class Generated(Spec):",
        "    while_limit = 3\n    nodes: Nodes",
        "    size: int = parameter(2, at_least=1)",
    ]
    if made.uses_library:
        made.typed = made.one(*library.KINDS)
        lines.append(f"    typed: {made.typed}")
    elif below(3) == 2:
        made.typed = made.one(*python_types.KINDS)
        lines.append(f"    typed: {made.typed}")
    kinds = list(VARIABLES)
    for _ in range(2 + below(3)):
        kind = kinds.pop(below(len(kinds)))
        name = made.name()
        made.variables[kind] = f"self.{name}"
        lines.append(f"    {name}: {made.one(*VARIABLES[kind]).format(record=made.record)}")
    made.helper = made.name()
    argument = made.name()
    lines += [
        f"    def {made.helper}(self, {argument}: Small) -> Small:",
        f"        {argument} = {argument} + {below(3)}",
        f"        return {argument} - {below(2)}",
    ]
    actions = [made.name() for _ in range(1 + below(3))]
    invariants = [made.name() for _ in range(3)]
    free = list(made.free)
    for action in actions:
        made.free = list(free)
        node = made.name()
        number = made.name()
        made.names = {"node": [node], "int": [number]}
        lines.append(f"    @action\n    def {action}(self, {node}: Node, {number}: Small) -> None:")
        lines += made.block(2, 8) if below(6) < 5 else made.jumping()
    if below(4) == 3:
        made.names = {"node": ["a"]}
        made.free = list(free)
        lines += [
            "    @start",
            f"    def {free.pop()}(self) -> None:",
            "        a = choose(self.nodes)",
        ]
        lines += made.block(1, 8)
    if below(4) == 3:
        made.names = {"node": ["a"]}
        made.free = list(free)
        lines += ["    @constraint", f"    def {free.pop()}(self) -> bool:"]
        lines.append(f"        return any({made.bool_(2)} for a in self.nodes)")
    for invariant in invariants:
        made.names = {"node": ["a"]}
        made.free = list(free)
        lines.append(f"    @invariant\n    def {invariant}(self) -> bool:")
        lines.append(f"        return all({made.bool_(2)} for a in self.nodes)")
    return "\n".join(lines) + "\n"

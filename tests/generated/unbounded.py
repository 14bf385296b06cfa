"""Wild specs over ints and collections without bounds, with all of Python's arithmetic."""

from __future__ import annotations

import re
from functools import partial

from quorate.tests.generated.ir.names import Below
from quorate.tests.generated.wild import Wild, wild_source

_UNBOUNDED = {
    "Annotated[Set[Signed], at_most(2)]": "Set[int]",
    "Annotated[Seq[Small], at_most(2)]": "list[int]",
    "Map[Node, Small]": "Map[Node, int]",
    "Set[Small]": "Set[int]",
    ": Small = 0": ": int = 0",
    ": Signed = -1": ": int = -1",
    ": Small\n": ": int\n",
}


class Unbounded(Wild):
    """Adds arithmetic, and steps that outgrow the first room."""

    def int_(self, depth: int) -> str:
        """An int; at times one near the end of 64 bits."""
        if depth < 1 or self.below(2):
            return super().int_(depth)
        a = partial(self.int_, depth - 1)
        flag = partial(self.bool_, 0)
        return self.pick(
            lambda: f"{self.one('abs', '~', '-', 'int')}({a()})",
            lambda: f"({a()} {self.one('&', '|', '^')} {self.one(a(), a(), '-3', '5')})",
            lambda: f"(({a()}) {self.one('**', '<<', '>>')} {self.one('2', f'({a()} % 3)')})",
            lambda: f"({a()} >> {a()})",
            lambda: f"({flag()} + {a()})",
            lambda: f"int({flag()} {self.one('&', '|', '^')} {flag()})",
            lambda: f"divmod({a()}, {self.one('2', '-3')})[{self.below(2)}]",
            lambda: f"({a()} * {2**61} >> 60)",
        )

    def _simple(self) -> str:
        if self.below(3):
            return super()._simple()
        return self.chosen(
            ("", lambda _: Wild._simple(self)),
            ("int", lambda v: f"{v} {self.one('^=', '|=', '&=', '>>=')} {self.small(1)}"),
            ("int", lambda v: f"{v} = {self.int_(2)} % 9 - 3"),
            ("queue", lambda v: f"{v} = ({v} + {v} + [{self.small(0)}])[:6]"),
            ("ints", lambda v: f"{v} |= Set(range(-3, {self.small(1)} + 1))"),
        )


def unbounded_source(below: Below) -> str:
    """A module as from `wild_source`, without most of its bounds."""
    source = wild_source(below, maker=Unbounded)
    for bounded, bare in _UNBOUNDED.items():
        source = source.replace(bounded, bare)
    drawn = r"\1: int) -> None:\n        require(0 <= \1 <= self.size)"
    return re.sub(r"(\w+): Small\) -> None:", drawn, source)

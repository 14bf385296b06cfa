"""Random steps on `tip` and the set `seen`, which hold `Block(odd, parent)`. `b` is a bool."""

from __future__ import annotations

from quorate.tests.generated.ir.names import Below

_BLOCKS = (
    "Block(b, {0})",
    "Block({0} == {1})",
    "Block({0} in self.seen, {1}.parent)",
    "({0}.parent or {1})",
    "({0} if b else {1})",
    "replace({0}, parent={1})",
    "replace({0}, odd={1}.parent.odd)",
    "[{0}, {1}][int(b)]",
)


def _block(below: Below, depth: int) -> str:
    if not depth:
        return ("self.tip", "self.tip", "ROOT")[below(3)]
    return _BLOCKS[below(len(_BLOCKS))].format(_block(below, depth - 1), _block(below, depth - 1))


def step(below: Below) -> str:
    """The body of an action, in one line."""
    return f"self.seen.add({_block(below, 1)}); self.tip = {_block(below, 2)}"

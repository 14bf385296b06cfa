"""Finds the local lists of a unit that are used as bags, such as the one in `set(d.values())`.

A loop over interchangeable nodes fills a list in an order that a renaming changes. That does no
harm if the list is only counted, searched and iterated. Appending to it then commutes, and a loop
over it is judged as a loop over a set is.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from dataclasses import replace

from ..base.graphs import depth_first
from ..ir.nodes import Apply, Bind, Binder, Do, Expr, For, Local, Op
from ..ir.types import SeqType
from ..ir.walk import bare, children, find, rewritten


class UnorderedLists:
    """The lists of a tree that are used as bags, each with the sorts that decide its order.

    `sorts_of_set` gives these sorts for a binder over anything but a list.
    """

    def __init__(self, root: object, sorts_of_set: Callable[[Binder], frozenset[str]]) -> None:
        self._sorts_of_set = sorts_of_set
        self._binds = [bind for bind in find(root, Bind) if isinstance(bind.type, SeqType)]
        self._loops = list(find(root, For))
        self._in_order = set(depth_first(_read_in_order(root), self._made_from))
        self._sorts: dict[str, frozenset[str]] = {}
        before = None
        while before != self._sorts:
            before = dict(self._sorts)
            self._spread()

    def sorts(self, binder: Binder) -> frozenset[str]:
        """The sorts that decide in which order a binder takes its elements."""
        if isinstance(binder.source.type, SeqType):
            return self._sorts_of_list(binder.source)
        return self._sorts_of_set(binder)

    def with_unions(self, loop: For) -> For:
        """The loop with a union for each append to such a list. The result is not well-typed."""

        def change(bind: Bind) -> Bind:
            return replace(bind, value=_as_union(bind.value)) if bind.name in self._sorts else bind

        return rewritten(loop, Bind, change) if self._sorts else loop

    def _made_from(self, name: str) -> Iterator[str]:
        """The lists that a list is made from."""
        values = (bind.value for bind in self._binds if bind.name == name)
        return (source for value in values for source in _sources(value))

    def _spread(self) -> None:
        for loop in self._loops:
            for bind in find(loop.body, Bind):
                if _is_concatenation(bind) and bind.name not in self._in_order:
                    self._add(bind.name, self.sorts(loop.binder))
        for bind in self._binds:
            self._add(bind.name, self._sorts_of_list(bind.value))

    def _add(self, name: str, sorts: frozenset[str]) -> None:
        if sorts:
            self._sorts[name] = sorts | self._sorts.get(name, frozenset())

    def _sorts_of_list(self, value: Expr) -> frozenset[str]:
        return frozenset(sort for name in _sources(value) for sort in self._sorts.get(name, ()))


def _split(value: Expr) -> tuple[tuple[Expr, ...], tuple[object, ...]]:
    """The operands whose elements a list takes over all together, and its other children."""
    match value:
        case Apply(SeqType(), Op.COERCE | Op.CONCAT, args):
            return args, ()
        case Apply(SeqType(), Op.IF, (test, *arms)):
            return tuple(arms), (test,)
        case Do(SeqType(), body, result):
            return (result,), body
    return (), tuple(children(value))


def _sources(value: Expr) -> Iterator[str]:
    """The locals whose elements a list takes over."""
    if isinstance(value, Local) and isinstance(value.type, SeqType):
        yield value.name
    for operand in _split(value)[0]:
        yield from _sources(operand)


def _read_in_order(node: object) -> Iterator[str]:
    """The locals that a tree uses in any way that a bag would not allow."""
    match node:
        case Local(name=name):
            yield name
        case Apply(op=Op.SIZE | Op.CONTAINS, args=(whole, *others)):
            yield from _read_for_bag(whole)
            yield from _read_in_order(tuple(others))
        case Binder(source=source, condition=condition):
            yield from _read_for_bag(source)
            yield from _read_in_order(() if condition is None else condition)
        case Bind(type=SeqType(), value=value):
            yield from _read_for_bag(value)
        case _:
            for child in children(node):
                yield from _read_in_order(child)


def _read_for_bag(value: Expr) -> Iterator[str]:
    """`_read_in_order` for a value whose own order does not matter."""
    if not isinstance(value.type, SeqType):
        yield from _read_in_order(value)
        return
    operands, others = _split(value)
    for operand in operands:
        yield from _read_for_bag(operand)
    yield from _read_in_order(others)


def _is_concatenation(bind: Bind) -> bool:
    value = bare(bind.value)
    return isinstance(bind.type, SeqType) and isinstance(value, Apply) and value.op is Op.CONCAT


def _as_union(value: Expr) -> Expr:
    match value:
        case Apply(op=Op.COERCE, args=(inner,)):
            return replace(value, args=(_as_union(inner),))
        case Apply(op=Op.CONCAT):
            return replace(value, op=Op.UNION)
    return value

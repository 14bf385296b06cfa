"""The primitives with which a reduction makes its view, and guards its symmetry."""

from __future__ import annotations

from functools import partial

from quorate.language.symmetry.order_dependence import symmetric_sorts

from ...core.parts import EACH, WHOLE, Paths, below
from ..building.context import Context
from ..building.symbolic import Known, Symbolic
from ..inference.encoding import type_of
from ..inference.shapes import Records, Sets, is_scalar
from . import sequences, sets
from .arithmetic import at_most
from .equality import equal
from .functions import applied, domain_of, fields_of


def projected(code: Context, paths: Symbolic, value: Symbolic) -> Symbolic:
    """See `core.parts.projected`."""
    assert isinstance(paths, Known)
    return _projected(code, paths.value, value)


def _projected(code: Context, paths: Paths, whole: Symbolic) -> Symbolic:
    def at(function: Symbolic, names: list[object], key: Symbolic) -> Symbolic:
        def as_under(name: object) -> Symbolic:
            return _projected(code, below(paths, name), applied(code, function, key))

        if not names:
            return as_under(EACH)
        is_first = equal(code, key, code.known(names[0]))
        return code.branch(
            is_first, partial(as_under, names[0]), partial(at, function, names[1:], key)
        )

    def of_case(value: Symbolic) -> Symbolic:
        match value.shape:
            case shape if is_scalar(shape):
                return value
            case Sets():
                each = partial(_projected, code, below(paths, EACH))
                return sets.generated(code, lambda: each(sets.drawn(code, value)))
            case Records():
                fields = fields_of(code, value).items()
                return code.record({k: _projected(code, below(paths, k), v) for k, v in fields})
        names = code.order.sorted({path[0] for path in paths if type(path[0]) is not tuple})
        return sequences.tabulated(code, domain_of(code, value), partial(at, value, names))

    if not paths:
        return code.known(0)
    return whole if WHOLE in paths else code.by_case(code.built(whole), of_case)


def unordered(code: Context, members: Symbolic, value: Symbolic) -> Symbolic:
    """A set, which traps if it has several elements in which some members may occur."""
    values = sets.distinct(code, value)
    if symmetric_sorts(type_of(members.shape)) & symmetric_sorts(type_of(values.shape)):
        code.check(at_most(code, sets.size_of(code, values), code.known(1)))
    return values

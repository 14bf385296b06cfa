"""Operations on sets: making them, membership, size, and the choice of an element."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import partial
from itertools import combinations

from quorate.language.ir import types
from quorate.language.ir.nodes import Expr, Op
from quorate.language.ir.types import BOOL

from ..building import loops
from ..building.builder import NO, YES, Arm, Unreachable
from ..building.context import Context
from ..building.symbolic import (
    Computed,
    Conditional,
    Domain,
    Generated,
    Interval,
    Known,
    Listed,
    Restricted,
    Space,
    Symbolic,
    United,
    blocks_of,
)
from ..inference.encoding import covers, option_of, shared, type_of
from ..inference.lattice import join, join_all, may_clash
from ..inference.shapes import (
    BY_NAME,
    MOST_ELEMENTS,
    NOTHING,
    Extent,
    Integers,
    Kind,
    Sets,
    count,
    is_scalar,
    kind_of,
    sets_of,
)
from .arithmetic import between, number, plus
from .equality import compared, equal
from .functions import drawn_key, has_key

_FEW = 4  # constants that are compared one by one


def shape_of(members: Symbolic) -> Sets:
    """The shape of a value that is surely a set."""
    assert isinstance(members.shape, Sets)
    return members.shape


def is_space(members: Symbolic) -> bool:
    """True if a set has a part that may be too large to build."""
    match members:
        case United(_, left, right):
            return is_space(left) or is_space(right)
        case Restricted(_, left):
            return is_space(left)
        case Conditional(_, arms):
            return any(is_space(arm.result) for arm in arms)
    return isinstance(members, Space)


def prepared(code: Context, value: Symbolic) -> Symbolic:
    """A value that has to be a set, with the work done that a loop should not repeat."""
    members = code.of_kind(value, Kind.SET)
    if isinstance(members, Generated | Conditional) and not is_space(members):
        return code.built(members)
    return members


def distinct(code: Context, value: Symbolic) -> Symbolic:
    """A `prepared` set from which each element is drawn once."""
    members = prepared(code, value)
    return code.built(members) if is_space(members) else members


def listed(code: Context, elements: Sequence[Symbolic]) -> Symbolic:
    """`{a, b, c}`."""
    element = join_all(value.shape for value in elements)
    if may_clash(element, element):
        for pair in combinations(elements, 2):
            code.check(code.negation(code.clash(*pair)))
    constants = [value.value for value in elements if isinstance(value, Known)]
    if len(constants) == len(elements):
        return code.known(frozenset(constants))
    return Listed(sets_of(element, Extent.exactly(0, len(elements))), tuple(elements))


def elements_of(code: Context, members: Symbolic) -> Sequence[Symbolic] | None:
    """The elements of a set that is written out, if they are few."""
    if isinstance(members, Known) and len(members.value) <= _FEW:
        return [code.known(value) for value in BY_NAME.sorted(members.value)]
    return members.elements if isinstance(members, Listed) else None


def united(code: Context, left: Symbolic, right: Symbolic) -> Symbolic:
    """The union of two sets."""
    left = code.of_kind(left, Kind.SET)
    right = code.of_kind(right, Kind.SET)
    _require_comparable(code, left, right)
    ours = shape_of(left)
    theirs = shape_of(right)
    shape = sets_of(join(ours.element, theirs.element), ours.size.plus(theirs.size))
    return United(shape, left, right)


def restricted(
    code: Context, left: Symbolic, right: Symbolic, *, is_intersection: bool
) -> Symbolic:
    """The intersection or the difference of two sets."""
    left = code.of_kind(left, Kind.SET)
    right = prepared(code, right)
    _require_comparable(code, left, right)
    if is_intersection and is_space(left):
        return Restricted(right.shape, right, left, is_intersection)
    return Restricted(left.shape, left, right, is_intersection)


def generated(code: Context, write: Callable[[], Symbolic], among: Sets | None = None) -> Symbolic:
    """The set of the results of all ways through the code, which may filter a set `among`."""
    block, element = code.nested(write)
    if element is None:
        loops.emit_loop(code, block.statements)
        return code.known(frozenset())
    size = among.size if among else Extent(0, loops.most_rounds(block.statements))
    members = Generated(sets_of(element.shape, size), block, element, distinct=among is not None)
    code.check_early(members, partial(loops.emit_loop, code, loops.checks_in(block.statements)))
    if among is None:
        _require_comparable(code, members, members)
    return members


def drawn(code: Context, value: Symbolic) -> Symbolic:
    """Choose an element of a set. Each comes up once, unless the set `is_space`."""
    members = code.of_kind(value, Kind.SET)
    shape = shape_of(members)
    element = type_of(shape.element)
    match members:
        case Space():
            return members.draw()
        case Conditional() | United() if code.block.is_of_step and _may_overflow(code, members):
            return _drawn_from_part(code, members)
        case Restricted(_, left, right, is_intersection):
            chosen = drawn(code, left)
            is_inside = is_member(code, chosen, right)
            code.require(is_inside if is_intersection else code.negation(is_inside))
            return chosen
        case Domain(_, function):
            return drawn_key(code, function)
        case Interval(_, low, high):
            ends = number(code, low)[0], number(code, plus(code, high, 1))[0]
            source = code.apply(shared(types.SetType(element)), Op.RANGE, *ends)
            chosen = code.computed(code.choose(source), shape.element)
            code.assume(between(code, low, chosen, high))
            return chosen
        case _ if shape.element is NOTHING:
            raise Unreachable
    few = elements_of(code, members)
    if few is not None and len(few) == 1:
        return few[0]
    if is_whole(members):
        return code.computed(code.choose(loops.all_values(code, element)), shape.element)
    return code.computed(code.choose(_source(code, members)), shape.element)


def _may_overflow(code: Context, members: Symbolic) -> bool:
    is_drawn_unbuilt = is_space(members) or code.hints.is_for_solver
    return is_drawn_unbuilt and shape_of(members).size.high >= MOST_ELEMENTS


def is_solver_choice(code: Context) -> bool:
    """True if a solver makes the choices here, so that nothing lists their values."""
    return code.hints.is_for_solver and code.block.is_of_step


def _drawn_from_part(code: Context, members: Conditional | United) -> Symbolic:
    """Choose an element in a branch for each part of a set, which is then never built."""
    shape = shape_of(members).element
    result = code.local(option_of(shape))
    code.assign(result, code.constant(result.type, None))

    def keep(element: Symbolic) -> None:
        code.assign(result, code.coerced(code.converted(element, shape), result.type))

    def from_arms(arms: Sequence[Arm[Symbolic]]) -> None:
        def from_first() -> None:
            code.include(arms[0].block)
            keep(drawn(code, arms[0].result))

        code.fork(arms[0].condition if arms[1:] else YES, from_first, partial(from_arms, arms[1:]))

    if isinstance(members, Conditional):
        from_arms(members.arms)
    else:
        others = Restricted(members.right.shape, members.right, members.left, is_intersection=False)
        is_left = code.choose(loops.all_values(code, BOOL))
        code.fork(
            is_left, lambda: keep(drawn(code, members.left)), lambda: keep(drawn(code, others))
        )
    return code.computed(code.apply(type_of(shape), Op.NARROW, result), shape)


def any_element(code: Context, members: Symbolic) -> Symbolic:
    """Choose an element of a set without building it. One may come up several times.

    The same set must not be drawn from again before the choice has ended.
    """
    if isinstance(members, Generated):
        code.include(members.block)
        return members.element
    return drawn(code, members)


def _source(code: Context, members: Symbolic) -> Expr:
    if isinstance(members, Known):
        return code.converted(members, members.shape)
    return code.held(members, members.shape)


def is_whole(members: Symbolic) -> bool:
    """True for a constant set with every value of the shape of its elements."""
    return isinstance(members, Known) and len(members.value) == count(shape_of(members).element)


def is_member(code: Context, value: Symbolic, members: Symbolic, *, may_fail: bool = True) -> Expr:
    r"""`value \in members`. In a spec it `may_fail`, if values of different kinds meet."""
    has = partial(is_member, code, value, may_fail=may_fail)
    if not _is_choice_of_constants(members):
        members = prepared(code, members)
    match members:
        case Conditional():
            return code.test_by_case(members, has)
        case Space():
            return code.test_by_case(value, partial(_is_in_space, code, members))
        case United(_, left, right):
            return code.some((left, right), has)
        case Restricted(_, left, right, True):
            return code.every((left, right), has)
        case Restricted(_, left, right):
            return code.both(has(left), lambda: code.negation(has(right)))
        case Listed(_, elements):
            return code.some(elements, partial(compared if may_fail else equal, code, value))
    if may_fail:
        _require_comparable(code, listed(code, [value]), members)
    match members:
        case Domain(_, function):
            return has_key(code, function, value)
        case Interval():
            return code.test_by_case(value, partial(_is_within, code, members))
        case Known() if isinstance(value, Known):
            return YES if value.value in members.value else NO
    return _contains(code, members, value)


def _is_choice_of_constants(members: Symbolic) -> bool:
    """True for the likes of `DOMAIN message`. A test of each arm then tells the variant."""
    is_set = isinstance(members, Conditional) and isinstance(members.shape, Sets)
    return is_set and all(isinstance(result, Known) for _, result in blocks_of(members))


def have_clash(code: Context, left: Symbolic, right: Symbolic) -> Expr:
    """The condition that an element of one set cannot be compared with one of the other."""
    if not may_clash(left.shape, right.shape):
        return NO
    right = prepared(code, right)
    return any_of(code, left, lambda value: any_of(code, right, partial(code.clash, value)))


def _require_comparable(code: Context, left: Symbolic, right: Symbolic) -> None:
    if not (is_space(left) or is_space(right)):
        code.check(code.negation(have_clash(code, left, right)))


def _is_in_space(code: Context, members: Space, value: Symbolic) -> Expr:
    if kind_of(value.shape) is Kind.MODEL_VALUE:  # Only an untyped one may be tested.
        code.check(code.negation(code.clash(value, code.known(0))))
    return members.contains(value)


def _is_within(code: Context, members: Interval, value: Symbolic) -> Expr:
    if isinstance(value.shape, Integers):
        return between(code, members.low, value, members.high)
    return NO


def _contains(code: Context, members: Symbolic, value: Symbolic) -> Expr:
    element = shape_of(members).element
    if is_whole(members):
        return code.fits(value, element)
    few = elements_of(code, members)
    if few is not None and is_scalar(element):
        return code.some(few, partial(equal, code, value))

    def search() -> Expr:
        return code.apply(BOOL, Op.CONTAINS, _source(code, members), code.converted(value, element))

    return code.both(code.fits(value, element), search)


def any_of(code: Context, members: Symbolic, test: Callable[[Symbolic], Expr]) -> Expr:
    """The condition that some element passes a test."""
    members = prepared(code, members)
    return loops.exists(code, lambda: test(drawn(code, members)))


def all_of(code: Context, members: Symbolic, test: Callable[[Symbolic], Expr]) -> Expr:
    """The condition that every element passes a test."""
    return code.negation(any_of(code, members, lambda value: code.negation(test(value))))


def is_dense(shape: Sets) -> bool:
    """True if a set has a bit for each possible element."""
    return shape.size.high == count(shape.element) > 0


def is_subset(code: Context, left: Symbolic, right: Symbolic) -> Expr:
    r"""`left \subseteq right`."""
    left = prepared(code, left)
    right = prepared(code, right)
    shape = shape_of(right)
    are_built = isinstance(left, Known | Computed) and isinstance(right, Computed)
    if are_built and is_dense(shape) and is_scalar(shape.element) and covers(shape, left.shape):
        _require_comparable(code, left, right)
        operands = (code.converted(members, shape) for members in (left, right))
        return code.apply(BOOL, Op.SUBSET, *operands)
    return all_of(code, left, lambda value: is_member(code, value, right))


def size_of(code: Context, value: Symbolic) -> Symbolic:
    """The number of elements of a set."""
    members = code.of_kind(value, Kind.SET)
    size = shape_of(members).size
    if isinstance(members, Known):
        return code.known(len(members.value))
    if isinstance(members, Generated) and members.distinct:
        code.will_build(members, code.block)
        total = loops.tally(code, partial(code.include, members.block))
    elif isinstance(members, Interval | Domain | Restricted) and not is_space(members):
        total = loops.tally(code, partial(drawn, code, members))
    else:
        total = code.apply(type_of(Integers(size)), Op.SIZE, _source(code, members))
    assert isinstance(total.type, types.IntType)
    return code.computed(total, Integers(size.up_to(total.type.high)))

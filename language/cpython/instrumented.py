"""A second copy of the author's code, for the questions that the code itself cannot answer.

Does a step depend on the order of a set? In the copy, sets have the order that a trial gives them.
And which values can a parameter have? In the copy, `in` and `is` let a `ParameterProbe` see the
other side. Does `is` compare equal values, which a state keeps as one? The copy notes its line.
"""

from __future__ import annotations

import ast
import contextlib
import dis
import math
import sys
import warnings
from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from dataclasses import is_dataclass
from enum import Enum
from functools import cached_property, lru_cache, partial
from itertools import pairwise, permutations
from types import CellType, CodeType, FunctionType
from typing import Any

from ..base.diagnostics import read_source
from ..base.source_maps import original_line
from ..base.sources import nested
from ..declare.members import own_code
from .object_structure import are_equal_values
from .probes import caught, contains, getter, is_same, probing, seen
from .reachable_code import ReachableCode

_SELF = "the trials of this spec"  # a constant in the copy, until it is replaced by the object
_MAKERS = {"set", "frozenset"}
_NAMES = {*_MAKERS, "keys", "items"}
PERMUTED = 4
"""Elements of a set, at most, that are tried in every order."""
_OWN_LOOPS = {id(set.__iter__), id(frozenset.__iter__)}
_READERS = {"iter", "list", "tuple", "deque", "min", "max", "sorted", "enumerate", "zip", "map"}
_READERS |= {"filter", "join", "extend", "fromkeys", "reduce", "islice", "chain", "combinations"}
_READERS |= {"Counter", "dict", "OrderedDict", "permutations", "product", "cycle", "extendleft"}
_UNCHANGED = ast.pattern, ast.expr_context, ast.Constant, ast.Import, ast.ImportFrom
_METHODS = {"union", "intersection", "difference", "symmetric_difference", "copy"}


class SetIterationOrderRunner:
    """Runs code with its sets in a given order. `rank` is the canonical order of elements."""

    contains = staticmethod(contains)
    getter = staticmethod(getter)

    seen = staticmethod(seen)
    caught = staticmethod(caught)

    def __init__(self, reach: ReachableCode, rank: Callable[[Any], Any]) -> None:
        self._reach = reach
        self._rank = rank
        self._turn = 0
        self._copied: set[CodeType] = set()
        self.longest = 0
        """The size of the largest set whose order the last trial has seen."""
        self.period = 1
        """Turns that lie so far apart give each set that it has seen the same order."""
        self.sampled = False
        """True once a set has been too large to try every order."""
        self.line = 0
        """The line in which it first saw one."""
        self.sets: dict[type, type] = {cls: self._stand_in(cls) for cls in (set, frozenset)}
        self.same: dict[Any, Any] = {made: cls for cls, made in self.sets.items()}
        """The originals of the classes and the code of trials."""
        self.identity_tests: set[tuple[str, int]] = set()
        """The files and lines in which `is` has compared equal immutable values."""

    @cached_property
    def tests_identity(self) -> bool:
        """True if the code may compare immutable values with `is`."""
        return any(map(_tests_identity, self._reach.functions))

    def is_same(self, one: Any, other: Any) -> bool:
        """`one is other`, with a note if Python's answer may depend on earlier steps."""
        if probing.either is None and are_equal_values(one, other):
            frame = sys._getframe(1)
            self.identity_tests.add(original_line(frame.f_code.co_filename, frame.f_lineno))
        return is_same(one, other)

    @cached_property
    def builds_sets(self) -> bool:
        """True if the code may have one of Python's sets that is not in the state."""
        return self._reach.has_sets or any(map(_builds_set, self._reach.codes()))

    @contextlib.contextmanager
    def trying(self, turn: int = 0) -> Iterator[None]:
        """Within it, the copy runs. Each `turn` gives the sets another order."""
        self._turn = turn
        self.longest = 0
        self.period = 1
        for function, _, copy in self._copies:
            function.__code__ = copy
        for cell, maker in self._factories:
            cell.cell_contents = self.sets[maker]
        try:
            yield
        finally:
            for function, original, _ in self._copies:
                function.__code__ = original
            for cell, maker in self._factories:
                cell.cell_contents = maker

    @cached_property
    def _factories(self) -> list[tuple[CellType, type]]:
        """The places in which dataclasses keep a `default_factory` of sets."""
        own = (vars(one).get("__init__") for one in self._reach.classes if is_dataclass(one))
        cells = (cell for one in own for cell in getattr(one, "__closure__", None) or ())
        pairs = ((cell, cell.cell_contents) for cell in cells)
        return [(cell, one) for cell, one in pairs if one is set or one is frozenset]

    def other_turns(self) -> list[int]:
        """The turns after 0: every order of a small set; a large one backwards, and rotated."""
        self.sampled |= self.longest > PERMUTED
        count = max(math.factorial(min(self.longest, PERMUTED)), self.longest)
        return [*range(1, count), *([-1] if self.longest > PERMUTED else [])]

    def read(self, value: Any) -> Any:
        """Any set, where code only runs over it, as one with the order of the trial."""
        found = id(getattr(type(value), "__iter__", None)) in _OWN_LOOPS
        return self.sets[set](value) if found else value

    def maker(self, value: Any) -> Any:
        """A factory. In place of `set`, one whose sets have the order of the trial."""
        return self.sets[value] if value is set or value is frozenset else value

    def popping(self, value: Any) -> Any:
        """`value.pop`, which for a set takes the first element in the order of the trial."""
        if issubclass(type(value), set):
            return partial(vars(self.sets[set])["pop"], value)
        return value.pop

    def has_copy(self, function: Any) -> bool:
        """True if the source of a function is known."""
        _ = self._copies
        return function.__code__ in self._copied

    def untried_functions(self) -> Iterator[FunctionType]:
        """The functions without source whose own sets or uses of `is` no trial can vary."""
        for function in self._reach.functions:
            code = function.__code__
            if code.co_filename.startswith("<") and own_code(code) and not self.has_copy(function):
                has_sets = _set_names(function) or any(map(_builds_set, nested(code)))
                if has_sets or _tests_identity(function):
                    yield function

    def ordered(self, value: Any) -> Any:
        """A new set as one with the order of the trial. Anything else stays as it is."""
        return self.sets[type(value)](value) if type(value) in self.sets else value

    def _in_turn(self, items: Iterable[Any]) -> list[Any]:
        found = list(items)
        if len(found) > 1:
            if len(found) > self.longest:
                frame = sys._getframe(2)
                self.longest = len(found)
                _, self.line = original_line(frame.f_code.co_filename, frame.f_lineno)
            found.sort(key=self._rank)
        if len(found) <= PERMUTED:
            orders = list(permutations(found))
            self.period = math.lcm(self.period, len(orders))
            return list(orders[self._turn % len(orders)])
        at = self._turn % len(found)
        self.period = math.lcm(self.period, len(found))
        return found[::-1] if self._turn < 0 else found[at:] + found[:at]

    def _stand_in(self, base: Any) -> type:
        def iterate(one: Any) -> Iterator[Any]:
            return iter(self._in_turn(base.__iter__(one)))

        def pop(one: Any) -> Any:
            for first in self._in_turn(base.__iter__(one)):
                one.remove(first)
                return first
            return base.pop(one)

        own = {"__slots__": (), "__iter__": iterate, **({"pop": pop} if base is set else {})}
        return type(base.__name__, (base,), own)

    @cached_property
    def _copies(self) -> list[tuple[FunctionType, CodeType, CodeType]]:
        """The functions whose source is known, with their own code and its copy."""
        files: dict[str, list[FunctionType]] = {}
        for function in self._reach.functions:
            files.setdefault(function.__code__.co_filename, []).append(function)
        found = []
        for path, functions in files.items():
            try:
                sets = frozenset[str]().union(*map(_set_names, functions))
                codes = _compiled(path, read_source(path), sets)
            except (OSError, SyntaxError, ValueError, RecursionError):
                continue
            for function in functions:
                original = function.__code__
                if (copy := codes.get(_key(original))) is not None:
                    copy = self._linked(copy)
                    self._copied.add(original)
                    self.same.update(zip(nested(copy), nested(original), strict=False))
                    if any(self in code.co_consts for code in nested(copy)):
                        found.append((function, original, copy))
        return found

    def _linked(self, code: CodeType) -> CodeType:
        def linked(one: object) -> object:
            if isinstance(one, CodeType):
                return self._linked(one)
            return self if isinstance(one, str) and one == _SELF else one

        return code.replace(co_consts=tuple(map(linked, code.co_consts)))


def _builds_set(code: CodeType) -> bool:
    """True unless some code makes sets only for `x in {...}`, if at all."""
    steps = [one for one in code.co_code[::2] if one != dis.opmap["CACHE"]]
    made = (after for one, after in pairwise(steps) if one == dis.opmap["BUILD_SET"])
    constant = any(type(one) is frozenset for one in code.co_consts)
    if (constant and dis.opmap["GET_ITER"] in steps) or _NAMES & {*code.co_names}:
        return True
    return any(one != dis.opmap["CONTAINS_OP"] for one in made)


def _tests_identity(function: FunctionType) -> bool:
    """True if an `is` has a right side other than `None`, a bool or a member of an enumeration."""
    for code in nested(function.__code__):
        steps = [*dis.get_instructions(code)] if dis.opmap["IS_OP"] in code.co_code[::2] else []
        for whole, last, test in zip(steps, steps[1:], steps[2:], strict=False):
            is_constant = "CONST" in last.opname and isinstance(last.argval, bool | None)
            is_dotted = (whole.opname, last.opname) == ("LOAD_GLOBAL", "LOAD_ATTR")
            owner = function.__globals__.get(whole.argval) if is_dotted else None
            if test.opname == "IS_OP" and not (is_constant or isinstance(owner, type(Enum))):
                return True
    return False


def _set_names(function: FunctionType) -> set[str]:
    """The globals of a function that are sets."""
    names = (name for code in nested(function.__code__) for name in code.co_names)
    return {name for name in names if type(function.__globals__.get(name)) in (set, frozenset)}


def _key(code: CodeType) -> tuple[object, ...]:
    return code.co_firstlineno, code.co_qualname, code.co_freevars, code.co_argcount


@lru_cache(maxsize=256)
def _compiled(path: str, source: str, sets: frozenset[str]) -> dict[tuple[object, ...], CodeType]:
    with warnings.catch_warnings(action="ignore"):  # The import has shown them.
        tree = _CodeInstrumenter(sets).visit(ast.parse(source))
        flags = ast.PyCF_ALLOW_TOP_LEVEL_AWAIT  # as in a notebook
        codes = list(nested(compile(tree, path, "exec", flags, dont_inherit=True)))
    counts = Counter(map(_key, codes))
    return {_key(code): code for code in codes if counts[_key(code)] == 1}


def _call(name: str, place: ast.AST, *arguments: ast.expr) -> ast.expr:
    trials = ast.copy_location(ast.Constant(_SELF), place)
    called = ast.copy_location(ast.Attribute(trials, name, ast.Load()), place)
    return ast.copy_location(ast.Call(called, list(arguments), []), place)


def _hook(name: str, *arguments: ast.expr) -> ast.expr:
    return _call(name, arguments[0], *arguments)


class _CodeInstrumenter(ast.NodeTransformer):
    def __init__(self, sets: frozenset[str]) -> None:
        self._sets = sets

    def visit(self, node: ast.AST) -> Any:
        if isinstance(node, _UNCHANGED):
            return node
        match self.generic_visit(node):
            case ast.For() | ast.comprehension() as loop:
                loop.iter = _hook("read", loop.iter)
            case (
                ast.Starred(_, ast.Load())
                | ast.Assign([ast.Tuple()])
                | ast.AugAssign(_, ast.Add())
                | ast.YieldFrom() as spread
            ):
                spread.value = _hook("read", spread.value)
            case ast.Call(ast.Attribute(whole, "pop"), [], []) as made:
                made.func = _hook("popping", whole)
            case ast.Call(ast.Name("defaultdict") | ast.Attribute(_, "defaultdict"), [maker, *_]):
                node.args[0] = _hook("maker", maker)  # type: ignore[attr-defined]
            case ast.Call(ast.Name(name) | ast.Attribute(_, name), given) as made if (
                name in _READERS
            ):
                made.args = [
                    one if isinstance(one, ast.Starred) else _hook("read", one) for one in given
                ]
            case (
                ast.Set()
                | ast.SetComp()
                | ast.BinOp(op=ast.BitOr() | ast.BitAnd() | ast.BitXor() | ast.Sub()) as made
            ):
                return _hook("ordered", made)
            case ast.Try() | ast.With() as block:
                watch = ast.copy_location(ast.Expr(_call("caught", block)), block)
                block.body = [ast.copy_location(ast.Try(block.body, [], [], [watch]), block)]
            case ast.Match() as made:
                made.subject = _hook("seen", made.subject)
            case ast.Call(ast.Name("type"), [subject], []) as made if not isinstance(
                subject, ast.Starred
            ):
                made.args = [_hook("seen", subject)]
            case ast.Call(ast.Name(name)) as made if name in _MAKERS:
                return _hook("ordered", made)
            case ast.Call(ast.Attribute(whole, "get"), [_, *_], []) as made:
                made.func = _hook("getter", whole)
            case ast.Call(ast.Attribute(_, name)) as made if name in _METHODS:
                return _hook("ordered", made)
            case ast.Name(name, ast.Load()) as made if name in self._sets:
                return _hook("ordered", made)
            case ast.Compare(
                left, [ast.In() | ast.NotIn() | ast.Is() | ast.IsNot() as op], [right]
            ):
                name = "contains" if isinstance(op, ast.In | ast.NotIn) else "is_same"
                test = _hook(name, left, right)
                opposite = ast.copy_location(ast.UnaryOp(ast.Not(), test), test)
                return test if isinstance(op, ast.In | ast.Is) else opposite
        return node

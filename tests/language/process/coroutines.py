"""The twin of the pass: CPython steps the real coroutines, from the start for every state.

A graph has the steps `(who, seen, next state)` out of each state, and its first state first. `seen`
has the spec's own variables after the step, and the line at which each instance then waits: 0
before its first statement, and -1 after its last.
"""

import contextlib
import ctypes
import gc
import inspect
import operator
import sys
from collections import defaultdict
from collections.abc import Mapping
from itertools import product

from quorate.language.base.failures import ActionDisabled
from quorate.language.declare.declarations import StepContext, require, running
from quorate.language.values.labels import Trap

FAILS = "fails"


def plain(value):
    """A value of Python's or of an engine's, in a form that compares."""
    if hasattr(value, "items"):
        return tuple(sorted((repr(plain(key)), plain(one)) for key, one in value.items()))
    if hasattr(value, "__dataclass_fields__"):
        return tuple(plain(getattr(value, name)) for name in value.__dataclass_fields__)
    if isinstance(value, str | int | None) or not hasattr(value, "__iter__"):
        return str(value) if isinstance(value, str) else repr(value)
    items = [plain(one) for one in value]
    return tuple(sorted(items, key=repr) if "set" in type(value).__name__.lower() else items)


def _indices(coroutine):
    """The positions of its loops, which Python 3.15 keeps as tagged ints on the stack."""
    if sys.version_info < (3, 15):
        return []
    start, size = id(coroutine), coroutine.__sizeof__()
    words = (ctypes.c_uint64 * (size // 8)).from_address(start)[:]
    at, top = next((at, one) for at, one in enumerate(words) if start < one <= start + size)
    return [one >> 2 for one in words[at + 2 : (top - start) // 8] if one & 3 == 3]


def _inside(value, spec):
    """All that a coroutine holds: its position, its locals, and the stack of its frame."""
    if inspect.iscoroutine(value):
        frame = value.cr_frame
        held = (_inside(one, spec) for one in gc.get_referents(value))
        return frame and (frame.f_lasti, *_indices(value), *held)
    if inspect.isframe(value):
        return None
    if type(value).__name__ == "cell":
        return tuple(_inside(one, spec) for one in gc.get_referents(value))
    if value is spec or callable(value) or inspect.isgenerator(value) or inspect.iscode(value):
        return None
    if type(value).__name__.startswith("async_generator") or hasattr(value, "gen"):
        return None  # The line tells where a manager waits.
    if type(value).__name__.startswith(("dict_", "_deque_")):
        return operator.length_hint(value)
    if type(value).__module__ == "itertools":  # They cannot be pickled since Python 3.14.
        return tuple(_inside(one, spec) for one in gc.get_referents(value))
    if hasattr(value, "__next__"):
        return tuple(_inside(one, spec) for one in value.__reduce__()[1:])
    if isinstance(value, tuple):
        return tuple(_inside(one, spec) for one in value)
    return plain(value)


class World:
    """A live spec and its coroutines. Those of the `primed` processes begin with a point."""

    def __init__(self, make, instances, primed, variables):
        self.spec, self.variables, self.primed = make(), variables, primed
        self.coroutines, self.points, self.made = {}, {}, []
        for who in instances:
            self.begin(who)

    def begin(self, who):
        name, arguments = who
        self.coroutines[who], self.points[who] = getattr(self.spec, name)(*arguments), None
        self.made.append(self.coroutines[who])
        if name in self.primed:
            before = repr(self.spec)
            self.step(who)
            assert repr(self.spec) == before

    def step(self, who):
        waiting = self.points[who]
        if self.coroutines[who].cr_frame is None or (
            waiting and waiting.until and not waiting.until()
        ):
            raise ActionDisabled
        with contextlib.suppress(StopIteration):
            self.points[who] = self.coroutines[who].send(None)

    def line(self, who):
        one = self.coroutines[who]
        if one.cr_frame is None or not one.cr_suspended:
            return -(one.cr_frame is None)
        frames = []
        while one is not None:
            if type(one).__name__.startswith("async_generator_"):
                one = next(filter(inspect.isasyncgen, gc.get_referents(one)))
            frames.append(getattr(one, "cr_frame", None) or getattr(one, "ag_frame", None))
            one = getattr(one, "cr_await", None) or getattr(one, "ag_await", None)
        own = (one for one in frames if one and "environment" not in one.f_code.co_filename)
        return [*own][-1].f_lineno

    def visible(self):
        values = tuple(plain(getattr(self.spec, name)) for name in self.variables)
        return values, tuple(map(self.line, self.coroutines))

    def whole(self):
        return self.visible(), tuple(_inside(one, self.spec) for one in self.coroutines.values())

    def dispose(self):
        for one in self.made:
            while one.cr_frame is not None:  # A `finally` may wait again.
                with contextlib.suppress(BaseException):
                    one.throw(GeneratorExit)


def real_graph(make, instances, primed, variables):
    """The steps of the real coroutines."""

    def replay(history):
        world, options = World(make, instances, primed, variables), []
        try:
            for who, picks in history:
                left = list(picks)

                def choose(among, left=left):
                    if not left:
                        options.extend(() if options or run.stopped else range(len(among)))
                        require(False)
                    return among[left.pop(0)]

                with running(run := StepContext(choose)):
                    try:
                        world.step(who)
                    finally:
                        require(not run.stopped)  # A `finally` that waits cannot undo a guard.
            return world.visible(), world.whole(), []
        except ActionDisabled:
            return None, None, options
        except Exception:  # noqa: BLE001 - the spec's own failure
            return FAILS, None, []
        finally:
            world.dispose()

    _, first, _ = replay([])
    todo, steps = [(first, [])], {first: set()}
    for before, history in todo:
        moves = [(who, ()) for who in instances]
        for who, picks in moves:
            after, whole, options = replay([*history, (who, picks)])
            moves += [(who, (*picks, one)) for one in options]
            if after is not None:
                steps[before].add((who, after, whole))
            if whole is not None and whole not in steps:
                steps[whole] = set()
                todo.append((whole, [*history, (who, picks)]))
    return steps


def translated_graph(instance, semantics, instances, variables):
    """The steps of the actions that the pass has made."""
    names = [one.name for one in instance.ir.variables]
    tables = {one.name: one for one in instance.processes}
    owners = {action: one.name for one in tables.values() for action in one.actions}

    def visible(state):
        named = dict(zip(names, state, strict=True))
        places = [tables[n].places[tables[n].read(named, given)] for n, given in instances]
        lines = tuple({"start": 0, "ended": -1}.get(one.name, one.line) for one in places)
        return tuple(plain(named[name]) for name in variables), lines

    todo = list(semantics.initial_states())
    steps = {one: set() for one in todo}
    for state in todo:
        for one in (one for one in semantics.successors(state) if one.label.action in owners):
            who = owners[one.label.action], tuple(value for _, value in one.label.parameters)
            fails = isinstance(one.target, Trap)
            steps[state].add((who, FAILS if fails else visible(one.target), one.target))
            if not fails and one.target not in steps:
                steps[one.target] = set()
                todo.append(one.target)
    return steps


def in_lockstep(*graphs):
    """The steps `(place, who, seen)` of each graph. They are equal if the graphs have equal runs.

    A place stands for the states that one history leads to in each, so wrong locals cannot hide.
    """
    places = [tuple(frozenset([next(iter(one))]) for one in graphs)]
    known, found = set(places), [set() for _ in graphs]
    for number, place in enumerate(places):
        targets = defaultdict(lambda: [set() for _ in graphs])
        for side, (graph, states) in enumerate(zip(graphs, place, strict=True)):
            for who, seen, after in (step for one in states for step in graph.get(one, ())):
                found[side].add((number, who, seen))
                targets[who, seen][side].add(after)
        for sides in (tuple(map(frozenset, one)) for one in targets.values()):
            if all(sides) and sides not in known:
                known.add(sides)
                places.append(sides)
    return found


def both_graphs(instance, semantics=None):
    """The real and the translated steps of an instance whose only steps are processes."""
    semantics = semantics or instance.evaluator()
    names = [one.name for one in instance.ir.variables]
    first = dict(zip(names, semantics.initial_states()[0], strict=True))
    instances = []
    for table in instance.processes:
        counters = first[table.variable()]
        keys = list(counters) if isinstance(counters, Mapping) else [()]
        single = len(table.parameters) == 1
        instances += product([table.name], [(key,) if single else tuple(key) for key in keys])
    primed = {one.name for one in instance.processes if one.places[one.initial].name != "start"}
    variables = [name for name in names if name not in instance.process_variables]
    given = {**instance.parameters, **dict.fromkeys(instance.flaws, True)}
    return in_lockstep(
        real_graph(lambda: instance.spec(**given), instances, primed, variables),
        translated_graph(instance, semantics, instances, variables),
    )

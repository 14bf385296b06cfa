"""Makes small searches take the ways of large ones, and gives them instances to do it on."""

import dataclasses
import functools

from quorate.api.catalog import registry
from quorate.api.catalog.settings import resolve_settings
from quorate.api.running.instances import build
from quorate.checkers.specs.explorer import explore
from quorate.checkers.specs.explorer.bfs import search
from quorate.checkers.specs.explorer.control import ALWAYS_MASK, STEP_MASK
from quorate.checkers.specs.explorer.store import (
    levels,
    local,
    reorganizing,
    runs,
    sorting,
    table,
    tree,
)
from quorate.language.instance import Instance
from quorate.language.ir.text.printer import print_ir
from quorate.tests.checkers.specs.explorer.bfs import test_search
from quorate.tests.depth import when_deep
from quorate.tests.language.ir.parser import parse_ir

_PADDING = "\n  (variable padding (map (int 0 40) (int 0 3)) (each :(map (int 0 40) (int 0 3)) 1))"


instance = functools.cache(test_search.instance)  # traces of two equal instances are not equal


def squeeze(monkeypatch, *, most=64, disk=True):
    """Pack, reshape, flush, merge and spill after a few states. The table holds `most` keys."""
    begin = table.VisitedTable.__init__
    spill = runs.SortedKeyRuns.spill
    monkeypatch.setattr(
        table.VisitedTable, "__init__", lambda self, pool, _: begin(self, pool, most)
    )
    if disk:
        monkeypatch.setattr(runs.SortedKeyRuns, "spill", lambda self, _: spill(self, 0))
    for module, name, value in (
        (table, "LEAST", 4),
        (reorganizing, "_AGAIN", 2),
        (local, "_SHARED", 2),
        (local, "ALONE", 0.0),
        (table, "FIRST", 4),
        (tree, "FIRST", 2),
        (tree, "_STAGED", 16),
        (sorting, "_ALONE", 4),
        (levels, "_SEGMENT", max(5, most // 3)),
        (runs, "MOST_RUNS", 6),
        (search, "_QUANTUM", 8),
    ):
        monkeypatch.setattr(module, name, value)


def facts(result):
    """A result without what depends on the clock, the machine and the store."""
    resources = dataclasses.replace(result.resources, engine_bytes=0)
    return dataclasses.replace(result, seconds=0.0, peak_memory_bytes=0, resources=resources)


def widened(ir):
    """The instance of a spec with a variable more, which makes its states wide."""
    head, mark, rest = print_ir(ir).partition("\n  (variable")
    return Instance.from_ir(parse_ir(head + _PADDING + mark + rest))


def fast_instances(*few):
    """Names of instances: these few, and in a deep run every fast instance of every model."""
    every = [
        f"{name}/{entry.name}"
        for name, manifest in sorted(registry.manifests().items())
        for entry in manifest.instances
        if entry.fast
    ]
    others = [name for name in every if name not in few]
    return [*few, *when_deep(*others)]


@functools.cache
def checker(name):
    """`explore` for an instance of `fast_instances`, with its settings."""
    model, entry = name.split("/")
    settings = resolve_settings(registry.find(model), instance=entry)
    instance = build(registry.find(model), settings.parameters, settings.flaws)
    return functools.partial(
        explore,
        instance,
        properties=settings.properties,
        symmetry=settings.symmetry,
        deadlock=settings.deadlock,
        witness_traces=True,
        workers=1,
    )


@functools.cache
def plain_result(name):
    """The result of `checker` with the usual store. Ask for it before anything is patched."""
    return checker(name)()


def move_store(monkeypatch, depth, new_store):
    """Let another store adopt the closed levels of each search, once these are so many."""
    advance = search.BreadthFirstSearch._advance
    moved = []

    def moving(self):
        old = self.space
        if len(old.levels) == depth and self not in moved:
            moved.append(self)
            self.space = new_store(self)
            self.space.adopt(old.levels, old.every_state(), old.counters(closed=True))
            old.close()
            self.space.look_for({ALWAYS_MASK: self.goals.always, STEP_MASK: self.goals.steps})
            self._look_for_witnesses()
        return advance(self)

    monkeypatch.setattr(local, "MOST_LEVELS", 1)
    monkeypatch.setattr(search.BreadthFirstSearch, "_advance", moving)
    return moved

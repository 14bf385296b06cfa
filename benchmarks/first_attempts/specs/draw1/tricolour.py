# On-the-fly garbage collection (Dijkstra, Lamport, Martin, Scholten, Steffens, 1978).
#
# Each cell has one pointer. The first two cells are roots. Allocation takes a
# cell from the free set, links it and shades it, all in one step.

from enum import IntEnum
from typing import Optional

import quorate.language as q

CELLS = 4
ROOTS = (0, 1)


class Shade(IntEnum):
    WHITE = 0
    GREY = 1
    BLACK = 2


class Collector(q.Spec):
    shade_first: bool = q.flaw("the mutator shades the target before it stores the pointer")

    edge: dict[int, Optional[int]] = {c: None for c in range(CELLS)}
    mark: dict[int, Shade] = {c: Shade.WHITE for c in range(CELLS)}
    free: set[int] = set(range(CELLS)) - set(ROOTS)
    pending: Optional[tuple[int, int]] = None
    phase: str = "roots"
    cursor: int = 0
    collected: bool = False

    def reachable(self):
        seen = set()
        todo = list(ROOTS)
        while todo:
            cell = todo.pop()
            if cell in seen:
                continue
            seen.add(cell)
            if (child := self.edge[cell]) is not None:
                todo.append(child)
        return seen

    def shade(self, cell):
        if cell is not None:
            self.mark[cell] = max(self.mark[cell], Shade.GREY)

    # the mutator

    @q.action
    def allocate(self):
        q.require(self.pending is None and self.free)
        parent, cell = q.choose(self.reachable()), min(self.free)
        self.free.remove(cell)
        self.edge[parent] = cell
        self.shade(cell)

    @q.action
    def unlink(self):
        q.require(self.pending is None)
        self.edge[q.choose(self.reachable())] = None

    @q.action
    def begin_store(self):
        q.require(self.pending is None)
        live = self.reachable()
        targets = live.difference(ROOTS)
        q.require(len(targets) > 0)
        src, dst = q.choose(live), q.choose(targets)
        if self.shade_first:
            self.shade(dst)
        else:
            self.edge[src] = dst
        self.pending = src, dst

    @q.action
    def end_store(self):
        q.require(self.pending is not None)
        src, dst = self.pending
        if self.shade_first:
            self.edge[src] = dst
        else:
            self.shade(dst)
        self.pending = None

    # the collector

    @q.action
    def collect(self):
        if self.phase == "roots":
            for root in ROOTS:
                self.shade(root)
            self.phase = "mark"
        elif self.phase == "mark":
            for cell, shade in sorted(self.mark.items()):
                if shade == Shade.GREY:
                    self.shade(self.edge[cell])
                    self.mark[cell] = Shade.BLACK
                    break
            else:
                self.phase = "sweep"
        else:
            cell = self.cursor
            if self.mark[cell] == Shade.BLACK:
                self.mark[cell] = Shade.WHITE
            elif self.mark[cell] == Shade.WHITE and cell not in self.free:
                self.free.add(cell)
                self.edge[cell] = None
                self.collected = True
            self.cursor = (cell + 1) % CELLS
            if self.cursor == 0:
                self.phase = "roots"

    @q.invariant
    def only_garbage_is_freed(self):
        return self.free.isdisjoint(self.reachable())

    @q.witness
    def something_collected(self):
        return self.collected

"""The non-blocking queue of Michael and Scott (PODC 1996), with a free list.

A pointer is (cell, count). The queue starts with one item. The labels are close
to the line numbers of the paper. `model` is the abstract queue.
"""

from collections import deque
from dataclasses import dataclass

from quorate.language import *

NULL = -1
Ptr = tuple[int, int]


@dataclass
class Frame:
    pc: str = "idle"
    cell: int = NULL
    head: Ptr = (NULL, 0)
    tail: Ptr = (NULL, 0)
    next: Ptr = (NULL, 0)
    value: int = 0


class MSQueue(Spec):
    threads: Nodes
    max_ops: int = parameter(4)
    no_counts: bool = flaw("pointers have no modification count (ABA)")

    head: Ptr = (0, 0)
    tail: Ptr = (1, 0)
    link: list[Ptr] = [(1, 0), (NULL, 0), (NULL, 0)]
    data: list[int] = [0, 9, 0]
    free: list[int] = [2]
    frames: dict[Node, Frame] = each(Frame())
    model: deque[int] = deque([9])
    ops: int = 0

    def cas(self, current: Ptr, expected: Ptr, cell: int) -> tuple[Ptr, bool]:
        if current != expected:
            return current, False
        return (cell, 0 if self.no_counts else expected[1] + 1), True

    @request
    def enqueue(self, t: Node) -> None:
        require(self.frames[t].pc == "idle" and len(self.free) > 0)
        within(self.ops < self.max_ops, "more operations")
        self.ops += 1
        cell = self.free.pop()
        self.data[cell] = self.ops
        self.link[cell] = (NULL, self.link[cell][1])
        self.frames[t] = Frame("E5", cell)

    @request
    def dequeue(self, t: Node) -> None:
        require(self.frames[t].pc == "idle")
        within(self.ops < self.max_ops, "more operations")
        self.ops += 1
        self.frames[t] = Frame("D2")

    @action
    def run_enqueue(self, t: Node) -> None:
        f = self.frames[t]
        require(f.pc.startswith("E"))
        last, _ = f.tail
        match f.pc:
            case "E5":
                f.tail, f.pc = self.tail, "E6"
            case "E6" if f.tail != self.tail:
                self.frames[t] = Frame("E5", f.cell)
            case "E6":
                f.next = self.link[last]
                f.pc = "E9" if f.next[0] == NULL else "E13"
            case "E9":
                self.link[last], ok = self.cas(self.link[last], f.next, f.cell)
                if ok:
                    self.model.append(self.data[f.cell])
                    f.pc = "E17"
                else:
                    self.frames[t] = Frame("E5", f.cell)
            case "E13":
                self.tail, _ = self.cas(self.tail, f.tail, f.next[0])
                self.frames[t] = Frame("E5", f.cell)
            case "E17":
                self.tail, _ = self.cas(self.tail, f.tail, f.cell)
                self.frames[t] = Frame()

    @action
    def run_dequeue(self, t: Node) -> None:
        f = self.frames[t]
        require(f.pc.startswith("D"))
        match f.pc:
            case "D2":
                f.head, f.tail, f.pc = self.head, self.tail, "D4"
            case "D4":
                f.next = self.link[f.head[0]]
                if f.head != self.head:
                    self.frames[t] = Frame("D2")
                elif f.next[0] == NULL:
                    assert not self.model, "a dequeue found a non-empty queue empty"
                    self.frames[t] = Frame()
                elif f.head[0] == f.tail[0]:
                    f.pc = "D10"
                else:
                    f.value, f.pc = self.data[f.next[0]], "D13"
            case "D10":
                self.tail, _ = self.cas(self.tail, f.tail, f.next[0])
                self.frames[t] = Frame("D2")
            case "D13":
                self.head, ok = self.cas(self.head, f.head, f.next[0])
                if ok:
                    assert self.model, "dequeued from an empty queue"
                    oldest = self.model.popleft()
                    assert oldest == f.value, f"got {f.value}, expected {oldest}"
                    self.free.append(f.head[0])
                self.frames[t] = Frame() if ok else Frame("D2")

    @invariant
    def list_is_the_queue(self) -> bool:
        items = []
        cell = self.link[self.head[0]][0]
        while cell != NULL and len(items) <= len(self.link):
            items.append(self.data[cell])
            cell = self.link[cell][0]
        return items == list(self.model)

    @witness
    def cell_reused(self) -> bool:
        return self.tail[0] == 0

"""A highly-available move operation for replicated trees (Kleppmann et al., 2021).

Replicas undo newer moves, apply the one that arrived, and redo the others.
A move that would make a cycle is skipped. None is the root directory.
"""

from dataclasses import dataclass

from quorate.language import (
    Node,
    Nodes,
    Spec,
    deliver,
    choose,
    each,
    flaw,
    invariant,
    parameter,
    request,
    require,
    within,
    witness,
)


class Replica(Node):
    """A device that syncs the tree."""


class Folder(Node):
    """A directory other than the root."""


@dataclass(frozen=True)
class Move:
    time: tuple[int, Replica]
    child: Folder
    parent: Folder | None


def ancestors(tree, folder):
    """Yield the folder, and then everything above it, once each."""
    seen = set()
    while folder is not None and folder not in seen:
        yield folder
        seen.add(folder)
        folder = tree.get(folder)


def set_parent(tree, child, parent):
    if parent is None:
        tree.pop(child, None)
    else:
        tree[child] = parent


class TreeMove(Spec):
    replicas: Nodes[Replica]
    folders: Nodes[Folder]
    max_moves: int = parameter(3)
    local_check_only: bool = flaw("only the replica that issues a move checks for cycles")

    tree: dict[Replica, dict[Folder, Folder]] = each({})
    log: dict[Replica, list[tuple[Move, Folder | None]]] = each([])
    inbox: dict[Replica, set[Move]] = each(set())
    moves: int = 0

    def apply_op(self, replica: Replica, op: Move) -> None:
        tree, log = self.tree[replica], self.log[replica]
        undone = []
        while log and log[-1][0].time > op.time:
            newer, old_parent = log.pop()
            set_parent(tree, newer.child, old_parent)
            undone.append(newer)
        for move in [op, *reversed(undone)]:
            log.append((move, tree.get(move.child)))
            if self.local_check_only or move.child not in ancestors(tree, move.parent):
                set_parent(tree, move.child, move.parent)

    @request
    def move(self, replica: Replica, child: Folder, parent: Folder | None) -> None:
        require(self.tree[replica].get(child) != parent)
        require(child not in ancestors(self.tree[replica], parent))
        within(self.moves < self.max_moves, "more moves")
        self.moves += 1
        clock = max((op.time[0] for op, _ in self.log[replica]), default=0)
        op = Move((clock + 1, replica), child, parent)
        self.apply_op(replica, op)
        for peer in self.replicas - {replica}:
            self.inbox[peer].add(op)

    @deliver
    def sync(self, replica: Replica) -> None:
        require(len(self.inbox[replica]) > 0)
        op = choose(self.inbox[replica])
        self.inbox[replica].remove(op)
        self.apply_op(replica, op)

    @invariant
    def acyclic(self) -> bool:
        """No folder is inside itself."""
        return not any(
            child in ancestors(tree, parent)
            for tree in self.tree.values()
            for child, parent in tree.items()
        )

    @invariant
    def converges(self) -> bool:
        settled = [self.tree[r] for r in self.replicas if not self.inbox[r]]
        return all(tree == settled[0] for tree in settled)

    @witness
    def a_move_is_skipped(self) -> bool:
        latest = {r: log[-1][0] for r, log in self.log.items() if log}
        return any(self.tree[r].get(op.child) != op.parent for r, op in latest.items())

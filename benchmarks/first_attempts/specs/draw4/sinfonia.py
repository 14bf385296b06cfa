"""Sinfonia's minitransactions (Aguilera et al., SOSP 2007).

The coordinator keeps no log: a transaction is committed if all memory nodes
voted yes. A recovery coordinator may run while the original one is alive.
Every transaction here is a compare-and-swap from 0 on every memory node.
"""

import enum
from dataclasses import dataclass, field

from quorate.language import *
from quorate.models.environment import UnorderedNetwork


class Mem(Node): ...


class Txn(Node): ...


class Who(enum.Enum):
    APP = "application"
    MANAGER = "manager"


@dataclass(frozen=True)
class Msg:
    txn: Txn
    mem: Mem


@dataclass(frozen=True)
class ExecPrepare(Msg):
    pass


@dataclass(frozen=True)
class TryAbort(Msg):
    pass


@dataclass(frozen=True)
class Vote(Msg):
    asker: Who
    ok: bool


@dataclass(frozen=True)
class Decision(Msg):
    commit: bool


@dataclass
class Memory:
    word: int = 0
    lock: Txn | None = None
    redo_log: set[Txn] = field(default_factory=set)
    forced_abort: set[Txn] = field(default_factory=set)
    decided: dict[Txn, bool] = field(default_factory=dict)


Message = ExecPrepare | TryAbort | Vote | Decision


class Sinfonia(UnorderedNetwork[Message]):
    mems: Nodes[Mem]
    txns: Nodes[Txn]
    no_forced_abort: bool = flaw("a node forgets that it told the recovery coordinator no")

    memory: dict[Mem, Memory] = each(Memory())
    started: set[tuple[Txn, Who]] = set()
    tally: dict[tuple[Txn, Who], dict[Mem, bool]] = {}

    def _poll(self, txn, who, kind):
        require((txn, who) not in self.started)
        self.started.add((txn, who))
        for mem in self.mems:
            self.send(kind(txn, mem))

    @request
    def execute(self, txn: Txn) -> None:
        self._poll(txn, Who.APP, ExecPrepare)

    @timeout
    def suspect(self, txn: Txn) -> None:
        require(any(node.lock == txn for node in self.memory.values()))
        self._poll(txn, Who.MANAGER, TryAbort)

    @deliver
    def prepare(self, msg: ExecPrepare) -> None:
        self.receive(msg)
        node = self.memory[msg.mem]
        ok = node.lock is None and node.word == 0 and msg.txn not in node.forced_abort
        if ok:
            node.lock = msg.txn
            node.redo_log.add(msg.txn)
        self.send(Vote(msg.txn, msg.mem, asker=Who.APP, ok=ok))

    @deliver
    def try_abort(self, msg: TryAbort) -> None:
        self.receive(msg)
        node = self.memory[msg.mem]
        ok = msg.txn in node.redo_log
        if not ok and not self.no_forced_abort:
            node.forced_abort.add(msg.txn)
        self.send(Vote(msg.txn, msg.mem, asker=Who.MANAGER, ok=ok))

    @deliver
    def count(self, msg: Vote) -> None:
        self.receive(msg)
        votes = self.tally.setdefault((msg.txn, msg.asker), {})
        votes[msg.mem] = msg.ok
        if len(votes) == len(self.mems):
            for mem in self.mems:
                self.send(Decision(msg.txn, mem, all(votes.values())))
            del self.tally[msg.txn, msg.asker]

    @deliver
    def finish(self, msg: Decision) -> None:
        self.receive(msg)
        node = self.memory[msg.mem]
        commit = node.decided.setdefault(msg.txn, msg.commit)
        if node.lock == msg.txn:
            node.lock = None
            if commit:
                node.word += 1

    @invariant
    def atomic(self) -> bool:
        """All memory nodes give a transaction the same outcome."""
        for txn in self.txns:
            if len({n.decided[txn] for n in self.memory.values() if txn in n.decided}) > 1:
                return False
        return True

    @invariant
    def one_swap_wins(self) -> bool:
        return all(n.word <= 1 for n in self.memory.values())

    @witness
    def swapped(self) -> bool:
        return all(n.word == 1 for n in self.memory.values())

"""The adapter for `chubby`. Replays drive a single master, simulations three replicas on Raft."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from quorate.harness import sessions
from quorate.harness.adapter import StepRefused
from quorate.models.locks import chubby as spec
from quorate.models.locks import chubby_messages, service
from quorate.runtime.contract import Clock
from quorate.runtime.storage import StorageLog
from quorate.traces.trace import Setting

from ... import locks, raft
from .. import database, files, messages
from ..client import LockTimer
from ..master import LockDelayTimer

MASTER = "master"
FILES = "files"
LOCK = "lock"
REPLICAS = "replica1", "replica2", "replica3"
REQUESTS = {
    "acquire": locks.Lock(LOCK),
    "write": locks.Put(LOCK, FILES, "data"),
    "release": locks.Unlock(LOCK),
}


def phase(site: sessions.NodeUnderTest) -> spec.Phase:
    """A client's view of the lock."""
    if site.core.status is locks.Status.EXPIRED:
        return spec.Phase.EXPIRED
    if LOCK in site.core.held:
        return spec.Phase.HOLDING
    return spec.Phase.WAITING if LOCK in site.core.wanted else spec.Phase.IDLE


def _token(site: sessions.NodeUnderTest) -> Any:
    """A client's newest token; while it has the lock, the one that its application was given."""
    grants = site.past(locks.Acquired) or (locks.Acquired(LOCK, 0),)
    return grants[-1].token if LOCK in site.core.held else site.core.tokens.get(LOCK, 0)


class ChubbySession(sessions.CoreSession[sessions.UnorderedNetwork]):
    """The clients and the file server of either kind of cell."""

    def options(self) -> locks.LockOptions:
        """The spec's times."""
        times = {name: self.parameters[name] for name in ("lease", "drift", "lock_delay")}
        return locks.LockOptions(**times, flaws=frozenset(self.flaws))

    def recover(self, name: str, log: StorageLog) -> tuple[Any, tuple[Any, ...]]:
        """A core from its log."""
        options = self.options()
        now = self.clocks.shows(name)
        cell = self.vocabulary.others[:-1]
        if name == MASTER:
            master = locks.LockMaster(options, database.CODEC.load(log), now=now)
            return master, tuple(master.take_over())
        if name in REPLICAS:
            records = raft.RaftJournal(log).load()
            replica, effects = locks.LockReplica.recover(
                name, cell, records, options, now=now, snapshot_every=10
            )
            return replica, tuple(effects)
        if name == FILES:
            checks = self.parameters["sequencers"]
            return locks.FileServer(files.CODEC.load(log), sequencers=checks, flaws=self.flaws), ()
        return locks.LockClient(cell, options, now=now), ()

    def persist(self, site: sessions.NodeUnderTest, effects: tuple[Any, ...]) -> tuple[Any, ...]:
        """The file server has records of its own."""
        if site.name == FILES:
            return files.CODEC.persist(effects, site.log)
        return super().persist(site, effects)

    def left(self, name: str, deadline: int | None) -> int:
        """The ticks until a deadline on a site's clock."""
        return max((deadline or 0) - self.clocks.shows(name), 0) if self.sites[name].up else 0

    def shown(self, stored: database.LockDatabase) -> dict[str, Any]:
        """The variables that do not depend on time."""
        lock = stored.lock(LOCK)
        return {
            "sessions": {one.client for one in stored.sessions},
            "holder": lock.holder and lock.holder.client,
            "generation": lock.generation,
            "waiting": [one.client for one in lock.waiting],
            "delayed": lock.delayed,
            "phase": self.each(phase),
            "token": self.each(lambda site: site.core.tokens.get(LOCK, 0)),
            "last": self.sites[FILES].core.token(LOCK),
        }


class MasterSession(ChubbySession):
    """One master, whose log stands for the replicated database."""

    vocabulary = sessions.Vocabulary(
        spec=spec.Chubby,
        others=(MASTER, FILES),
        begin=locks.Connect(0),
        persist=database.CODEC.persist,
        wire={
            **dict.fromkeys((messages.Open, messages.Opened, files.Written)),
            messages.KeepAlive: lambda sender, *_: chubby_messages.KeepAlive(sender),
            messages.Renewed: lambda _, to, one: chubby_messages.Renewed(
                dict(one.held).get(LOCK, 0), to
            ),
            messages.Acquire: lambda sender, *_: chubby_messages.Acquire(sender),
            messages.Release: lambda sender, _, one: service.Release(one.token, sender),
            files.Write: lambda sender, _, one: service.Write(one.token, sender),
        },
        actions={
            **REQUESTS,
            "tick": lambda self, given: self.pass_time({one.name for one in given["slow"]}),
            "keep_alive": lambda self, given: self.keep_alive(given["client"].name),
            "end_grace": lambda self, given: self.run_out(given["client"].name, LockTimer.GRACE),
            "acquire_again": lambda self, given: self.run_out(
                given["client"].name, LockTimer.RETRY
            ),
            "expire": lambda self, given: self.run_out(MASTER, self.session(given["client"].name)),
            "end_delay": lambda self, _: self.run_out(MASTER, LockDelayTimer(LOCK)),
        },
    )

    def __init__(self, parameters: Mapping[str, Setting], flaws: tuple[str, ...]) -> None:
        """Every client opens its session."""
        super().__init__(parameters, flaws)
        for name in self.names:
            self.pass_on(name, MASTER, messages.Open)
            self.pass_on(MASTER, name, messages.Opened)

    def session(self, name: str) -> database.LockSession:
        """The session of a client."""
        return database.LockSession(self.sites[name].core.session, name)

    def keep_alive(self, name: str) -> None:
        """A client calls again, and the network loses the earlier call."""
        if LockTimer.KEEP_ALIVE in self.sites[name].timers:
            call = messages.KeepAlive | messages.Renewed
            self.network.lose_where(
                lambda one: name in (one.sender, one.to) and isinstance(one.message, call)
            )
        self.run_out(name, LockTimer.KEEP_ALIVE)

    def send(self, sender: str, to: str, message: Any) -> None:
        """Without sequencers the network has a deadline for writes."""
        if to == FILES and not self.parameters["sequencers"]:
            self.sites[sender].memory["due"] = self.clocks.now + self.parameters["write_delay"]
        super().send(sender, to, message)

    def pass_time(self, slow: set[str]) -> None:
        """All clocks but the slow ones tick, and overdue writes are lost."""
        self.clocks.tick(*slow)
        for name in (MASTER, *self.names):
            if self.sites[name].up:
                self.feed(name, Clock(self.clocks.shows(name)))
        now = self.clocks.now
        self.network.lose_where(
            lambda one: one.to == FILES and self.sites[one.sender].memory.get("due", now) < now
        )

    def _trusted(self, site: sessions.NodeUnderTest) -> int:
        """The ticks left of a client's lease. Its application relies on it until it is warned."""
        is_safe = site.past(locks.Status)[-1:] == (locks.Status.SAFE,)
        return max(self.left(site.name, site.core.trusted_until), 1) if is_safe else 0

    def state(self) -> Mapping[str, Any]:
        """The spec's variables, except `slips`, which only limits the drift of clocks."""
        master = self.sites[MASTER]
        deadline = master.core.deadlines.get
        written = self.sites[FILES].sent(files.Written, accepted=True)
        return self.shown(master.core.database) | {
            "token": self.each(_token),
            "last": written[-1].token if written else 0,
            "promised": self.each(lambda s: self.left(MASTER, deadline(self.session(s.name)))),
            "trusted": self.each(self._trusted),
            "requested": self.each(lambda s: self.left(s.name, s.core.requested_until)),
            "write_ticks": self.each(lambda s: self.left(FILES, s.memory.get("due"))),
            "delay": self.left(MASTER, deadline(LockDelayTimer(LOCK))),
            "failovers": master.crashes,
        }


class CellSession(ChubbySession):
    """Three replicas on Raft, and clients that connect again when their sessions have expired."""

    acting = ""
    committed: tuple[int, database.LockChange] = 0, database.LockChange()
    """The highest index that any replica has applied, and the database there."""

    vocabulary = sessions.Vocabulary(
        spec=spec.Chubby,
        others=(*REPLICAS, FILES),
        begin=locks.Connect(0),
        journal=raft.RaftJournal,
        clock=Clock,
        timers=sessions.TimerEffects(
            lasts={raft.RaftTimer.HEARTBEAT: 30, LockTimer.KEEP_ALIVE: 80, LockTimer.GRACE: 400}
        ),
        # A crash that is listed here strikes any of the `others`.
        actions={**REQUESTS, "fail": None, "take_over": None},
    )

    def __init__(self, parameters: Mapping[str, Setting], flaws: tuple[str, ...]) -> None:
        """The replicas start their timers."""
        super().__init__(parameters, flaws)
        if not self.parameters["sequencers"]:
            raise StepRefused("a simulation needs sequencers: its writes take any time")
        for name in REPLICAS:
            self.restart(name)

    def options(self) -> locks.LockOptions:
        """Times for the simulator, whose fastest clock may be three times as fast as another."""
        given = super().options()
        return replace(given, lease=600, drift=405, lock_delay=100 * given.lock_delay)

    def observe(self, site: sessions.NodeUnderTest) -> None:
        """Follow the committed state, and replace an expired client."""
        self.acting = site.name
        if site.name in REPLICAS and site.core.raft.last_applied > self.committed[0]:
            self.committed = site.core.raft.last_applied, site.core.database.snapshot()
        if site.name in self.names and site.core.status is locks.Status.EXPIRED:
            nonce = site.core.session
            site.core = self.create(site.name)
            self.feed(site.name, locks.Connect(nonce))

    def state(self) -> Mapping[str, Any]:
        """Trust is shown for the client that has just acted: the others' clocks are outdated."""
        trusted = self.each(
            lambda s: int(s.name == self.acting and s.core.status is locks.Status.SAFE)
        )
        return self.shown(database.LockDatabase(self.committed[1:])) | {"trusted": trusted}

    def unsettled(self) -> str:
        """The cell needs a master."""
        return "" if any(self.sites[name].core.master for name in REPLICAS) else "no master"


adapter = sessions.InProcess(MasterSession, simulated=CellSession, assumed=("tick", "release"))

"""The mode `nodes`: turns each event into a line, and its answer into a reaction.

A `seed` fits in 31 bits. A node gets no requests until it has given a `state`, and one that is down
gets only `start`. Setting a timer again restarts it. Two pieces of `work` can end in either order,
so code that writes in order begins each when the one before it is done.

A node keeps its durable state in one of three ways: in `store`, in its `folder`, or on a disk that
the program keeps in memory. A crash inside an event drops its state, its answers to clients, and
perhaps the last of its sends and stores. Only stores in the list `send` have a known order among
the sends.

A library with its own timers can be a node if the program replaces its sources of time and chance,
such as `setTimeout`, `Date.now` and `Math.random`, by `timers`, `now` and `seed`. The program must
then answer only when the event's work, such as pending promises, has come to rest.
"""

from __future__ import annotations

import os
import random
import shutil
from dataclasses import dataclass, field, replace
from functools import partial
from typing import TYPE_CHECKING, Any

from quorate.language.base.attributes import replaced

from ..nodes.events import (
    TICK,
    ClientAnswer,
    ClusterSetup,
    EventKind,
    NodeEvent,
    Outgoing,
    Reaction,
)
from ..simulation.steps import CrashPoint
from .channel import ProgramDied, encode
from .error_output import quoted, quoted_lines
from .launcher import TEMPORARY, Launcher

if TYPE_CHECKING:
    from .watching.watcher import Watcher

MOST_MESSAGES = 200_000
MOST_BYTES = 128 << 20
"""The limits of one run, whose history stays in memory."""

_SEEDS = 1 << 31
_LONGEST_TIMER = 1e15
_REACTION = {
    "state": dict,
    "send": list,
    "timers": dict,
    "answers": list,
    "store": object,
    "work": list,
    "panic": str,
}
_EFFECT = {"to": str, "message": object, "store": object}
_CLIENT_ANSWER = {"id": int, "value": object, "refused": bool}


@dataclass(slots=True)
class JsonMessage:
    """A message of a program, which people see as JSON."""

    body: Any
    _text: str = field(default="", compare=False, repr=False)

    def text(self) -> str:
        """The message as JSON."""
        self._text = self._text or encode(self.body)
        return self._text

    def __str__(self) -> str:
        return quoted(self.body if isinstance(self.body, str) else self.text())


class ProgramCluster:
    """The nodes of one run, which all live in one process."""

    def __init__(self, launcher: Launcher, setup: ClusterSetup) -> None:
        self.channel = launcher.take_if_possible(watched=setup.options.cuts_power)
        self._launcher = launcher
        self._names = {node: encode(node) for node in setup.nodes}
        self._seeds = {node: random.Random(f"{setup.seed} {node}") for node in setup.nodes}
        self._has_ticks = setup.options.tick is not None
        self._may_lose = "no_loss" not in setup.options.needs
        self._stored: dict[str, object] = {}
        self._known: dict[bytes, Reaction] = {}
        self._messages = 0
        self._last_byte = self.channel.received + MOST_BYTES
        self._is_closed = False
        self._root = self.channel.home / TEMPORARY / "nodes"
        self._reset(setup)
        self._folders = {node: self._empty_folder(index) for index, node in enumerate(setup.nodes)}
        self._watcher = self.channel.watcher
        if self._watcher is not None:
            self._watcher.begin(str(self._root))

    def handle(self, event: NodeEvent) -> Reaction:
        """See `Cluster`."""
        if not event.failing_write or self._watcher is None:
            return self._handle(event)
        counted = Reaction()
        with replaced(self._watcher, "fails", partial(counted.write_fails, event)):
            return replace(self._handle(event), writes=counted.writes)

    def _handle(self, event: NodeEvent) -> Reaction:
        try:
            if event.cut is None:
                reaction = self._whole(event, self.channel.exchange(self._line(event)))
            else:
                reaction = self._cut_short(event, event.cut)
        except ProgramDied as death:
            if not self._launcher.has_worked:
                raise
            self._launcher.has_died = True
            return Reaction(panic=death.panic, ends_cluster=True)
        self._launcher.has_worked = True
        self._messages += len(reaction.sent)
        if self._messages > MOST_MESSAGES:
            raise self.channel.fault(f"has sent more than {MOST_MESSAGES:,} messages in one run")
        if self.channel.received > self._last_byte:
            raise self.channel.fault(f"has written more than {MOST_BYTES >> 20} MiB in one run")
        return reaction

    def close(self) -> None:
        """See `Cluster`. Raises UsageError if the answers of this run were out of step."""
        if not self._is_closed:
            self._is_closed = True
            if self._watcher is not None:
                self._launcher.file_doubts |= dict.fromkeys(self._watcher.doubts())
            self._launcher.give_back(self.channel)

    def _reset(self, setup: ClusterSetup) -> None:
        question = {
            "type": "reset",
            "nodes": setup.nodes,
            "parameters": dict(setup.parameters),
            "flaws": setup.flaws,
            "seed": setup.seed % _SEEDS,
        }
        if panic := self.channel.ask(encode(question), _REACTION).get("panic"):
            raise self.channel.fault(f"cannot begin a run: {quoted(panic)}")

    def _empty_folder(self, index: int) -> str:
        folder = os.path.join(self._root, str(index + 1))
        is_used = os.path.isdir(folder) and bool(os.listdir(folder))
        self._launcher.has_files |= is_used
        if is_used or not os.path.isdir(folder):
            shutil.rmtree(folder, ignore_errors=True)
            os.makedirs(folder, exist_ok=True)
        return folder

    def _line(self, event: NodeEvent) -> str:
        """Encode an event. The frequent ones are put together as text, which is much faster."""
        kind = event.kind
        place = f'"node":{self._names[event.node]},"now":{round(event.now)}'
        if kind is EventKind.DELIVER:
            sender = self._names[event.peer]
            message = event.message.text()
            return f'{{"type":"deliver",{place},"from":{sender},"message":{message}}}'
        if kind is EventKind.TIMEOUT and event.timer == TICK and self._has_ticks:
            return f'{{"type":"tick",{place}}}'
        common = {"type": kind.value, "node": event.node, "now": round(event.now)}
        return encode(common | self._details(event))

    def _details(self, event: NodeEvent) -> dict[str, Any]:
        match event.kind:
            case EventKind.START:
                return {
                    "seed": self._seeds[event.node].randrange(1, _SEEDS - 1),
                    "stored": self._stored.get(event.node),
                    "folder": self._folders[event.node],
                }
            case EventKind.TIMEOUT:
                return {"timer": event.timer}
            case EventKind.REQUEST if event.request is not None:
                return event.request._asdict()
            case EventKind.DISCONNECT:
                return {"peer": event.peer}
            case EventKind.DONE:
                return {"work": event.work}
        return {}

    def _whole(self, event: NodeEvent, answer: bytes) -> Reaction:
        """The reaction to an event without a crash. Ticks and heartbeats repeat many answers."""
        reaction = self._known.get(answer)
        if reaction is None:
            reaction = self._reaction(event)
            if reaction.points == len(reaction.sent):  # A store has to be carried out each time.
                self._known[answer] = reaction
        return reaction

    def _cut_short(self, event: NodeEvent, cut: CrashPoint) -> Reaction:
        """The reaction to an event that ends in a crash, of which the program is then told.

        Its file calls count as points before its sends, since their true order is not known.
        """
        watcher = self._watcher
        if watcher is not None and event.kind is EventKind.CRASH:
            watcher.cut()
        elif watcher is not None:
            watcher.watch(cut.effects + 1 if self._may_lose else 0, holds=False)
        self.channel.exchange(self._line(event))
        if watcher is not None:
            watcher.cut()
            event = event._replace(cut=CrashPoint(max(0, cut.effects - len(watcher.points))))
        reaction = self._reaction(event)
        reaction.state = None
        reaction.answers.clear()
        if event.kind is not EventKind.CRASH and not reaction.panic:
            crash = NodeEvent(EventKind.CRASH, event.node, event.now)
            self.channel.exchange(self._line(crash))
            reaction.panic = self._reaction(crash).panic
        if watcher is not None:
            _lose_power(watcher, os.path.basename(self._folders[event.node]), cut.kept)
        return reaction

    def _reaction(self, event: NodeEvent) -> Reaction:
        answer = self.channel.parsed(_REACTION)
        if panic := answer.get("panic"):
            return Reaction(panic=quoted_lines(panic) or "panic")
        if event.kind is EventKind.CRASH:
            return Reaction()
        reaction = Reaction(answer.get("state"))
        if (stored := answer.get("store")) is not None:
            reaction.points = 1
            if event.cut is None or event.cut.effects > 0:
                self._stored[event.node] = stored
        if effects := answer.get("send"):
            self._take_effects(event, effects, reaction)
        if timers := answer.get("timers"):
            reaction.timers = self._timers(timers)
        if answers := answer.get("answers"):
            reaction.answers = [self._client_answer(entry) for entry in answers]
        if work := answer.get("work"):
            reaction.work = self._work(work)
        return reaction

    def _take_effects(self, event: NodeEvent, effects: list[Any], reaction: Reaction) -> None:
        """Carry out the sends and stores in their order, up to the crash if there is one."""
        count = len(effects)
        if event.cut is not None and (reaction.points or self._can_hold_back(effects)):
            effects = effects[: max(0, event.cut.effects - reaction.points)]
        reaction.points += count
        for effect in effects:
            try:
                if len(effect) == 2 and effect["to"] in self._names:
                    reaction.sent.append(Outgoing(effect["to"], JsonMessage(effect["message"])))
                    continue
            except (TypeError, KeyError):
                pass
            self._take_rare_effect(event.node, effect, reaction)

    def _can_hold_back(self, effects: list[Any]) -> bool:
        """True if a crash may fall before one of these sends.

        A disk of the program's own has all writes of the event, and one of them may say that a
        message was sent. Holding that message back is only fair if the network could lose it.
        """
        stores = any(type(effect) is dict and effect.get("store") is not None for effect in effects)
        return self._may_lose or stores or bool(self._stored)

    def _take_rare_effect(self, node: str, effect: Any, reaction: Reaction) -> None:
        place = 'an entry of "send"'
        self.channel.check(effect, _EFFECT, place)
        receiver = effect.get("to")
        if effect.get("store") is not None:
            if receiver:
                raise self.channel.wrong_type(place, effect, "either a message or a store")
            self._stored[node] = effect["store"]
        elif receiver in self._names:
            reaction.sent.append(Outgoing(receiver, JsonMessage(effect.get("message"))))
        else:
            wanted = f"one of {', '.join(self._names.values())}"
            raise self.channel.wrong_type(f'"to" of {place}', receiver, wanted)

    def _timers(self, timers: dict[str, Any]) -> dict[str, float | None]:
        for name, delay in timers.items():
            if not name.isprintable():
                raise self.channel.wrong_type("the name of a timer", name, "printable")
            if delay is None or (type(delay) in (int, float) and 0 <= delay < _LONGEST_TIMER):
                continue
            wanted = "a number of milliseconds from 0, or null"
            raise self.channel.wrong_type(f'the timer "{quoted(name)}"', delay, wanted)
        return timers

    def _work(self, numbers: list[Any]) -> tuple[int, ...]:
        for number in numbers:
            if type(number) is not int:
                raise self.channel.wrong_type('an entry of "work"', number, "a whole number")
        return tuple(numbers)

    def _client_answer(self, entry: Any) -> ClientAnswer:
        place = 'an entry of "answers"'
        self.channel.check(entry, _CLIENT_ANSWER, place)
        if entry.get("id") is None:
            raise self.channel.wrong_type(f'"id" of {place}', None, "the id of a request")
        return ClientAnswer(entry["id"], entry.get("value"), bool(entry.get("refused")))


def _lose_power(watcher: Watcher, folder: str, kept: int) -> None:
    """Keep only the first unsynced changes in a node's folder. The last of those is torn."""
    files = watcher.files
    hosts = [host for host in files.hosts() if str(host) == folder]
    exposed = files.exposed(hosts)
    losses = dict.fromkeys((change.key for change in exposed[kept:]), 0)
    for change in exposed[:kept][kept - 1 :]:
        if half := len(getattr(change, "data", b"")) // 2:
            losses[change.key] = half
    if hosts:
        files.lose(hosts, losses)
    watcher.restore_power()

"""Live migration of one hash slot, from the Redis Cluster specification.

The importing node serves a command only after ASKING. Otherwise a client
with a wrong slot map could create a key that still lives on the source.
"""

from dataclasses import dataclass, replace
from typing import Literal, Union

from quorate.language import (Node, Nodes, action, choose, deliver, each, flaw, invariant,
                              parameter, request, require, within, witness)
from quorate.models.environment import UnorderedNetwork

SOURCE, TARGET = "A", "B"
OTHER = {SOURCE: TARGET, TARGET: SOURCE}
RUNBOOK = [
    (TARGET, "importing"),
    (SOURCE, "migrating"),
    (TARGET, "owner"),
    (SOURCE, "stranger"),
]


class Client(Node): ...


class Key(Node): ...


@dataclass(frozen=True)
class Incr:
    client: Client
    key: Key
    shard: str
    asking: bool = False


@dataclass(frozen=True)
class Redirect:
    kind: Literal["MOVED", "ASK"]
    command: Incr


@dataclass(frozen=True)
class Reply:
    client: Client
    key: Key
    value: int


class RedisSlots(UnorderedNetwork[Union[Incr, Redirect, Reply]]):
    clients: Nodes[Client]
    keys: Nodes[Key]
    max_commands: int = parameter(3)
    no_asking: bool = flaw("the importing node serves commands that come without ASKING")

    mode: dict[str, str] = {SOURCE: "owner", TARGET: "stranger"}
    db: dict[str, dict[Key, int]] = {SOURCE: {}, TARGET: {}}
    stage: int = 0
    slot_map: dict[Client, str] = {}
    busy: set[Client] = set()
    issued: int = 0
    answers: dict[Key, list[int]] = each([])

    @action
    def setslot(self) -> None:
        require(self.stage < len(RUNBOOK))
        shard, mode = RUNBOOK[self.stage]
        require(mode != "owner" or not self.db[SOURCE])
        self.mode[shard] = mode
        self.stage += 1

    @action
    def migrate(self, key: Key) -> None:
        require(self.mode[SOURCE] == "migrating" and key in self.db[SOURCE])
        self.db[TARGET][key] = self.db[SOURCE].pop(key)

    @request
    def incr(self, client: Client, key: Key) -> None:
        require(client not in self.busy)
        within(self.issued < self.max_commands, "more commands")
        self.issued += 1
        self.busy.add(client)
        shard = self.slot_map.get(client) or choose([SOURCE, TARGET])
        self.send(Incr(client, key, shard))

    @deliver
    def serve(self, cmd: Incr) -> None:
        self.receive(cmd)
        db = self.db[cmd.shard]
        match self.mode[cmd.shard]:
            case "stranger":
                answer = Redirect("MOVED", cmd)
            case "importing" if not (cmd.asking or self.no_asking):
                answer = Redirect("MOVED", cmd)
            case "migrating" if cmd.key not in db:
                answer = Redirect("ASK", cmd)
            case _:
                db[cmd.key] = db.get(cmd.key, 0) + 1
                answer = Reply(cmd.client, cmd.key, db[cmd.key])
        self.send(answer)

    @deliver
    def follow(self, redirect: Redirect) -> None:
        self.receive(redirect)
        cmd = redirect.command
        if redirect.kind == "MOVED":
            self.slot_map[cmd.client] = OTHER[cmd.shard]
        self.send(replace(cmd, shard=OTHER[cmd.shard], asking=redirect.kind == "ASK"))

    @deliver
    def done(self, reply: Reply) -> None:
        self.receive(reply)
        self.busy.remove(reply.client)
        self.answers[reply.key].append(reply.value)
        self.answers[reply.key].sort()

    @invariant
    def one_home(self) -> bool:
        """No key lives on both shards."""
        return not (self.db[SOURCE].keys() & self.db[TARGET].keys())

    @invariant
    def unique_answers(self) -> bool:
        return all(len(set(seen)) == len(seen) for seen in self.answers.values())

    @witness
    def all_moved(self) -> bool:
        return self.stage == len(RUNBOOK) and sum(self.db[TARGET].values()) == self.max_commands

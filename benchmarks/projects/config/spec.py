from typing import Annotated

from quorate.language import (
    Map, Node, Nodes, Seq, Set, at_most, between, crash, deliver, durable, each, empty, invariant,
    parameter, record, request, require, restart, start, step_property, within, witness,
)
from quorate.models.environment import CrashRestart, UnorderedNetwork

Key = Annotated[int, between(0, "keys - 1")]
Value = Annotated[int, between(0, "values - 1")]
Version = Annotated[int, between(0, "max_version")]


@record
class Entry:
    version: Version
    value: Value


@record
class Subscribe:
    sender: Node


@record
class Update:
    to: Node
    key: Key
    version: Version
    value: Value


class Config(UnorderedNetwork[Subscribe | Update], CrashRestart):
    """A store with compare-and-set pushes each change to its watchers."""

    watchers: Nodes
    keys: int = parameter(1, at_least=1)
    values: int = parameter(2, at_least=1)
    max_version: int = parameter(2, at_least=1)
    store_up: bool = True
    history: Map[Key, Annotated[Seq[Value], at_most("max_version")]] = each(empty())
    current: Map[Key, Entry] = each(Entry(0, 0))
    subscribed: Set[Node] = empty()
    cache: Map[Node, Map[Key, Entry]] = durable(each(each(Entry(0, 0))))

    @start
    def all_subscribe(self) -> None:
        for watcher in self.watchers:
            self.send(Subscribe(watcher))

    def push_all(self, watcher: Node) -> None:
        for key in range(self.keys):
            entry = self.current[key]
            if entry.version > 0:
                self.send(Update(watcher, key, entry.version, entry.value))

    @request
    def compare_and_set(self, key: Key, expected: Version, value: Value) -> int:
        """Returns the new version, or 0 for a conflict."""
        require(self.store_up)
        within(expected != self.current[key].version or expected < self.max_version, "more versions")
        if expected != self.current[key].version:
            return 0
        self.current[key] = Entry(expected + 1, value)
        self.history[key].append(value)
        for watcher in self.subscribed:
            self.send(Update(watcher, key, expected + 1, value))
        return expected + 1

    @deliver
    def subscribe(self, message: Subscribe) -> None:
        self.receive(message)
        require(self.store_up)
        self.subscribed.add(message.sender)
        self.push_all(message.sender)

    @deliver
    def update(self, message: Update) -> None:
        self.receive(message)
        require(self.up[message.to])
        if message.version > self.cache[message.to][message.key].version:
            self.cache[message.to][message.key] = Entry(message.version, message.value)

    def recover(self, node: Node) -> None:
        self.send(Subscribe(node))

    @crash
    def crash_store(self) -> None:
        require(self.store_up)
        within(self.crashes < self.max_crashes, "more crashes")
        self.crashes += 1
        self.store_up = False

    @restart
    def restart_store(self) -> None:
        require(not self.store_up)
        self.store_up = True
        for watcher in self.subscribed:
            self.push_all(watcher)

    def was_written(self, key: int, entry: Entry) -> bool:
        return entry.version == 0 or (
            entry.version <= len(self.history[key]) and self.history[key][entry.version - 1] == entry.value
        )

    @invariant
    def current_is_latest(self) -> bool:
        """The store serves the last value that was written."""
        return all(
            self.current[key].version == len(self.history[key]) and self.was_written(key, self.current[key])
            for key in range(self.keys)
        )

    @invariant
    def caches_are_genuine(self) -> bool:
        """A watcher holds only what the store has written under that version."""
        return all(self.was_written(key, self.cache[w][key]) for w in self.watchers for key in range(self.keys))

    @invariant
    def no_change_is_missed(self) -> bool:
        """A subscriber has the latest entry, or it is on its way."""
        return not self.store_up or all(
            self.cache[w][key] == self.current[key]
            or Update(w, key, self.current[key].version, self.current[key].value) in self.network
            for w in self.subscribed
            for key in range(self.keys)
        )

    @step_property
    def caches_never_go_back(self, after: "Config") -> bool:
        """A watcher's version of a key only grows."""
        return all(
            after.cache[w][key].version >= self.cache[w][key].version
            for w in self.watchers
            for key in range(self.keys)
        )

    @witness
    def all_have_the_last(self) -> bool:
        """Every watcher has the last version of the first key."""
        return all(self.cache[w][0].version == self.max_version for w in self.watchers)

"""Every built-in core starts, recovers, takes time, encodes and answers in the same way."""

import json
import pickle
import pkgutil
import re
from contextlib import suppress
from copy import deepcopy
from dataclasses import fields, is_dataclass, replace
from enum import Enum
from functools import cache
from importlib import import_module
from pathlib import Path
from random import Random
from types import NoneType
from typing import get_args, get_origin, get_type_hints

import pytest

from quorate import implementations
from quorate.implementations import zab
from quorate.runtime import contract as c
from quorate.runtime import storage
from quorate.runtime.contract.schema import alternatives
from quorate.tests.depth import by_depth
from quorate.tests.runtime.contract.driver import ANY, SYSTEMS, Driver

SITES = {
    f"{kind.__module__.split('.', 2)[2]}.{kind.__name__}": (system, name)
    for system in SYSTEMS
    for name, (kind, _, _) in SYSTEMS[system].sites.items()
}
STORED = json.loads((Path(__file__).parent / "logs-1.json").read_text())
every_core = pytest.mark.parametrize("site", SITES)
ROUNDS = by_depth(3, 100)
LEAVES = {
    str: ["", "a", "b", "t", 'é\n"', "\ud800"],
    int: [0, 1, 2, -1, 2**70],
    bool: [False, True],
    bytes: [b"", b"\0\xff"],
    NoneType: [None],
}
JUNK = [42, 1.5, "x", b"x", True, None, (object(),), {"a": 1}, 10**5000]


def make_calls(driver, calls):
    for name, request, result in calls:
        found = driver.call(name, request)
        assert result is ANY or found == result
    driver.run(600)


@cache
def after_calls(system):
    driver = Driver(SYSTEMS[system])
    make_calls(driver, SYSTEMS[system].calls)
    return driver


def running(site):
    system, name = SITES[site]
    return deepcopy(after_calls(system).cores[name])


def value_of(kind, random):
    """A random value of a type. It shares no code with the contract's reading of annotations."""
    origin = get_origin(kind)
    arguments = get_args(kind)
    if kind in LEAVES:
        return random.choice(LEAVES[kind])
    if origin is frozenset or ... in arguments:
        return origin(value_of(arguments[0], random) for _ in range(random.randrange(3)))
    if origin is tuple:
        return tuple(value_of(one, random) for one in arguments)
    if arguments:
        return value_of(random.choice(arguments), random)
    if issubclass(kind, Enum):
        return random.choice(list(kind))
    hints = get_type_hints(kind)
    return kind(**{one.name: value_of(hints[one.name], random) for one in fields(kind)})


def spoilt(value):
    """Copies of a dataclass with a value of a wrong type in one field, at any depth."""
    hints = get_type_hints(type(value))
    for name in (one.name for one in fields(value)):
        allowed = get_args(hints[name]) or [hints[name]]
        inner = getattr(value, name)
        wrong = [one for one in JUNK if type(one) not in allowed or one == JUNK[-1]]
        for other in [*wrong, *(spoilt(inner) if is_dataclass(inner) else ())]:
            yield replace(value, **{name: other})


def examples(kinds, rounds=ROUNDS):
    random = Random(1)
    return [value_of(one, random) for one in alternatives(kinds) if kinds for _ in range(rounds)]


def test_the_systems_have_every_core():
    """Each class with a `handle` in a package that builds on the contract."""
    found = set()
    for path in Path(implementations.__file__).parent.glob("*/flaws.py"):
        package = f"{implementations.__name__}.{path.parent.name}"
        for module in pkgutil.iter_modules([str(path.parent)]):
            if "runtime" in package or re.match("servi?(ng|ed)|stress|adapter|nodes", module.name):
                continue
            for kind in vars(import_module(f"{package}.{module.name}")).values():
                mine = isinstance(kind, type) and kind.__module__ == f"{package}.{module.name}"
                if mine and hasattr(kind, "handle") and not issubclass(kind, c.FlawedVariant):
                    found.add(f"{path.parent.name}.{module.name}.{kind.__name__}")
    bases = {"raft.rules.RaftRules", "paxos.role.PaxosRole", "paxos_commit.core.CommitRole"}
    assert found - bases == set(SITES)


@pytest.mark.slow
@pytest.mark.parametrize("name", SYSTEMS)
def test_one_driver_runs_and_recovers_each_system(name):
    system = SYSTEMS[name]
    driver = Driver(system)
    make_calls(driver, system.calls)
    for site in sorted(system.sites.keys() - system.forgetful):
        driver.start(site)
    make_calls(driver, system.after)
    for site, report in system.reports.items():
        assert report.items() <= driver.call(site, c.Inspect()).items()


@pytest.mark.parametrize("name", STORED)
def test_logs_of_an_earlier_release_open(name):
    """The logs hold the system's `calls`."""
    system = SYSTEMS[name]
    logs = {}
    for site, entries in STORED[name].items():
        logs[site] = storage.MemoryLog()
        for key, entry in entries:
            logs[site].append(key, entry.encode(), forced=True)
    driver = Driver(system, logs)
    driver.run(600)
    if not system.forgetful:
        make_calls(driver, system.after)
        for site, report in system.reports.items():
            assert report.items() <= driver.cores[site].report().items()


@every_core
def test_start_comes_first_and_once(site):
    system, name = SITES[site]
    core = Driver(SYSTEMS[system]).open(name)
    for early in (c.Clock(1), c.Call(1, c.Inspect())):
        with pytest.raises(c.LocalError, match="Start comes first"):
            core.handle(early)
    core.handle(c.Start())
    with pytest.raises(c.LocalError, match="Start comes once"):
        core.handle(c.Start())
    assert json.loads(json.dumps(core.report())) == core.report()


@pytest.mark.slow
@every_core
def test_time_does_not_go_back(site):
    core = running(site)
    core.handle(c.Clock(10**6))
    for wrong in (10**6 - 1, "now", None):
        with pytest.raises(c.LocalError):
            core.handle(c.Clock(wrong))


@pytest.mark.slow
@every_core
def test_an_unknown_option_is_refused(site):
    system, name = SITES[site]
    kind, nodes, options = SYSTEMS[system].sites[name]
    with pytest.raises(c.LocalError, match="no option 'typo'"):
        kind.open(c.NodeSetup(name, nodes, {**options, "typo": 1}))


@pytest.mark.slow
@every_core
def test_every_message_makes_the_round_trip(site):
    interface = running(site).interface
    for message in examples(interface.messages):
        assert interface.codec.decode(interface.codec.encode(message)) == message
    for message in examples(interface.messages, 1):
        for wrong in spoilt(message):
            with pytest.raises(c.LocalError):
                interface.codec.encode(wrong)


@pytest.mark.slow
@every_core
def test_damaged_bytes_are_a_message_or_a_remote_error(site):
    interface = running(site).interface
    random = Random(1)
    for data in map(interface.codec.encode, examples(interface.messages)):
        at = random.randrange(len(data))
        patch = random.choice([b"", b"[", b"{}", b"1.5", b"null", b'"', b"\xff", b"true", b",0"])
        with suppress(c.RemoteError):
            interface.codec.encode(interface.codec.decode(data[:at] + patch + data[at + 1 :]))


@pytest.mark.slow
@every_core
def test_an_ill_typed_request_is_refused_and_changes_nothing(site):
    core = running(site)
    before = pickle.dumps(core)
    for request in [
        *JUNK,
        *(x for one in examples(core.interface.requests, 1) for x in spoilt(one)),
    ]:
        with pytest.raises(c.LocalError):
            core.handle(request)
        (refusal,) = core.handle(c.Call(7, request))
        assert (refusal.id, refusal.reason) == (7, c.RefusalReason.INVALID)
    with pytest.raises(c.LocalError):
        core.handle(c.TimedOut(object()))
    assert pickle.dumps(core) == before


@pytest.mark.slow
@every_core
def test_a_wrong_message_is_a_remote_error_and_changes_nothing(site):
    core = running(site)
    before = pickle.dumps(core)
    for message in [
        *JUNK,
        *(x for one in examples(core.interface.messages, 1) for x in spoilt(one)),
    ]:
        with pytest.raises(c.RemoteError):
            core.handle(c.Received("b", message))
    assert pickle.dumps(core) == before


@every_core
def test_no_well_typed_event_ruins_a_core_or_its_log(site):
    """A core takes it or refuses it unchanged, and can then recover from what it has written."""
    system, name = SITES[site]
    driver = after_calls(system)
    random = Random(1)
    kind, nodes, options = SYSTEMS[system].sites[name]
    senders = [*SYSTEMS[system].sites, "stranger"]
    events = [c.Received(random.choice(senders), one) for one in examples(kind.interface.messages)]
    # Zab's replica gets its connections from the driver, which must use no other.
    refusal = c.ProtocolError if kind is zab.ZabReplica else c.RemoteError
    saved = pickle.dumps(driver.cores[name])
    for event in [*events, *(c.Call(-1, one) for one in examples(kind.interface.requests))]:
        core = pickle.loads(saved)
        log = driver.logs[name].copy()
        before = pickle.dumps(core)
        try:
            effects = core.handle(event)
        except refusal:
            assert pickle.dumps(core) == before, event
            continue
        for effect in kind.interface.journal(log).write(effects):
            if isinstance(effect, c.Send):
                kind.interface.codec.encode(effect.message)
        kind.open(c.NodeSetup(name, nodes, options), kind.interface.journal(log).load())

"""Wrong targets and options get one message, and other hosts than loopback are refused."""

from __future__ import annotations

import sys
from pathlib import Path

import pytest

from quorate.api.catalog.targets import built_in_targets, find_target
from quorate.checkers.code.stress import NodeClusterView
from quorate.checkers.code.stress.loopback import (
    NonLoopbackAddress,
    confined,
    require_loopback_text,
)
from quorate.checkers.code.stress.templates import PerNodeTextTemplate

# The command opens no socket, so nothing would be sent even if a guard failed.
TARGET = """
[nodes]
command = ["sh", "-c", "echo no luck; touch {here}/started; exit 7", "ARGUMENT"]
ports = ["http"]

[client]
read = { path = "/" }
write = { path = "/" }
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("old", "new", "message"),
    [
        ("ARGUMENT", "--peer=192.0.2.1:80", "'192.0.2.1' is not loopback"),
        ("ARGUMENT", "--peer=192.0.2.{index}", "'192.0.2.1' is not loopback"),
        ('path = "/"', 'path = "http://node.invalid/"', "'node.invalid' is not loopback"),
        ('path = "/"', 'path = "key"', "`path` begins with /"),
        ('path = "/"', 'path = "/{kye}"', "unknown placeholder {kye}"),
        ("ARGUMENT", "{port.raft}", "unknown placeholder {port.raft}"),
        ("[nodes]", "[nodes", "line 2"),
        ("[nodes]", "rat = 1\n[nodes]", "unknown key 'rat'"),
        ("[nodes]", "rate = nan\n[nodes]", "allowed is more than 0"),
        ("[nodes]", "faults = ['torn']\n[nodes]", "without a file to tear"),
        ("[nodes]", "faults = { crash = -1 }\n[nodes]", "allowed is 0 to 1000"),
        ("[nodes]", "workload = 'bank'\n[nodes]", "unknown workload 'bank'"),
        ("[nodes]", "extends = 'none.toml'\n[nodes]", "none.toml: No such file"),
        ("[nodes]", "[nodes]\ntorn = '../x'", "not a path inside"),
        ("[nodes]", "[nodes]\ncount = 1000", "up to 32"),
        ('["http"]', "[80]", "ports: must be a list of strings"),
        ("write =", "put =", "the client has no write"),
    ],
)
def test_a_wrong_target_starts_nothing(quorate, old, new, message):
    Path("t.toml").write_text(TARGET.replace(old, new, 1))
    ran = quorate("stress", "t.toml")
    assert (ran.status, message in ran.err) == (2, True), ran.err
    assert not Path("started").exists()


@pytest.mark.parametrize(
    ("words", "message"),
    [
        ("", "give either a target"),
        ("rafts", "did you mean 'raft'"),
        ("t.toml --faults lost", "no fault 'lost'"),
        ("t.toml --faults steered", "no fault 'steered' without `guides`"),
        ("t.toml --faults crash=x", "write it like"),
        ("t.toml --set speed=1", "unknown setting 'speed'"),
        ("t.toml --set nodes=0", "allowed is more than 0"),
        ("t.toml --flaw x", "takes no --flaw"),
        ("t.toml --only 1;2", "write numbers"),
        ("t.toml --faults none --only 1", "the seed has no fault 1"),
        ("--maelstrom ./none", "not a program"),
        ("t.toml", "ended at its start, with status 7\n    no luck"),
    ],
)
def test_a_wrong_call(quorate, words, message):
    Path("t.toml").write_text(TARGET)
    ran = quorate("stress", *words.split())
    assert (ran.status, message in ran.err) == (2, True), ran.err


@pytest.mark.slow
@pytest.mark.parametrize("name", built_in_targets())
def test_the_built_in_targets_can_be_read(name):
    target = find_target(name, None, None)
    assert {*target.workload.needs} <= target.operations


def test_addresses_in_texts():
    for text in ("0.0.0.0:1", "[::]:1", "[2001:db8::1]", "a.invalid:{port.x}", "tcp://u@invalid"):
        with pytest.raises(NonLoopbackAddress):
            require_loopback_text(text, "")
    for text in ("127.0.0.2:1", "[::1]:1", "http://localhost/", "http://{host}", "a-1.2.3.4.jar"):
        require_loopback_text(text, "")


@pytest.mark.parametrize(
    "event",
    [
        ("socket.connect", None, ("192.0.2.1", 80)),
        ("socket.sendto", None, ("2001:db8::1", 53, 0, 0)),
        ("socket.getaddrinfo", "node.invalid", 80, 0, 0, 0),
    ],
)
def test_the_sockets_of_a_client(event):
    """These are the events that Python raises before it uses a socket; none is used here."""
    with confined():
        sys.audit("socket.connect", None, ("127.0.0.1", 80))
        with pytest.raises(NonLoopbackAddress):
            sys.audit(*event)
    sys.audit(*event)


def test_a_node_reaches_the_others_through_proxies():
    places = []
    lists = {
        "peers": PerNodeTextTemplate("{node}={port.p}"),
        "all": PerNodeTextTemplate("{index}", "all", ","),
    }
    for group, index in (("n", 1), ("n", 2), ("n", 3), ("db", 2)):
        name = f"{group}{index}"
        values = {**lists, "flaw": []}
        where = name, group, index, Path(), {"p": index}, name, places
        places.append(NodeClusterView(*where, lambda a, b, _: f"{a}>{b}", values))
    words = ["{port.p}", "-p{peers}", "{all}", "-f{flaw}", "{db.p} {n1.p} {public.p}", '${x} {"a"}']
    assert places[1].arguments(words) == [
        *("2", "-pn1=n2>n1", "-pn3=n2>n3", "1,2,3", "n2>db2 n2>n1 None>n2", '${x} {"a"}')
    ]

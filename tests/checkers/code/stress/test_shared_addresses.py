"""One address of a node for all others: its placeholder, and Redis Sentinel on top of it."""

from __future__ import annotations

import re
import shutil
from pathlib import Path

import pytest

from quorate.checkers.code.stress import NodeClusterView
from quorate.support.errors import UsageError
from quorate.tests.checkers.code.stress.runs import isolate, strike, troubles
from quorate.tests.depth import when_deep


@pytest.fixture
def views():
    found = []
    for group, index in (("n", 1), ("n", 2), ("db", 1)):
        name = f"{group}{index}"
        where = name, group, index, Path(), {"http": 1, "peer-2": 2}, name, found
        found.append(NodeClusterView(*where, lambda *route: route, {}))
    return found


def test_all_nodes_get_the_address_that_a_node_announces(views):
    assert {view.fill("{n1.public.http}") for view in views} == {views[0].fill("{public.http}")}
    assert views[0].fill("{db.public.peer-2}") == "(None, 'db1', 2)"


MISSPELT = """n1.pubic.http n1.public.htp n9.public.http m1.public.http N1.public.http n1.public n1.
n1.http.public public.n1.http n1.port.http n1..http n1:http n1-http db.pubic.htp n1.public.http.x
db.shared.http public.n1.htp"""


@pytest.mark.parametrize("name", [*MISSPELT.split(), " n1.http "])
def test_a_misspelt_placeholder_is_refused(views, name):
    with pytest.raises(UsageError, match=re.escape(f"unknown placeholder {{{name}}}")):
        views[1].arguments([f"--peer={{{name}}}"])


def test_other_braces_stay_text(views):
    text = '{} {"n1": 1} {n1: http} {n1,n2} ${n1.a.b} {a.b.c} {db.pool.size} {{ node }} {n:02d} {3}'
    assert views[0].arguments([text]) == [text]


@pytest.mark.parametrize(
    "text", ["{db.http.timeout}", "{self.db.http}", "{http.vars.db}", "{site.http.public.url}"]
)
def test_a_name_of_another_program_may_have_a_kind_of_node_and_a_port_in_it(views, text):
    assert views[0].fill(text) == text


@pytest.mark.slow
@pytest.mark.skipif(not shutil.which("redis-server"), reason="Redis is not installed")
@pytest.mark.usefixtures("guide")
@pytest.mark.parametrize(
    ("is_shared", "is_cut"), [(True, False), *when_deep((True, True), (False, True))]
)
def test_sentinels_fail_over_only_with_a_shared_address(is_shared, is_cut):
    target = Path("sentinel.toml")
    if not is_shared:
        target.write_text(target.read_text().replace("primary1.public.", "primary1."))
    if not is_cut:
        assert not troubles(strike(str(target), [], 1))
        return
    nodes = "sentinel1", "sentinel2", "sentinel3", "primary1", "replica1"
    # A Sentinel asks the primary for its replicas every ten seconds.
    found = strike(str(target), [isolate("primary1", 12, 12, nodes)], 28, "rate=10")
    logs = "".join(log.read_text() for log in found.folder.glob("sentinel*.log"))
    assert "+sdown master" in logs
    assert ("+switch-master" in logs) == is_shared
    assert troubles(found) == (["violated"] if is_shared else [])

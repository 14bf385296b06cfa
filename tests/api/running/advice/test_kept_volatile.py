"""A `volatile` variable that no crash resets is named beside a pass."""

from __future__ import annotations

import sys
from pathlib import Path

import pytest

from quorate import api
from quorate.tests.depth import quick_cases

SPEC = """
from quorate.language import *
from quorate.models.environment import CrashRestart

class Server(Node): ...
class Client(Node): ...

def wipe(spec, node):
    spec.stored.discard(node)

class Store(CrashRestart[Server]):
    servers: Nodes[Server] = parameter(1)
    clients: Nodes[Client] = parameter(1)
    stored: set[Server] = volatile(set())

    @action
    def write(self, n: Server):
        require(self.up[n])
        self.stored.add(n)

    @invariant
    def few(self):
        return len(self.stored) <= 1
"""
NAMED = "no crash was seen to reset the volatile `stored`"
AS_DICT = SPEC.replace("set[Server] = volatile(set())", "dict[Server, int] = volatile({})").replace(
    "stored.add(n)", "stored[n] = 1"
)
AS_NUMBER = (
    SPEC.replace("set[Server] = volatile(set())", "int = volatile(0)")
    .replace("stored.add(n)", "stored = 1")
    .replace("len(self.stored) <= 1", "self.stored <= 9")
)
AS_LIST = (
    SPEC.replace("set[Server] = volatile(set())", "list[Server] = volatile([])")
    .replace("stored.add(n)", "stored = [n]")
    .replace("<= 1", "<= 9")
)
NESTED = AS_DICT.replace("[Server, int]", "[bool, int]").replace("stored[n]", "stored[True]")
OWN_CRASH = """
    @crash
    def fail(self, n: Server):
        self.up[n] = False
    up: dict[Server, bool] = each(True)
"""
KEPT = {
    "a set": SPEC,
    "not compiled": SPEC.replace("self.up[n]", "self.up[n] and eval('1')"),
    "no guard": SPEC.replace("require(self.up[n])", ""),
    "no annotation": SPEC.replace("stored: set[Server]", "stored"),
    "pairs as keys": AS_DICT.replace("[Server, int]", "[tuple[Server, bool], int]").replace(
        "stored[n]", "stored[n, True]"
    ),
    "a process": SPEC.replace("@action\n    def", "@process\n    async def"),
    "a crash that loses nothing": AS_DICT.replace("CrashRestart[Server]", "Spec") + OWN_CRASH,
    "another step loses it": f"""{SPEC}
    @action
    def resign(self):
        self.lose_volatile()
    """,
    "a recovery only reads it": f"""{SPEC}
    knows: bool = False
    def recover(self, node: Server):
        self.knows = node in self.stored
    """,
    "a recovery only adds to it": f"""{SPEC}
    def recover(self, node: Server):
        self.stored.add(node)
    """,
    "a recovery stores a larger one": f"""{SPEC}
    def recover(self, node: Server):
        more = self.stored | {{node}}
        self.stored = more
    """,
    "a recovery counts on": f"""{AS_NUMBER}
    def recover(self, node: Server):
        self.stored += 1
    """,
    "a recovery appends to it": f"""{AS_LIST}
    def recover(self, node: Server):
        self.stored.append(node)
    """,
    "a recovery adds to an entry": f"""{NESTED}
    def recover(self, node: Server):
        if True in self.stored:
            self.stored[True] += 1
    """,
    "no state reaches the reset": f"""{SPEC}
    def recover(self, node: Server):
        if self.crashes == 0:
            self.stored.clear()
    """,
    "a step of no node reads it": f"""{SPEC}
    done: bool = False
    @action
    def decide(self):
        self.done = bool(self.stored)
    """,
    "a bound forbids its own crash": f"""{SPEC}
    @crash
    def fail(self):
        within(self.crashes < 0, "more failures")
        self.lose_volatile()
    """,
    "a constraint forbids the recovery": f"""{SPEC}
    def recover(self, node: Server):
        self.stored.discard(node)
    @constraint
    def calm(self):
        return self.crashes == 0
    """,
    "its keys do not crash": AS_DICT.replace("[Server, int]", "[Client, int]")
    .replace("n: Server", "n: Server, c: Client")
    .replace("stored[n]", "stored[c]"),
}
RIGHT = {
    "a dict": AS_DICT,
    "a recovery resets it": f"""{SPEC}
    def recover(self, node: Server):
        wipe(self, node)
    """,
    "a recovery stores a smaller one": f"""{SPEC}
    def recover(self, node: Server):
        self.stored = self.stored - {{node}}
    """,
    "a recovery resets it if need be": f"""{AS_NUMBER}
    def recover(self, node: Server):
        if self.stored:
            self.stored = 0
    """,
    "a recovery shortens it": f"""{AS_LIST}
    def recover(self, node: Server):
        if self.stored:
            self.stored.pop()
    """,
    "a crash resets it": f"""{SPEC}
    @crash
    def crash_node(self, node: Server):
        super().crash_node(node)
        self.stored = set()
    """,
    "it has a crash of its own": f"""{SPEC}
    @crash
    def fail(self):
        self.lose_volatile()
    """,
    "it never leaves its initial value": f"""{AS_DICT}
    spare: dict[Server, bool] = volatile(each(False))
    """,
    "no crashes": f"{SPEC}\n    max_crashes: int = parameter(0)",
}


def told(quorate, spec: str, *options: str) -> str:
    Path("store.py").write_text(spec)
    ran = quorate("check", "store.py:Store", *options)
    assert ran.status == 0, ran
    return " ".join(ran.out.split())


@quick_cases("a set-python", "a recovery adds to an entry-python")
@pytest.mark.parametrize("engine", ["explore", "python"])
@pytest.mark.parametrize("case", KEPT)
def test_check_names_the_variable(quorate, case, engine):
    assert NAMED in told(quorate, KEPT[case], "--engine", engine)


@pytest.mark.slow
@pytest.mark.parametrize("engine", ["explore", "python"])
@pytest.mark.parametrize("case", RIGHT)
def test_check_is_silent_on_a_right_spec(quorate, case, engine):
    assert "volatile" not in told(quorate, RIGHT[case], "--engine", engine)


@pytest.mark.slow
@pytest.mark.parametrize("engine", ["python", "induction"])
@pytest.mark.parametrize("crashes", [0, 1])
def test_other_engines_name_it_if_nodes_crash(quorate, engine, crashes):
    out = told(quorate, SPEC, "--engine", engine, "--set", f"max_crashes={crashes}")
    assert (NAMED in out) is bool(crashes)


def test_a_compiled_recovery_may_reload_what_the_variable_has_anyway(quorate):
    spec = SPEC.replace("self.stored.add(n)", "self.stored.add(n); self.disk.add(n)")
    spec += """
    disk: set[Server] = set()
    def recover(self, node: Server):
        loaded = {n for n in self.servers if n in self.disk}
        for _ in self.clients:
            self.stored = set(loaded)
    """
    assert "volatile" not in told(quorate, spec)


@pytest.mark.slow
def test_a_solver_tells_each_crash_by_its_own_bound(quorate):
    assert NAMED in told(quorate, KEPT["a bound forbids its own crash"], "--engine", "induction")
    other = RIGHT["no crashes"] + OWN_CRASH
    assert NAMED in told(quorate, other, "--engine", "induction")


@pytest.mark.slow
def test_infer_names_it(quorate):
    Path("store.py").write_text(SPEC)
    ran = quorate("infer", "store.py:Store", "--json", "-")
    assert ran.omissions("kept_volatile") == ["`stored`"]


def test_no_step_is_taken_after_a_limit(quorate, monkeypatch):
    """The limit may have ended a step that never returns."""
    monkeypatch.delattr("quorate.language.resets.seen_reset")
    Path("store.py").write_text(SPEC)
    ran = quorate("check", "store.py:Store", "--engine", "python", "--max-states", 4)
    assert "inconclusive" in ran.out


def write_project(spec: str) -> None:
    Path("store.py").write_text(spec)
    Path("manifest.toml").write_text(
        'model = { name = "store", title = "Store", spec = "store:Store" }\n'
        'instances = [{ name = "one", parameters = {} }]'
    )
    Path("pyproject.toml").write_text(
        '[tool.quorate]\nmanifests = ["manifest.toml"]\nstrict = true'
    )


@pytest.mark.slow
def test_a_cached_verdict_follows_edits(quorate):
    for spec, name in (
        (SPEC.replace("volatile(set())", "set()"), None),
        (SPEC, "stored"),
        (SPEC.replace("stored", "held"), "held"),
        (SPEC.replace("volatile(", "durable("), None),
    ):
        write_project(spec)
        sys.modules.pop("store", None)
        ran = quorate("ci", "--workers", 1, "--json", "-")
        assert ran.omissions("kept_volatile") == ([f"`{name}`"] if name else [])


@pytest.mark.slow
@pytest.mark.parametrize("case", ["a set", "not compiled"])
def test_ci_and_the_report_name_it_and_pass(quorate, case):
    write_project(KEPT[case])
    for _ in ("searched", "from the cache"):
        ran = quorate("ci", "--workers", 1, "--json", "-")
        assert (ran.status, ran.omissions("kept_volatile")) == (0, ["`stored`"]), ran
    report = api.report("store", out=None, trials=0, workers=1)
    assert NAMED in report.covered

"""The networks that people write in TLA+, against code that takes any step that it is asked for.

Nodes vote, and only votes in favour may be counted. So the code must be caught counting one that
is against, or be doubted for that. It must never be asked to count a vote that was not cast.
"""

import pytest

from quorate import api
from quorate.tests.depth import quick_cases

from .test_guards import attached, with_guards

__all__ = ["with_guards"]

MODULE = r"""
---- MODULE Votes ----
EXTENDS Naturals, Sequences, TLC
VARIABLES NET, voted, yes, counted
Init == NET = EMPTY /\ voted = {} /\ yes = {} /\ counted = {}
M(n, b) == [type |-> "vote", src |-> n, ok |-> b]
Vote(n, b) == /\ n \notin voted /\ voted' = voted \cup {n} /\ NET' = SENT
              /\ yes' = (IF b THEN yes \cup {n} ELSE yes) /\ UNCHANGED counted
Count(n, rest) == counted' = counted \cup {n} /\ NET' = rest /\ UNCHANGED <<voted, yes>>
Receive(x) == BODY
Next == (\E n \in {"a", "b"}, b \in BOOLEAN: Vote(n, b)) \/ (\E x \in RANGE: Receive(x))
Safe == counted \subseteq yes
====
"""
MANIFEST = """
[model]
name = "votes"
spec = "Votes.tla"
title = "Votes"

[kinds]
KINDS

[[instances]]
name = "two"
"""
NODES = '{"a", "b"}'
SET = "{}", r"NET \cup {M(n, b)}"
TUPLES = "{}", r'NET \cup {<<"vote", n, b>>}'
BAG = "<<>>", "NET @@ (M(n, b) :> 1)"
COUNTS = (
    rf'[m \in [type: {{"vote"}}, src: {NODES}, ok: BOOLEAN] |-> 0]',
    "[NET EXCEPT ![M(n, b)] = 1]",
)
GRID = rf"[n \in {NODES} |-> << << <<>> >> >>]", "[NET EXCEPT ![n][1][1] = Append(@, M(n, b))]"
QUEUES = rf"[n \in {NODES} |-> <<>>]", "[NET EXCEPT ![n] = Append(@, M(n, b))]"
SHAPES = {
    "argument": ("msgs", SET, "NET", "x.ok /\\ Count(x.src, NET)", "missing"),
    "bag": (
        "messages",
        BAG,
        "DOMAIN NET",
        "NET[x] > 0 /\\ x.ok /\\ Count(x.src, [NET EXCEPT ![x] = 0])",
        "missing",
    ),
    "filter": ("msgs", SET, r"{m \in NET: m.ok}", "Count(x.src, NET)", "undecided"),
    "exists": (
        "msgs",
        SET,
        NODES,
        r"(\E m \in NET: m.src = x /\ m.ok) /\ Count(x, NET)",
        "undecided",
    ),
    "negation": (
        "tmMsgs",
        SET,
        NODES,
        r"~(\A m \in NET: m # M(x, TRUE)) /\ Count(x, NET)",
        "undecided",
    ),
    "tuples": ("pool", TUPLES, NODES, r'<<"vote", x, TRUE>> \in NET /\ Count(x, NET)', "undecided"),
    "queues": (
        "chan",
        QUEUES,
        NODES,
        "~(NET[x] = <<>>) /\\ Head(NET[x]).ok /\\ Count(x, [NET EXCEPT ![x] = Tail(@)])",
        "undecided",
    ),
    "bag-exists": (
        "msgs",
        BAG,
        NODES,
        r"(\E m \in DOMAIN NET: m.src = x /\ m.ok) /\ Count(x, NET)",
        "undecided",
    ),
    "bag-quorum": (
        "msgs",
        BAG,
        NODES,
        rf"(\A n \in {NODES}: M(n, TRUE) \in DOMAIN NET) /\ Count(x, NET)",
        "undecided",
    ),
    "counts": ("msgs", COUNTS, NODES, "NET[M(x, TRUE)] > 0 /\\ Count(x, NET)", "undecided"),
    "grid": (
        "chan",
        GRID,
        NODES,
        "NET[x][1][1] # <<>> /\\ Head(NET[x][1][1]).ok /\\ Count(x, NET)",
        "undecided",
    ),
    "quorum": (
        "msgs",
        SET,
        NODES,
        rf"(\A n \in {NODES}: M(n, TRUE) \in NET) /\ Count(x, NET)",
        "undecided",
    ),
}


class Obedient:
    """It notes each vote that it counts although that was not cast."""

    def __init__(self, made_up):
        self.made_up = made_up

    def begin(self, initial):
        self.state = initial

    def apply(self, label, before, after):
        if label.action == "Vote" and dict(label.parameters)["n"] in before["voted"]:
            return
        self.made_up += after["counted"] - after["voted"]
        self.state = after

    def project(self):
        return self.state

    def close(self): ...


def conformed(folder, shape, kinds, **options):
    name, (empty, sent), arguments, body, _ = SHAPES[shape]
    text = MODULE.replace("EMPTY", empty).replace("SENT", sent).replace("BODY", body)
    (folder / "Votes.tla").write_text(text.replace("RANGE", arguments).replace("NET", name))
    (folder / "Votes.cfg").write_text("INIT Init NEXT Next INVARIANT Safe CHECK_DEADLOCK FALSE")
    (folder / "manifest.toml").write_text(MANIFEST.replace("KINDS", kinds))
    made_up = []
    adapter = attached(lambda: Obedient(made_up))
    result = api.conform(
        folder / "Votes.tla", against=adapter, trace_dir=folder / "traces", workers=1, **options
    )
    assert not made_up
    return result


@quick_cases("argument-unmarked")
@pytest.mark.parametrize("kinds", ["", 'Receive = "deliver"'], ids=["unmarked", "marked"])
@pytest.mark.parametrize("shape", SHAPES)
def test_a_vote_against_is_not_counted_in_silence(shape, kinds, tmp_path):
    guards = conformed(tmp_path, shape, kinds, stages=["guards"]).evidence.result.guards
    found = {guard.verdict.value for guard in guards if guard.action == "Receive"}
    assert found - {"waiting"} == {SHAPES[shape][-1]}


@pytest.mark.parametrize(
    ("shape", "is_doubted"), [("bag", False), ("queues", True), ("tuples", True)]
)
def test_beyond_asks_for_no_vote_that_was_not_cast(shape, is_doubted, tmp_path):
    result = conformed(tmp_path, shape, 'Receive = "deliver"', stages=["transitions"], beyond=True)
    assert result.status is api.Status.HOLDS
    assert ("UNTESTED_GUARD" in {doubt.kind.name for doubt in result.doubts}) is is_doubted


@pytest.mark.parametrize(("key", "warnings"), [("x", 0), ('M("c", TRUE)', 1)])
def test_only_an_allowed_step_brings_a_warning(key, warnings, tmp_path, monkeypatch):
    """A forbidden step receives a vote that is not in the bag, and so names a missing key."""
    name, bag, arguments, body, verdict = SHAPES["bag"]
    body = body.replace("![x] = 0", f"![x] = 0, ![{key}] = 0")
    monkeypatch.setitem(SHAPES, "bag", (name, bag, arguments, body, verdict))
    result = conformed(tmp_path, "bag", 'Receive = "deliver"', stages=["transitions"], beyond=True)
    assert [doubt.kind.name for doubt in result.doubts].count("MODULE_WARNING") == warnings


def test_a_module_without_initial_states_has_no_guards_to_test(tmp_path, monkeypatch):
    monkeypatch.setitem(SHAPES, "none", ("msgs", (r"{} /\ FALSE", SET[1]), *SHAPES["argument"][2:]))
    result = conformed(tmp_path, "none", "")
    assert result.status is not api.Status.HOLDS
    assert not result.evidence.result.guards

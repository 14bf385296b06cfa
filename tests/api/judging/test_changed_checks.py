"""A review puts the old assertions and bounds back into the new steps."""

from __future__ import annotations

import pytest

from quorate.tests.cli.conftest import own_imports, quorate
from quorate.tests.depth import by_depth, quick_cases

from .test_change import BUG, CLAIM, FAILS, PROCESS, WEAKER, doubts_of, member, reviewed, words

__all__ = ["own_imports", "quorate"]

ADD = "self.holders.add(client)"
ASSERT = "assert len(self.holders) <= 1"
NO_CLAIM = CLAIM, "return True"
LEAVE = member(
    "@action\n    def leave(self): self.holders = set(); assert len(self.holders) <= (1)"
)


def review_of(old, new, before=(), after=()):
    """The review of a step whose last line is replaced. `ADD` is that line, and `|` ends one."""
    old, new = (
        f"pass|{text}  # end".replace("ADD", ADD).replace("|", "\n        ") for text in (old, new)
    )
    return reviewed([*before, (ADD, old)], [(old, new), *after])


WEAKENINGS = {
    "weakened": (f"ADD|{ASSERT}", "ADD|assert len(self.holders) <= 2"),
    "tightened": ("within(self.inside() <= 5)|ADD", "within(self.inside() <= 0)|ADD"),
    "removed": (f"ADD|{ASSERT}", "ADD"),
    "moved": (f"ADD|{ASSERT}", f"{ASSERT}|ADD"),
    "one of two": (f"{ASSERT}|ADD|{ASSERT}", f"{ASSERT}|ADD"),
    "left in another step": (f"ADD|{ASSERT}", "ADD", [LEAVE]),
    "disabled": (f"ADD|{ASSERT}", f"ADD|if not self.holders:|    {ASSERT}"),
    "local": ("ADD|ok = self.inside() <= 1 + 0|assert ok", "ADD|ok = True|assert ok"),
    "earlier value": ("n = self.inside()|ADD|assert n == 0", "ADD"),
    "loop": ("ADD|for c in self.holders:|    assert c == client", "ADD"),
    "branch": (f"if self.SEATS:|    ADD|    {ASSERT}", "if self.SEATS > 0:|    ADD"),
    "raise": ("ADD|if self.inside() > 1:|    raise AssertionError", "ADD"),
    "constant": (*["ADD|assert self.inside() <= MOST"] * 2, [], [("MOST = 1", "MOST = 2")]),
    "helper": (*["ADD|self.sane()"] * 2, [member(f"def sane(self): {ASSERT}")], [(ASSERT, "pass")]),
    "process": (f"ADD|{ASSERT}", "ADD", PROCESS),
    "fewer clients": (*[f"ADD|{ASSERT}"] * 2, [NO_CLAIM], [("clients = 2", "clients = 1")]),
    "new bound": ("ADD", "within(not self.holders)|ADD"),
    "local bound": ("n = 5|within(self.inside() < n)|ADD", "n = 1|within(self.inside() < n)|ADD"),
    "moved bound": ("within(self.inside() < 2)|ADD", "ADD|within(self.inside() < 2)"),
    "bound and claim": ("ADD", "within(not self.holders)|ADD", [], [WEAKER]),
    "bound and assertion": (f"ADD|{ASSERT}", "within(not self.holders)|ADD", [NO_CLAIM]),
    "renamed step": ("ADD", "within(not self.holders)|ADD", [], [("enter", "come")]),
}


@quick_cases("tightened-True")
@pytest.mark.parametrize("has_bug", [True, False])
@pytest.mark.parametrize("name", by_depth(list(WEAKENINGS)[:2], list(WEAKENINGS)))
def test_an_old_check_fails_exactly_if_the_design_has_the_bug(quorate, name, has_bug):
    old, new, before, after, *_ = *WEAKENINGS[name], [], []
    review = review_of(old, new, before, [*after, BUG] if has_bug else after)
    assert review.promises
    assert (FAILS in words(review)) == has_bug, words(review)
    assert has_bug or not doubts_of(review), words(review)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("old", "new", "reason"),
    [
        (f"ADD|{ASSERT}", "ADD|self.holders.clear()", "is not clear"),
        ("ADD|assert self.holders.pop()", "ADD", "may change the state"),
        ("c = client|self.holders.add(c)|assert c in self.holders", "ADD", "no longer has c"),
    ],
)
def test_a_check_is_not_put_back_by_a_guess(quorate, old, new, reason):
    review = review_of(old, new)
    assert doubts_of(review)
    assert reason in words(review)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("ADD|n = self.inside()|assert n, 'a'", "ADD|k = self.inside()|assert k, 'b'"),
        ("c = client|self.holders.add(c)|assert c", "d = client|self.holders.add(d)|assert d"),
        (f"if self.SEATS:|    ADD|    {ASSERT}", f"if self.SEATS > 0:|    ADD|    {ASSERT}"),
        ("within(self.SEATS, 'a')|ADD", "within(self.SEATS, 'b')|self.holders.clear()|ADD"),
    ],
)
def test_names_messages_and_the_design_are_no_part_of_a_check(quorate, old, new):
    assert not review_of(old, new).promises


def test_a_step_may_stop_using_a_helper_that_keeps_its_assertion(quorate):
    helper = member("def admit(self, c): self.holders.add(c); assert self.holders")
    other = member("@action\n    def force(self, c: Node): self.admit(c)")
    assert not review_of("self.admit(client)", "ADD", [helper, other]).promises


def test_the_counterexample_has_the_names_of_the_author(quorate):
    (promise,) = review_of("ADD|n = self.inside()|assert n <= MOST", "ADD", after=[BUG]).promises
    assert promise.old.trace().meta.trap.trap.message == "`assert n <= MOST`"

"""Empty defaults, flags beside records, and entries whose key changes mean what CPython says."""

from __future__ import annotations

from textwrap import indent

import pytest

from quorate.language import Instance, SpecErrors
from quorate.tests.generated.plain_lists import ACTION, HEAD, assert_twin_agrees
from quorate.tests.generated.sources import instance_of

MODULE = """
import enum
from dataclasses import dataclass
from typing import Callable, Iterable
class Ctl(enum.Flag):
    SYN = enum.auto()
    ACK = enum.auto()
@dataclass
class Job:
    n: N = 0
@dataclass(frozen=True)
class Txn:
    logic: Callable[[int], int]
TXNS = {"flip": Txn(lambda x: 1 - x)}
"""
JOBS = "jobs: dict[N, Job] = {0: Job(1), 1: Job(2), 2: Job(1)}\nk: N = 0"
COUNTS = "counts: dict[N, N] = defaultdict(int, {1: 1})"
CHANGE = "\nif r is not None: r.n = 7; self.jobs[0].n += 1; self.out = [r.n]"


def made(members: str, *bodies: str) -> Instance:
    head = HEAD.replace("class Generated", MODULE + "class Generated") + indent(members, " " * 4)
    actions = (ACTION.format(at, indent(body, " " * 8)) for at, body in enumerate(bodies))
    return instance_of(head + "\n" + "".join(actions), 1)


def refusal(members: str, *bodies: str) -> str:
    with pytest.raises(SpecErrors) as caught:
        made(members, *bodies)
    (error,) = caught.value.diagnostics
    return error.advice


def test_a_flag_is_not_searched_for_objects() -> None:
    members = "ctl: Ctl = Ctl.SYN\njob: Job = Job()"
    assert_twin_agrees(made(members, "self.job.n = i; self.ctl |= Ctl.ACK"))


@pytest.mark.parametrize(
    "default", ["=()", "=frozenset()", ": tuple[Vote, ...] = ()", ": Iterable[Vote] = ()"]
)
def test_an_empty_default_needs_no_element_type(default: str) -> None:
    helper = f"def f(self, v{default}):\n self.votes = set(v)\n for x in v: self.out.append(x.who)"
    assert_twin_agrees(made(helper, "self.f()", "self.f((Vote(1, i),))"))


def test_an_entry_is_followed_after_its_key_has_changed() -> None:
    stored = "r = self.jobs.get(self.k); self.k = 1"
    local = "k = i; r = self.jobs.get(k); k = 1"
    assert_twin_agrees(made(JOBS, stored + CHANGE, local + CHANGE))


def test_no_copy_is_advised_for_a_name_that_is_changed() -> None:
    body = "r = self.jobs.get(self.k); self.k = 1; del self.jobs[i]\nif r: r.n = 9"
    assert "copy" not in refusal(JOBS, body)


def test_a_guard_reads_a_defaultdict_for_all_of_a_set() -> None:
    tests = "all(self.counts[x] < 5 for {})", "not any(6 // (self.counts[x] + i) > 9 for {})"
    bodies = (f"require({one.format('x in self.ss')})" for one in tests)
    assert_twin_agrees(made(COUNTS, *bodies))
    assert ".get(" in refusal(COUNTS, "require(any(self.counts[x] < 5 for x in self.ss))")


def test_a_defaultdict_in_a_plain_dict_is_not_to_be_converted() -> None:
    assert "`defaultdict[...]`" in refusal("d: dict[N, N] = {}", "self.d = defaultdict(int)")


def test_a_field_that_holds_a_function_is_one_error() -> None:
    bodies = "self.out = [len(TXNS)]", "for name in TXNS: self.out = [TXNS[name].logic(i)]"
    assert "in place of the field logic" in refusal("", *bodies)

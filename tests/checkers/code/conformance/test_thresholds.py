"""Runs that pile up more things than the numbers that the code compares with."""

import ast
import itertools

import pytest

from quorate.checkers.code.conformance.larger import run_larger
from quorate.checkers.code.conformance.larger.sizes import InstanceSizes
from quorate.checkers.code.thresholds import thresholds_in
from quorate.harness import Control, StepRefused
from quorate.harness.replay import follow
from quorate.language import (
    Node,
    Nodes,
    Spec,
    crash,
    instantiate,
    parameter,
    request,
    within,
)
from quorate.language.cpython_fallback import under_cpython
from quorate.support.omissions import OmissionKind
from quorate.tests.depth import when_deep


@pytest.mark.parametrize(
    ("source", "numbers"),
    [
        ("PAGE = 20\nnames[:PAGE]", {20}),
        ("names[-32:]", {32}),
        ("EVERY: int = 16\nif seq % settings.EVERY == 0: pass", {16}),
        ("def f(self, size=24): self.most = size\nlen(rows) >= self.most - 1", {24}),
        ("def scan(self, start, n): return rows[start : start + n]\ndisk.scan(0, 8)", {8}),
        ("class Log:\n  def __init__(self, keep): deque(maxlen=keep)\nLog(12)", {12}),
        ("range(0, len(rows), 25)", {25}),
        ("db.execute('SELECT * FROM jobs LIMIT 40')", {40}),
        ("BATCH = 30\ndb.execute('select id from jobs limit ?', (BATCH,))", {30}),
        ("CAP = 50\nextra = min(asked, CAP)\nextra > 0", set()),
        ("sleep(30)\nend = 2**31\nstatus == 404\nlen(parts) == 2", set()),
    ],
)
def test_thresholds_are_the_numbers_that_code_counts_up_to(source, numbers):
    assert thresholds_in([ast.parse(source)]) == numbers


class Guests(Spec):
    """Guests register, and a reboot forgets nobody."""

    guests: Nodes
    max_reboots: int = parameter(1)
    known: set[Node] = set()  # noqa: RUF012 - a variable
    reboots: int = 0

    @request
    def register(self, guest: Node) -> None:
        self.known.add(guest)

    @request
    def clear(self) -> None:
        self.known.clear()

    @crash
    def reboot(self) -> None:
        within(self.reboots < self.max_reboots)
        self.reboots += 1


class Desk:
    control = Control.IN_PROCESS

    def start(self, parameters, flaws):
        assert parameters["guests"] > 0  # Code that is told a size does not count as fixed.
        return type(self)()

    def begin(self, initial):
        self.known = set()
        self.reboots = 0

    def apply(self, label, before, after):
        getattr(self, label.action)(*(value for _, value in label.parameters))

    def register(self, guest):
        self.known.add(guest)

    def clear(self):
        self.known.clear()

    def reboot(self):
        self.reboots += 1

    def project(self):
        return {"known": self.known, "reboots": self.reboots}

    def close(self):
        pass


class ReadsOnePage(Desk):
    def reboot(self):
        super().reboot()
        self.known = set(sorted(self.known)[:14])


class RefusesWhenFull(Desk):
    def register(self, guest):
        if len(self.known | {guest}) > 14:
            self.overflow()
        else:
            super().register(guest)

    def overflow(self):
        raise StepRefused("full")


class IgnoresWhenFull(RefusesWhenFull):
    def overflow(self):
        pass


class BreaksWhenFull(RefusesWhenFull):
    def overflow(self):
        self.known.pop()


def larger(code, threshold=14, make=instantiate):
    small = [{"guests": 2}]
    return run_larger(lambda one: make(Guests, one), small, code, (), runs=96, threshold=threshold)


@pytest.mark.slow
@pytest.mark.parametrize("make", [instantiate, *when_deep(under_cpython)])
def test_a_lost_second_page_is_found_shrunk_and_repeated(make):
    instance, group = larger(ReadsOnePage(), make=make).finding
    assert instance.parameters == {"guests": 15, "max_reboots": 1}
    assert [label.action for label in group.trace.labels] == ["register"] * 15 + ["reboot"]
    assert follow(group.trace, ReadsOnePage(), ir=instance.ir).step == 16


@pytest.mark.slow
def test_the_usual_sizes_miss_it():
    assert larger(ReadsOnePage(), threshold=0).finding is None


@pytest.mark.slow
@pytest.mark.parametrize("code", [RefusesWhenFull, IgnoresWhenFull])
def test_a_capacity_at_the_threshold_is_a_doubt(code):
    found = larger(code())
    assert found.finding is None
    assert [(one.kind, one.is_doubt) for one in found.omissions] == [(OmissionKind.FULL, True)]


@pytest.mark.slow
def test_a_loss_at_the_threshold_is_not_taken_for_a_capacity():
    assert larger(BreaksWhenFull()).finding.instance.parameters["guests"] == 15


def test_an_amount_never_passes_the_threshold_together_with_its_bounds():
    class Pool(Spec):
        total: int = parameter(1)
        max_amount: int = parameter(1)
        used: int = 0

        @request
        def take(self) -> None:
            self.used = min(self.used + self.max_amount, self.total)

    sizes = InstanceSizes(lambda one: under_cpython(Pool, one), [{}], 50).chosen()
    past = [size.parameters for size in sizes if size.threshold]
    assert past == [{"total": 5, "max_amount": 52}, {"total": 52, "max_amount": 5}]


class Pairs(Guests):
    @request
    def halve(self) -> None:
        self.known = set(max(itertools.combinations(self.guests, len(self.guests) // 2)))


def test_a_spec_that_lists_subsets_gets_no_more_nodes():
    sizes = InstanceSizes(lambda one: under_cpython(Pairs, one), [{"guests": 2}], 50).chosen()
    assert max(size.parameters["guests"] for size in sizes) == 6

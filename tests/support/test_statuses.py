"""The status that the classes of omissions give to a result in which nothing has failed."""

from dataclasses import replace

import pytest

from quorate.support.omissions import OmissionKind, Variant, as_limits
from quorate.support.results import status_with, stopping_doubts, stopping_reason

BUG = OmissionKind.MISSING_GUARD.of("`book`")
FAILURE = OmissionKind.STORED_EXCEPTION.of("KeyError")
UNDONE = OmissionKind.NO_STEP.of()
HIDDEN = OmissionKind.HIDDEN_STATE.of("owner")
INFORMATION = OmissionKind.LIVENESS.of()


def statuses(*omissions):
    """The status of a command, and that of a gate."""
    return tuple(status_with(stopping_doubts(omissions, is_gate=gate)) for gate in (False, True))


@pytest.mark.parametrize(
    ("omission", "expected"),
    [(BUG, (1, 1)), (FAILURE, (3, 3)), (UNDONE, (3, 3)), (HIDDEN, (0, 3)), (INFORMATION, (0, 0))],
)
def test_each_class_has_its_status(omission, expected):
    assert statuses(omission) == expected


def test_the_gravest_class_decides():
    assert statuses(HIDDEN, BUG, UNDONE) == (1, 1)
    assert stopping_reason([HIDDEN, FAILURE]).endswith("may be a bug (stored_exception)")


def test_an_accepted_doubt_stops_nothing():
    accepted = [replace(doubt, accepted="harmless") for doubt in (FAILURE, UNDONE, HIDDEN)]
    assert statuses(*accepted) == (0, 0)
    assert statuses(*accepted, FAILURE) == (3, 3)


def test_work_that_a_time_limit_has_cut_never_passes():
    late = Variant.CUT_SHORT.of("guards")
    assert statuses(late) == (3, 3)
    assert statuses(late, FAILURE) == (3, 3)


def test_only_a_further_bug_still_counts_beside_an_expected_failure():
    assert statuses(*as_limits([FAILURE, UNDONE, HIDDEN])) == (0, 0)
    assert statuses(*as_limits([BUG])) == (1, 1)

"""The causes of the checks that a review leaves out."""

import pickle

import pytest

from quorate.checkers.specs.review.result import NearbyAnswer, NearbyCheck, ReviewResult
from quorate.support.limits import Reason
from quorate.support.omissions import Cause


def cause_of(why: str) -> Cause:
    check = NearbyCheck("small", "limit=3", NearbyAnswer.NOT_CHECKED, ("safe",), why)
    check = pickle.loads(pickle.dumps(check))
    return ReviewResult("lock", nearby=(check,)).omissions[0].cause


@pytest.mark.parametrize("cause", Cause)
def test_an_unchecked_instance_has_the_cause_of_its_reason(cause: Cause) -> None:
    assert cause_of(Reason("it was left out", cause)) is cause


@pytest.mark.parametrize("why", ["it is refused: limit must be odd", "a known limit of `time`"])
def test_words_decide_no_cause(why: str) -> None:
    assert cause_of(why) is Cause.NEVER_REACHED

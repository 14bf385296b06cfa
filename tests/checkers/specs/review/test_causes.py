"""The causes of the checks that a review leaves out."""

import pytest

from quorate.checkers.specs.review.result import NearbyAnswer, NearbyCheck, ReviewResult
from quorate.support.omissions import Cause


@pytest.mark.parametrize(
    ("why", "cause"),
    [
        ("the limit of 1 second was reached", Cause.OUT_OF_TIME),
        ("only the constants under `grow` in the manifest are raised", Cause.CHOSEN),
        ("a known limit: one crash at a time", Cause.CHOSEN),
        ("the check has stopped at a violation", Cause.NEVER_REACHED),
    ],
)
def test_an_unchecked_instance_has_the_cause_of_its_reason(why: str, cause: Cause) -> None:
    check = NearbyCheck("small", "limit=3", NearbyAnswer.NOT_CHECKED, ("safe",), why)
    assert ReviewResult("lock", nearby=(check,)).omissions[0].cause is cause

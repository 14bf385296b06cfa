"""Results that a caller builds from plain texts know why they ended."""

import json
import pickle
from dataclasses import replace

import pytest

from quorate.checkers.result import INTERRUPTED, CheckResult
from quorate.reports.judged import JobResult
from quorate.support.limits import Limit
from quorate.support.omissions import INTERRUPTION, OmissionKind, merged
from quorate.support.omissions.lists import has_interrupt


@pytest.mark.parametrize("text", ["interrupted", json.loads(json.dumps(INTERRUPTED))])
def test_the_plain_text_of_an_interrupt_gets_its_kind(text):
    result = pickle.loads(pickle.dumps(CheckResult.unanswered("explore", text)))
    assert [stop.kind for stop in result.stops] == [Limit.INTERRUPT]
    assert result.interrupted
    with pytest.raises(KeyboardInterrupt):
        result.ended()
    job = JobResult("lock", "", "", "small", "conform", "right", None, ())
    assert not job.interrupted
    assert pickle.loads(pickle.dumps(replace(job, reason=text))).interrupted


def test_the_plain_text_of_a_missing_start_gets_its_kind():
    assert CheckResult.unanswered("explore", "there is no initial state").has_no_start()


def test_an_omission_of_an_interrupt_keeps_its_kind():
    assert has_interrupt(pickle.loads(pickle.dumps(merged([INTERRUPTION]))))
    assert not has_interrupt([OmissionKind.UNTAKEN_ACTION.of("interrupted")])

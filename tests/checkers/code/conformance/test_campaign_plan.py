"""The plan of a campaign follows from the resources that its runs have used."""

import pytest

from quorate.checkers.code.conformance.campaign_plan import CampaignPlan, Work
from quorate.checkers.code.stages import CampaignCounts
from quorate.harness import outside
from quorate.harness.event_loop.resources import PointKind, RunProfile
from quorate.harness.event_loop.servers.connections import ServerConnections


def amounts(plan):
    return [(part.work, part.amount) for part in plan.later_parts()]


def test_code_in_memory_gets_the_full_amounts():
    assert amounts(CampaignPlan()) == [
        (Work.CRASHES, 200),
        (Work.OVERLAPS, 300),
        (Work.LARGER, 0),
        (Work.CRASHES, 66),
        (Work.OVERLAPS, 100),
        (Work.GUARDS, 8_000),
    ]


def test_a_server_has_less_work_and_lost_answers():
    assert amounts(CampaignPlan(ServerConnections.profile, can_grow=False)) == [
        (Work.CRASHES, 100),
        (Work.OVERLAPS, 150),
        (Work.LOST_ANSWERS, 60),
        (Work.GUARDS, 800),
    ]


def test_a_count_that_is_given_is_not_rationed():
    counts = CampaignCounts(crashes=40, schedules=0, guard_steps=7)
    assert amounts(CampaignPlan(ServerConnections.profile, counts=counts)) == [
        (Work.CRASHES, 40),
        (Work.LOST_ANSWERS, 40),
        (Work.LARGER, 0),
        (Work.CRASHES, 13),
        (Work.LOST_ANSWERS, 13),
        (Work.GUARDS, 7),
    ]


def test_the_profiles_of_several_resources_add_up():
    with outside.recording():
        assert RunProfile.noted() == RunProfile()
        RunProfile(3, frozenset({PointKind.ANSWER})).note()
        RunProfile(1, frozenset({PointKind.SYNC})).note()
        assert RunProfile.noted() == RunProfile(3, frozenset({PointKind.ANSWER, PointKind.SYNC}))
    assert RunProfile.noted() == RunProfile()


@pytest.mark.parametrize(("statements", "crashes"), [(3, 50), (30, 100), (500, 200), (None, 200)])
def test_small_code_in_memory_gets_a_share(statements, crashes):
    assert amounts(CampaignPlan(statements=statements))[0] == (Work.CRASHES, crashes)
    on_server = CampaignPlan(ServerConnections.profile, statements=statements)
    assert amounts(on_server)[0] == (Work.CRASHES, 100)

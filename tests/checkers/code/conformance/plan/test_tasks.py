"""The stages that a finding cuts short are known, so that a listed bug hides none in silence."""

from types import SimpleNamespace

import pytest

from quorate.checkers.code.conformance.campaign_plan import Part, Work
from quorate.checkers.code.conformance.campaign_work import Search
from quorate.checkers.code.conformance.tasks import Tasks
from quorate.checkers.code.stages import CampaignStage
from quorate.support.limits import Deadline


class FailsWhereTold(Search):
    def run(self):
        self.finding = self.start or None


@pytest.mark.parametrize(
    ("failing", "ruled_out"),
    [
        ([False, False], []),
        ([False, True], [CampaignStage.OVERLAPS]),
        ([True, False], [CampaignStage.CRASHES, CampaignStage.OVERLAPS]),
    ],
)
def test_a_finding_rules_out_later_instances_and_stages(failing, ruled_out):
    work = SimpleNamespace(
        small=failing,
        deadline=Deadline(60),
        options=SimpleNamespace(progress=print, stages=()),
        revise_plan=lambda: None,
    )
    tasks = Tasks(work, lambda _: FailsWhereTold)
    tasks.take_each([Part(Work.CRASHES, 10), Part(Work.OVERLAPS, 10)])
    assert tasks.ruled_out == ruled_out

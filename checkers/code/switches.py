"""Lists the settings with which a user has narrowed a test of code."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from dataclasses import dataclass
from typing import TYPE_CHECKING

from quorate.harness.adapter import loses_answers, loses_power
from quorate.harness.assumptions import Assumptions
from quorate.language.roles.table import Role, SpecRoles

from .stages import CampaignCounts, CampaignStage

if TYPE_CHECKING:
    from quorate.harness.nodes.options import NodeOptions


@dataclass(frozen=True)
class SwitchedOff:
    """A `setting`, its `effect` on the test, and the user's reason for it, if there is one."""

    setting: str
    effect: str
    because: str = ""


def campaign_switches(
    adapter: object, named_stages: Collection[CampaignStage] | None, roles: SpecRoles
) -> Iterator[SwitchedOff]:
    """The stages that were left out, and the declarations of an adapter that spare the code."""
    stages = named_stages or tuple(CampaignStage)
    if unnamed := [stage.value for stage in CampaignStage if stage not in stages]:
        yield SwitchedOff("stages", f"left out: {', '.join(unnamed)}")
    counts = CampaignCounts.configured()
    if skipped := [stage.value for stage in stages if counts.skips(stage)]:
        yield SwitchedOff("QUORATE_COUNTS", f"left out by a count of 0: {', '.join(skipped)}")
    assumptions = Assumptions.of(adapter)
    for entry in assumptions.entries:
        effect = "the code is never asked to refuse it"
        yield SwitchedOff(f"trusted: {entry.name}", effect, entry.because)
    for name in sorted(assumptions.message_variables or ()):
        yield SwitchedOff(f"message_variables: {name}", "guards that wait for it are not tested")
    if assumptions.message_variables is None:
        for name in roles.declared.get(Role.NETWORK, ()):
            yield SwitchedOff(f"network: {name}", "guards that wait for it are not tested")
    if not loses_power(adapter):
        yield SwitchedOff("power_loss = False", "no crash loses unsynced writes")
    if not loses_answers(adapter):
        yield SwitchedOff("lost_answers = False", "the answer to a commit is never lost")


def node_switches(options: NodeOptions) -> Iterator[SwitchedOff]:
    """The options of free nodes that spare them a fault or a claim."""
    for claim in options.skip:
        yield SwitchedOff(f"skip: {claim}", "it is not judged")
    for guarantee in options.needs:
        yield SwitchedOff(f"needs: {guarantee}", "the network always keeps this guarantee")
    for exception in options.survives:
        yield SwitchedOff(f"survives: {exception}", "it may end a task or a thread")
    if options.restarts is False:
        yield SwitchedOff("restarts = false", "no host is restarted")
    if not options.slow_work:
        yield SwitchedOff("slow_work = false", "work in the background takes no time")
    if options.leases:
        yield SwitchedOff("leases = true", "all clocks run at the same rate")
    if options.connections:
        yield SwitchedOff("connections = true", "messages keep their order within a connection")

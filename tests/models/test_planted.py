"""Mistakes that only some options and bounds show, each with the instance that is there for it."""

from dataclasses import replace

import pytest

from quorate.api.catalog.registry import find
from quorate.api.running.instances import build
from quorate.checkers.specs.explorer import explore
from quorate.language import Node, deliver, restart
from quorate.models.batch.messages import File, Run, Split, Task
from quorate.models.batch.spec import Batch
from quorate.models.locks.chubby import Chubby
from quorate.models.zab.messages import AckEpoch
from quorate.models.zab.spec import Zab
from quorate.tests.depth import sample, when_deep


class MissingInput(Batch):
    """The scheduler's lineage lacks a partition, which the oracle must not copy."""

    def parents(self, task: Task) -> set[Task]:
        return {one for one in super().parents(task) if one.partition == 0}


class SharedFile(Batch):
    """All attempts of a nondeterministic map write to one file."""

    @deliver
    def execute(self, message: Run) -> None:
        super().execute(message)
        task = message.attempt.task
        if self.is_checkpointed(task):
            data = frozenset({Split(task, message.attempt)})
            self.private = {
                File(one.writer, data) if one.writer.task == task else one for one in self.private
            }


class ForgottenDelay(Chubby):
    """A new master does not know that a lock-delay is running."""

    @restart
    def take_over(self) -> None:
        super().take_over()
        self.delay = 0


class HastyLeader(Zab):
    """A leader selects its history after one promise."""

    @deliver
    def receive_ack_epoch(self, to: Node, sender: Node, message: AckEpoch) -> None:
        super().receive_ack_epoch(to, sender, message)
        if self.best[to] is not None and message.fresh:
            self.select(to)


@pytest.mark.parametrize(
    ("name", "instance", "mistake", "claim"),
    [
        ("batch", "nondeterministic", MissingInput, "output_is_whole"),
        ("chubby", "lock-delay", "no_lock_delay", "WritesInOrder"),
        *when_deep(
            ("chubby", "lock-delay", ForgottenDelay, "WritesInOrder"),
            ("chubby", "two-messages", "no_fencing", "WritesInOrder"),
            ("batch", "nondeterministic-backups", SharedFile, "one_execution"),
            ("zab", "five-servers", HastyLeader, "delivered-is-durable"),
        ),
    ],
)
def test_the_instance_finds_the_mistake(name, instance, mistake, claim):
    model = find(name)
    entry = model.instance(instance)
    assert claim in entry.properties
    if isinstance(mistake, str):
        wrong = build(model, entry.parameters, (mistake,))
    else:
        wrong = build(replace(model, spec=mistake), entry.parameters, ())
    result = explore(wrong, properties=[claim], symmetry=entry.symmetry, workers=1)
    assert [one.property for one in result.violations] == [claim]


def test_no_instance_of_chubby_claims_writes_in_order_and_bears_the_loss_of_its_protection():
    model = find("chubby")
    clean = (one for one in model.instances if not one.flaws and "WritesInOrder" in one.properties)
    for entry in sample(clean, 1):
        flaw = "no_fencing" if entry.parameters.get("sequencers", True) else "no_lock_delay"
        wrong = build(model, entry.parameters, (flaw,))
        result = explore(wrong, properties=["WritesInOrder"], symmetry=entry.symmetry, workers=1)
        assert [one.property for one in result.violations] == ["WritesInOrder"], entry.name

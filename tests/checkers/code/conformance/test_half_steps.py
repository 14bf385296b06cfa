"""A step of the spec may stand for half of another, but a request that nobody has made cannot."""

from pathlib import Path

import pytest

from quorate.tests.cli.conftest import own_imports, quorate

__all__ = ["own_imports", "quorate"]

SEAT = """
import asyncio

from quorate.harness import Control
from quorate.harness.adapter import TornStep
from quorate.language import Spec, action, crash, request, require

class Seat(Spec):
    waits: bool = True
    sits: bool = False

    @request
    def promote(self) -> None:
        require(self.waits)
        self.waits, self.sits = False, True

    @KIND
    def leave(self) -> None:
        require(self.waits)
        self.waits = False

    @crash
    def reboot(self) -> None:
        pass

class Service:
    def __init__(self, rows):
        self.rows = rows

    async def leave(self):
        await asyncio.sleep(0.001)
        self.rows["waits"] = False

    async def promote(self):
        await self.leave()
        await asyncio.sleep(0.001)
        self.rows["sits"] = True

class Awaits:
    control = Control.SCHEDULED

    def __init__(self):
        self.service = Service({"waits": True, "sits": False})

    def start(self, parameters, flaws):
        return type(self)()

    async def apply(self, label, before, after):
        if label.action == "reboot":
            self.service = Service(self.service.rows)
        else:
            await getattr(self.service, label.action)()

    def project(self):
        return dict(self.service.rows)

    def close(self): ...

class Tears(Awaits):
    control = Control.IN_PROCESS

    def apply(self, label, before, after):
        self.last, self.before = label.action, self.project()
        if label.action != "reboot":
            self.service.rows.update(waits=False, sits=label.action == "promote")

    def tears(self, crashes):
        half, whole = {"waits": False, "sits": False}, ((self.before,), (self.project(),))
        return [TornStep("service", "sits", (), half, *whole)] * (self.last == "promote")
"""


@pytest.mark.parametrize(("kind", "status"), [("request", 1), ("action", 0)])
@pytest.mark.parametrize(
    ("code", "stage", "words"),
    [
        ("Awaits", "crashes", "`sits` is still False"),
        ("Tears", "transitions", "no crash of the spec leaves that state"),
    ],
)
def test_only_a_step_that_needs_no_client_excuses_half_a_step(
    quorate, code, stage, words, kind, status
):
    Path("seat.py").write_text(SEAT.replace("KIND", kind))
    against = "--against", f"seat.py:{code}"
    ran = quorate("conform", "seat.py", *against, "--stages", stage, "--workers", 1)
    assert (ran.status, words in " ".join(ran.out.split())) == (status, bool(status)), ran.out
    if status:
        assert quorate("replay", "quorate-traces", *against).status == 1

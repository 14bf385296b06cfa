"""The table of a run has only the lines that its tasks and threads have run."""

import asyncio

import pytest

from quorate.checkers.code.interleaving.running import run
from quorate.harness.event_loop.schedule import Schedule
from quorate.harness.event_loop.scheduler import DelayChooser
from quorate.harness.lockstep.sections import projected


class Store:
    count = 0

    def write(self):
        self.count += 1

    def project(self):
        return {"count": self.count}


@pytest.mark.slow
def test_a_look_at_the_state_is_not_shown_as_a_jobs_line():
    store = Store()

    async def program():
        threads = asyncio.get_running_loop().threads
        around = threads.around

        def looking(thread, go_on):
            around(thread, lambda: (go_on(), projected(store)))

        threads.around = looking
        await asyncio.to_thread(store.write)

    rows = run(program, DelayChooser(Schedule()), patience=1000, limit=60, traced=True).rows
    assert not [row for row in rows if row.text.startswith("return")]
    assert [row.who for row in rows if row.text == "self.count += 1"] == ["program#1 job 1"]

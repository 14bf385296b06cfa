"""The cases of a second key come on top of the overlaps that were asked for."""

import pytest

from quorate.harness.system import latency
from quorate.language import request, within
from quorate.tests.harness.system.test_keys import Counter, Store, adapter_of


class LongCounter(Counter):
    @request
    def add(self) -> None:
        within(self.count < 6)
        self.count += 1
        self.notices.add(self.count)


class SlowStore(Store):
    async def add(self, key):
        for _ in range(4):
            await latency()
        await super().add(key)


@pytest.mark.slow
def test_they_may_be_more_than_were_left_for_random_delays(tested):
    adapter = adapter_of(SlowStore)
    found = tested(LongCounter, adapter, stages=["overlaps"], options={"schedules": 100})
    assert found.groups == ()
    assert "on two keys" in found.tried

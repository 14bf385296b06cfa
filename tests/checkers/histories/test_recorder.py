"""The recorder, from threads and from tasks."""

import asyncio
from concurrent.futures import ThreadPoolExecutor

import pytest

from quorate.checkers.histories import Recorder, check_history


class Store(dict):
    def put(self, key, value, timeout=None):
        if isinstance(value, str):
            raise {"refused": ConnectionRefusedError, "slow": TimeoutError}[value]
        self[key] = value


class Counter:
    count = 0

    def __init__(self, atomic):
        self.atomic = atomic

    async def bump(self):
        seen = self.count
        await asyncio.sleep(0)
        self.count = (self.count if self.atomic else seen) + 1
        return self.count


def test_threads(tmp_path):
    recorder = Recorder()
    store = recorder.wrap(Store(), keyed=True)
    with ThreadPoolExecutor(4) as pool:
        list(pool.map(lambda n: store.put(n % 3, [n]) if n % 2 else store.get(n % 3), range(200)))
    recorder.save(tmp_path / "h")
    for source in (recorder, tmp_path / "h"):
        found = check_history(source, "key-value")
        assert (found.word, len(found.history.operations)) == ("linearizable", 200)


@pytest.mark.parametrize("atomic", [True, False])
def test_tasks(atomic):
    recorder = Recorder()
    counter = recorder.wrap(Counter(atomic), bump="add-and-get")

    async def main():
        await asyncio.gather(*(counter.bump() for _ in range(5)))

    asyncio.run(main())
    assert bool(check_history(recorder, "counter")) is atomic


def test_an_exception_leaves_a_call_open_unless_it_is_known_to_fail():
    recorder = Recorder(fails=ConnectionRefusedError)
    store = recorder.wrap(Store(), keyed=True)
    for value in ("refused", "slow"):
        with pytest.raises(OSError):  # noqa: PT011
            store.put("a", value=value, timeout=3)
    recorder.fault("partition")
    with recorder.call("get", key="a") as call:
        call.result = "slow"
    assert [(one["process"], one["type"], one["value"]) for one in recorder.events] == [
        *((0, "invoke", "refused"), (0, "fail", "refused"), (0, "invoke", "slow")),
        *((0, "info", "slow"), ("nemesis", "info", None), (1, "invoke", None), (1, "ok", "slow")),
    ]
    assert check_history(recorder, "key-value")


def test_the_fixtures(history_recorder, check_history, tmp_path):
    store = history_recorder.wrap(Store(), keyed=True)
    store.put("a", 1)
    assert check_history(history_recorder, "key-value")
    with history_recorder.call("get", key="a"):
        pass
    with pytest.raises(pytest.fail.Exception, match="could have answered 1"):
        check_history(history_recorder, "key-value")
    assert (tmp_path / "history.html").exists()

"""The recorder, from threads and from tasks."""

import asyncio
from concurrent.futures import Future, ThreadPoolExecutor
from uuid import UUID

import pytest

from quorate.checkers.code.histories import Recorder, check_history
from quorate.support.errors import UsageError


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


class Echo:
    def read(self, answer):
        return answer

    def put(self, key, value=None, timeout=None):
        pass

    def cas(self, *given, **options):
        return True


def ends(recorder):
    return [(one["type"], one["value"]) for one in recorder.events if one["type"] != "invoke"]


@pytest.mark.parametrize("kind", [Future, asyncio.Future])
def test_a_call_ends_with_its_future(kind):
    recorder = Recorder()
    recorder.fails = ConnectionRefusedError

    async def main():
        early, late, refused, cancelled = futures = [kind() for _ in range(4)]
        early.set_result(1)
        assert [recorder.wrap(Echo()).read(one) for one in futures] == futures
        assert ends(recorder) == [("ok", 1)]
        late.set_result(2)
        refused.set_exception(ConnectionRefusedError())
        cancelled.cancel()
        await asyncio.sleep(0)
        assert isinstance(refused.exception(), ConnectionRefusedError)

    asyncio.run(main())
    assert [kind for kind, _ in ends(recorder)] == ["ok", "ok", "fail", "info"]
    assert ends(recorder)[1] == ("ok", 2)


@pytest.mark.parametrize(("old", "right"), [(1, True), (3, False)])
def test_arguments_by_name_and_objects_in_lists(old, right):
    recorder = Recorder()
    store = recorder.wrap(Echo(), keyed=True)
    store.put(timeout=3, value=UUID(int=1), key="a")
    store.cas(value=[UUID(int=old), UUID(int=2)], key="a")
    assert bool(check_history(recorder, "key-value")) is right


def test_an_answer_may_contain_itself():
    recorder = Recorder()
    answer = []
    answer.append(answer)
    recorder.wrap(Echo()).read(answer)
    assert ends(recorder) == [("ok", "[[...]]")]


def test_mistakes_in_wrapping_are_named():
    recorder = Recorder()
    with pytest.raises(UsageError, match="Store has no method sett"):
        recorder.wrap(Store(), sett="put")
    recorder.wrap(Store()).get("a")
    with pytest.raises(UsageError, match="keyed=True"):
        check_history(recorder, "key-value")


def test_the_fixtures(history_recorder, check_history, tmp_path):
    store = history_recorder.wrap(Store(), keyed=True)
    store.put("a", 1)
    store.get("a")
    assert check_history(history_recorder, "key-value")
    with history_recorder.call("get", key="a"):
        pass
    with pytest.raises(pytest.fail.Exception, match="could have answered 1"):
        check_history(history_recorder, "key-value")
    assert (tmp_path / "history.html").exists()


def test_the_node_that_answered_is_kept():
    recorder = Recorder()
    recorder.wrap({}, keyed=True, on_node="n1").get("a")
    with recorder.call("get", key="a", node="n1") as call:
        call.node = "n2"
    found = check_history(recorder, "key-value")
    assert [one.node for one in found.history.operations] == ["n1", "n2"]


@pytest.mark.slow
@pytest.mark.parametrize("model", [(), ("list-append",)])
def test_the_fixture_judges_transactions(history_recorder, check_history, model):
    for steps in ([["append", "x", 1]], [["r", "x", []]], [["r", "x", [1]]]):
        with history_recorder.call("txn", value=steps) as call:
            call.result = steps
    assert check_history(history_recorder, *model, isolation="serializable")
    with pytest.raises(pytest.fail.Exception, match="G-single-realtime"):
        check_history(history_recorder, *model)

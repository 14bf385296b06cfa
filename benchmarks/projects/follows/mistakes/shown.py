"""Shows each mistake on plain asyncio. A scenario has the name of the patch that makes it fail.

Run `python mistakes/shown.py [NAME ...]` in the folder of the project.
"""

import asyncio
import contextvars
import sys
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))

from service import FollowGraph, Refused

SCENARIOS = {}
JOBS = range(1, 10)  # no call here has more jobs


def scenario(function):
    SCENARIOS[function.__name__] = function
    return function


class Stepped:
    """Runs a call, and holds back the result of its job number `hold_at` for a thread."""

    current = contextvars.ContextVar("current", default=None)

    def __init__(self, call, hold_at):
        self.jobs_left = hold_at
        self.released = asyncio.Event()
        context = contextvars.copy_context()
        context.run(self.current.set, self)
        self.task = asyncio.create_task(call, context=context)

    async def after_job(self):
        self.jobs_left -= 1
        if self.jobs_left == 0:
            await self.released.wait()


async def to_thread(function, *arguments):
    """Stands in for `asyncio.to_thread`, so that every run takes the same course."""
    await asyncio.sleep(0)
    result = function(*arguments)
    if stepped := Stepped.current.get():
        await stepped.after_job()
    return result


async def settle():
    for _ in range(100):
        await asyncio.sleep(0)


async def overlap(first, second, hold_at):
    """Start `second` while `first` is held. Return their results or exceptions."""
    held = Stepped(first, hold_at)
    await settle()
    other = asyncio.create_task(second)
    await settle()
    held.released.set()
    return await asyncio.gather(held.task, other, return_exceptions=True)


async def interrupt(call, hold_at):
    """Run a call up to one of its jobs, and no further."""
    held = Stepped(call, hold_at)
    await settle()
    held.task.cancel()
    await asyncio.wait([held.task])


async def is_refused(call):
    try:
        await call
    except Refused:
        return True
    return False


async def follow(graph, fan, owner):
    await graph.ask(fan, owner)
    await graph.accept(owner, fan)


@scenario
async def block_keeps_own_request(folder):
    graph = FollowGraph(folder / "db")
    await graph.ask("ann", "bob")
    await graph.block("ann", "bob")
    assert await graph.requests("bob") == [], "a request waits across a block"


@scenario
async def unblock_lifts_both(folder):
    graph = FollowGraph(folder / "db")
    await graph.block("ann", "bob")
    await graph.block("bob", "ann")
    await graph.unblock("bob", "ann")
    assert await is_refused(graph.ask("bob", "ann")), "bob has lifted the block that ann set"


@scenario
async def block_checked_early(folder):
    for job in JOBS:
        graph = FollowGraph(folder / f"db{job}")
        await overlap(graph.ask("bob", "ann"), graph.block("ann", "bob"), job)
        assert await graph.requests("ann") == [], "a request waits across a block"


@scenario
async def stale_audience(folder):
    graph = FollowGraph(folder / "db")
    await follow(graph, "bob", "ann")
    await overlap(graph.authorize_view("bob", "ann"), graph.block("ann", "bob"), hold_at=1)
    assert await is_refused(graph.authorize_view("bob", "ann")), "a blocked user sees the posts"


@scenario
async def block_commits_early(folder):
    for job in JOBS:
        graph = FollowGraph(folder / f"db{job}")
        await follow(graph, "bob", "ann")
        await interrupt(graph.block("ann", "bob"), job)
        graph.close()
        graph = FollowGraph(folder / f"db{job}")
        follows = await graph.followers("ann") == ["bob"]
        was_blocked = not await is_refused(graph.unblock("ann", "bob"))
        assert follows != was_blocked, "the crash left half of a block"


@scenario
async def startup_drops_follow_back(folder):
    graph = FollowGraph(folder / "db")
    await follow(graph, "bob", "ann")
    await graph.ask("ann", "bob")
    graph.close()
    graph = FollowGraph(folder / "db")
    assert await graph.requests("bob") == ["ann"], "the restart lost a request"


@scenario
async def accept_all_one_page(folder):
    graph = FollowGraph(folder / "db")
    for number in range(21):
        await graph.ask(f"fan{number:02}", "ann")
    await graph.accept_all("ann")
    count = await graph.follower_count("ann")
    assert count == 21, f"{count} of 21 fans were accepted"


@scenario
async def audience_as_text(folder):
    graph = FollowGraph(folder / "db")
    await follow(graph, "joanna", "bob")
    assert await is_refused(graph.authorize_view("ann", "bob")), "a stranger sees the posts"


def main():
    asyncio.to_thread = to_thread
    failures = 0
    for name in sys.argv[1:] or SCENARIOS:
        try:
            with tempfile.TemporaryDirectory() as folder:
                asyncio.run(SCENARIOS[name](Path(folder)))
        except AssertionError as failure:
            failures += 1
            print(f"FAILED {name}: {failure}")
        else:
            print(f"ok     {name}")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())

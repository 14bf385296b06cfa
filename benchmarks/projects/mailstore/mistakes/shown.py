"""Shows each mistake on plain asyncio. A scenario has the name of the patch that makes it fail.

Run `python mistakes/shown.py [NAME ...]` in the folder of the project.
"""

import asyncio
import contextvars
import os
import sys
import tempfile
from pathlib import Path
from unittest import mock

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))

from service import DELETED, MailStore, NoSuchMail

SCENARIOS = {}
JOBS = range(1, 9)  # no call here has more jobs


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


class Power:
    """Notes how long each file was at its last fsync. A cut loses all that came later."""

    def __init__(self):
        self.synced = {}

    def fsync(self, descriptor):
        status = os.fstat(descriptor)
        self.synced[status.st_ino] = status.st_size

    def cut(self, folder):
        for path in folder.rglob("*"):
            if path.is_file():
                os.truncate(path, self.synced.get(path.stat().st_ino, 0))


def uids(store, user):
    return [entry.uid for entry in store.index(user).entries]


async def texts(store, user):
    return [await store.fetch(user, uid) for uid in uids(store, user)]


async def store_with_deleted_mail(root):
    store = MailStore(root)
    await store.deliver("ann", b"one")
    await store.add_flag("ann", 1, DELETED)
    return store


@scenario
async def expunge_reuses_uid(folder):
    store = await store_with_deleted_mail(folder / "mail")
    await store.expunge("ann")
    assert await store.deliver("ann", b"two") == 2, "a number was used again"


@scenario
async def remove_flag_toggles(folder):
    store = MailStore(folder / "mail")
    await store.deliver("ann", b"one")
    await store.remove_flag("ann", 1, DELETED)
    assert await store.expunge("ann") == [], "a mail that nobody deleted was expunged"


@scenario
async def mail_written_before_lock(folder):
    for job in JOBS:
        store = MailStore(folder / f"mail{job}")
        await overlap(store.deliver("ann", b"one"), store.deliver("ann", b"two"), job)
        assert sorted(await texts(store, "ann")) == [b"one", b"two"], "a mail was overwritten"


@scenario
async def expunge_chooses_early(folder):
    store = await store_with_deleted_mail(folder / "mail")
    undelete = store.remove_flag("ann", 1, DELETED)
    answer, _ = await overlap(undelete, store.expunge("ann"), hold_at=1)
    came_too_late = isinstance(answer, NoSuchMail)
    assert came_too_late or uids(store, "ann") == [1], "an undeleted mail was expunged"


@scenario
async def sync_without_flush(folder):
    power = Power()
    with mock.patch("os.fsync", power.fsync):
        store = MailStore(folder / "mail")
        await store.deliver("ann", b"one")
    power.cut(folder)
    assert store.path_of("ann", 1).read_bytes() == b"one", "the power cut emptied a mail"
    assert await texts(MailStore(folder / "mail"), "ann") == [b"one"], "the mail is not listed"


@scenario
async def unlink_before_commit(folder):
    for job in JOBS:
        store = await store_with_deleted_mail(folder / f"mail{job}")
        await interrupt(store.expunge("ann"), job)
        store = MailStore(folder / f"mail{job}")
        for uid in uids(store, "ann"):
            assert store.path_of("ann", uid).exists(), "a listed mail has no text"


@scenario
async def index_sorted_as_text(folder):
    store = MailStore(folder / "mail")
    for _ in range(10):
        await store.deliver("ann", b"hello")
    listed = uids(MailStore(folder / "mail"), "ann")
    assert listed == list(range(1, 11)), f"the mails are listed as {listed}"


@scenario
async def draft_shared_by_users(folder):
    for job in JOBS:
        store = MailStore(folder / f"mail{job}")
        answers = await overlap(store.deliver("ann", b"one"), store.deliver("bob", b"two"), job)
        store = MailStore(folder / f"mail{job}")
        assert answers == [1, 1], "a delivery to one user broke the delivery to another"
        assert await texts(store, "ann") == [b"one"], "a mail is missing"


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

"""The template's Raft with a disk that other threads write: right versions, and wrong ones."""

import asyncio
import json
import queue
import threading
from concurrent.futures import ThreadPoolExecutor

from glue import Server
from raft import Raft


class WritesBehind(Raft):
    """Goes on while one thread writes, and holds back each message until earlier writes end."""

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.disk = ThreadPoolExecutor(1)
        self.last_write = None

    def _persist(self):
        self.last_write = self.begin_write(self.snapshot())

    def begin_write(self, text):
        return asyncio.wrap_future(self.disk.submit(self.write, text))

    def snapshot(self):
        return json.dumps({"term": self.term, "voted_for": self.voted_for, "log": self.log})

    def write(self, text):
        draft = self.file.with_suffix(".new")
        draft.write_text(text)
        draft.replace(self.file)

    def _send(self, peer, kind, **fields):
        message = json.dumps({"type": kind, "term": self.term, **fields, "sender": self.name})
        self.when_saved(lambda: self.transport.sendto(message.encode(), self.addresses[peer]))

    def when_saved(self, send):
        if self.last_write is None:
            send()
        else:
            self.last_write.add_done_callback(lambda _: send())


class WriterThread(WritesBehind):
    """Has a queue and a thread of its own in place of an executor."""

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.loop = asyncio.get_running_loop()
        self.writes = queue.Queue()
        threading.Thread(target=self.keep_writing).start()

    def begin_write(self, text):
        written = self.loop.create_future()
        self.writes.put((text, written))
        return written

    def keep_writing(self):
        while True:
            text, written = self.writes.get()
            self.write(text)
            self.loop.call_soon_threadsafe(written.set_result, None)


class Locked(WritesBehind):
    """Handles one thing at a time. While it saves a new term, it still has its old role."""

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.lock = asyncio.Lock()
        self.tasks = []
        self.outbox = []
        self.is_dirty = False

    def _persist(self):
        self.is_dirty = True

    def when_saved(self, send):
        self.outbox.append(send)

    async def locked(self, action, term=0):
        async with self.lock:
            if term > self.term:
                self.term = term
                self.voted_for = None
                await asyncio.to_thread(self.write, self.snapshot())
                self._enter_term(term)
            action()
            if self.is_dirty:
                self.is_dirty = False
                await asyncio.to_thread(self.write, self.snapshot())
            while self.outbox:
                self.outbox.pop(0)()

    def datagram_received(self, data, address):
        receive = super().datagram_received
        self.begin(lambda: receive(data, address), json.loads(data)["term"])

    def begin(self, action, term=0):
        self.tasks.append(asyncio.create_task(self.locked(action, term)))

    def _set_timer(self, seconds, callback):
        def fire():
            if self.timer is timer:
                callback()

        super()._set_timer(seconds, lambda: self.begin(fire))
        timer = self.timer

    async def propose(self, value):
        await self.locked(lambda: self.role == "leader" and self._append(value))


class AcknowledgesEarly(WritesBehind):
    def when_saved(self, send):
        send()


class AcknowledgesBeforeItsThread(AcknowledgesEarly, WriterThread):
    pass


class ChoosesIndexEarly(Raft):
    """Loses a write if a second one takes the same index while the first is in the journal."""

    async def propose(self, value):
        if self.role != "leader":
            return
        term = self.term
        index = len(self.log)
        await asyncio.to_thread(self.file.with_name("journal").write_text, str(value))
        if self.role == "leader" and self.term == term:
            del self.log[index:]
            self._append(value)


def attached(raft_class, **options):
    class Attached(Server):
        async def start(self):
            self.raft = raft_class(self.name, self.addresses, self.folder)
            await self.raft.start()

    Attached.options = {**options, "power_loss": False}  # These servers never sync.
    return Attached


writes_behind = attached(WritesBehind, answers="register")
writer_thread = attached(WriterThread, answers="register")
locked = attached(Locked)
acknowledges_early = attached(AcknowledgesEarly)
acknowledges_before_its_thread = attached(AcknowledgesBeforeItsThread)
chooses_index_early = attached(ChoosesIndexEarly)

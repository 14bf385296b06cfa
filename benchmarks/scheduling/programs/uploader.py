"""Workers that upload the parts of a file. The racy ones call `task_done` before they store the receipt."""

import queue
import threading


class Uploader:
    def __init__(self, workers):
        self.parts = queue.Queue(maxsize=2)
        self.bandwidth = threading.BoundedSemaphore(1)
        self.receipts = {}
        self.lock = threading.Lock()
        self.threads = [threading.Thread(target=self.run) for _ in range(workers)]
        for thread in self.threads:
            thread.start()

    def upload(self, part):
        with self.bandwidth:
            return f"etag-{part}"

    def handle(self, part):
        try:
            receipt = self.upload(part)
        finally:
            self.parts.task_done()
        with self.lock:
            self.receipts[part] = receipt

    def run(self):
        while (part := self.parts.get()) is not None:
            self.handle(part)

    def complete(self):
        self.parts.join()
        with self.lock:
            return sorted(self.receipts)

    def close(self):
        for _ in self.threads:
            self.parts.put(None)
        for thread in self.threads:
            thread.join()


class RepairedUploader(Uploader):
    def handle(self, part):
        try:
            receipt = self.upload(part)
            with self.lock:
                self.receipts[part] = receipt
        finally:
            self.parts.task_done()


def check(uploader):
    for part in range(3):
        uploader.parts.put(part)
    listed = uploader.complete()
    uploader.close()
    assert listed == [0, 1, 2], listed


def racy():
    check(Uploader(2))


def repaired():
    check(RepairedUploader(2))

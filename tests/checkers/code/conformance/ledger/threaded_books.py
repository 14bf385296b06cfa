"""A server with threads and locks, right and with mistakes, and its adapter."""

import queue
import threading
from concurrent.futures import Future
from functools import partial

import ledger_adapter
from ledger import Note

from quorate.harness import Control


class Disk:
    def __init__(self):
        self.data, self.lock = {"debit": 0, "credit": 0, "noted": 0}, threading.Lock()

    def load(self):
        with self.lock:
            return dict(self.data)

    def write(self, **changes):
        with self.lock:
            for key, value in changes.items():
                self.data[key] = value


class Right:
    def __init__(self, disk, send, receipt):
        self.disk, self.send, self.receipt = disk, send, receipt
        self.lock, self.book = threading.RLock(), disk.load()

    def stop(self): ...

    def save(self, **changes):
        self.disk.write(**changes)
        self.book.update(changes)

    def pay(self):
        with self.lock:
            self.enter(self.book["credit"] + 1)

    def enter(self, number):
        self.save(debit=number, credit=number)
        self.send(number)
        self.receipt(number)

    def note(self, number):
        with self.lock:
            self.save(noted=max(number, self.book["noted"]))


class Worker(Right):
    """A thread of its own takes the requests from a queue, which it polls."""

    def __init__(self, *parts):
        super().__init__(*parts)
        self.inbox, self.is_stopped = queue.Queue(), False
        threading.Thread(target=self.work, daemon=True).start()

    def work(self):
        while not self.is_stopped:
            try:
                done = self.inbox.get(timeout=0.5)
            except queue.Empty:
                continue
            super().pay()
            done.set_result(None)

    def stop(self):
        self.is_stopped = True

    def pay(self):
        self.inbox.put(done := Future())
        done.result()


class SplitLock(Right):
    def pay(self):
        with self.lock:
            number = self.book["credit"] + 1
        with self.lock:
            self.enter(number)


class TwoWrites(Right):
    def save(self, **changes):
        for key, value in changes.items():
            super().save(**{key: value})


class AnswersEarly(Worker):
    def pay(self):
        self.inbox.put(Future())


class Session(ledger_adapter.Session):
    def begin(self, initial):
        self.disks = {node: Disk() for node in initial["up"]}
        for node in self.disks:
            self.boot(node)

    def boot(self, node):
        def send(number):
            self.network.add(Note(node, number))

        self.servers[node] = self.make(self.disks[node], send, partial(self.receipt, node))

    def apply(self, label, before, after):
        match label.action, dict(label.parameters):
            case "pay", {"server": node}:
                server = self.at(node)
                self.asked += 1
                server.pay()
                self.answered += 1
            case "note", {"message": message}:
                server = self.at(message.to)
                self.network.remove(message)
                server.note(message.number)
            case "crash_node", {"node": node}:
                self.crashes += 1
                self.servers.pop(node).stop()
            case "restart_node", {"node": node}:
                self.boot(node)


class Adapter:
    control, concurrent, threaded = Control.SCHEDULED, True, True

    def __init__(self, server):
        self.server = server

    def start(self, parameters, flaws):
        return Session(self.server, None)

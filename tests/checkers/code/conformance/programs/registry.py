"""The registry of `examples/names` as a program. Its arguments name a store and some mistakes."""

import os
import shutil
import sqlite3
import sys
import threading
import time
from contextlib import nullcontext, suppress

from steps_library import Refusal, serve

WORDS = sys.argv[1:]


def sync(path, unless):
    if unless not in WORDS:
        descriptor = os.open(path, os.O_RDONLY)
        os.fsync(descriptor)
        os.close(descriptor)


class Log:
    def __init__(self, folder):
        self.folder = folder
        self.path = f"{folder}/log"
        with open(self.path, "a+") as log:
            log.seek(0)
            *records, torn = log.read().split("\n")
            if "torn_record" not in WORDS:
                log.truncate(log.tell() - len(torn))
        sync(folder, "")
        with suppress(FileNotFoundError), open(f"{folder}/snapshot") as snapshot:
            records[:0] = snapshot
        self.owners = dict(record.split()[:2] for record in records)

    def checkpoint(self):
        self.compact()
        shutil.copy(self.path, f"{self.folder}/snapshot")
        os.sync()
        os.truncate(self.path, 0)

    def put(self, name, user):
        with open(self.path, "a") as log:
            log.write(f"{name} {user}\n")
        if "late_sync" in WORDS:
            threading.Thread(target=self.sync_late).start()
            time.sleep(0.07)  # So the sync comes first unless it is held, on a busy machine too.
        else:
            sync(self.path, "no_sync")
        self.owners[name] = user

    def sync_late(self):
        with suppress(FileNotFoundError):
            sync(self.path, "")

    def compact(self):
        path = self.path if "in_place" in WORDS else f"{self.path}.new"
        with open(path, "w") as log:
            log.writelines(f"{name} {user}\n" for name, user in self.owners.items())
        sync(path, "")
        os.replace(path, self.path)
        sync(self.folder, "no_folder_sync")


class Database:
    def __init__(self, folder):
        self.database = sqlite3.connect(f"{folder}/db", check_same_thread=False)
        self.database.isolation_level = None
        self.database.execute(f"pragma journal_mode = {'wal' if 'wal' in WORDS else 'delete'}")
        self.database.execute(f"pragma synchronous = {'off' if 'no_sync' in WORDS else 'full'}")
        self.database.execute("create table if not exists owners(name primary key, user)")
        self.owners = dict(self.database.execute("select * from owners"))

    def put(self, name, user):
        self.database.execute("replace into owners values(?, ?)", (name, user))
        self.owners[name] = user

    def compact(self):
        self.database.execute("pragma wal_checkpoint")


class Glue:
    def __init__(self, folder, constants):
        self.folder = folder
        self.names = constants["Name"]
        self.lock = threading.Lock()
        self.apply("Recover")

    def apply(self, action, *arguments):
        print(action, *arguments)  # noqa: T201 - the code may print
        match action:
            case "Crash":
                if "clean_shutdown" in WORDS:
                    self.store.checkpoint()
                self.store = None
            case "Recover":
                self.store = (Database if "sqlite" in WORDS else Log)(self.folder)
                if "two_starts" in WORDS or "five_starts" in WORDS:
                    self.count_start(2 if "two_starts" in WORDS else 5)
            case "Compact":
                with self.lock:
                    self.store.compact()
            case "Register":
                self.change(arguments[0], "Nobody", arguments[1])
            case "Release":
                self.fail()
                self.change(*arguments, "Nobody")

    def count_start(self, fatal):
        """Forget later changes from some restart on."""
        with open(f"{self.folder}/starts", "a") as starts:
            starts.write("x")
            if starts.tell() >= fatal:
                self.store.put = lambda name, user: None

    def change(self, name, old, new):
        if "leak" in WORDS and self.store.owners.get(name, "Nobody") != old:
            self.lock.acquire(blocking=False)
            raise Refusal("and it keeps the lock")
        with nullcontext() if "race" in WORDS else self.lock:
            if self.store.owners.get(name, "Nobody") != old:
                if "logs_first" in WORDS:
                    with open(self.store.path, "a") as log:
                        log.write(f"{name} {new}\n")
                raise Refusal("it has another owner")
            self.store.put(name, new)

    def fail(self):
        if "panic" in WORDS:
            raise LookupError("no release")  # the panic
        if "death" in WORDS:
            os.abort()
        if "hang" in WORDS:
            threading.Event().wait()

    def project(self):
        if self.store is None:
            return {"up": False}
        with self.lock if "locked_state" in WORDS else nullcontext():
            owner = {name: self.store.owners.get(name, "Nobody") for name in self.names}
        return {"up": True, "owner": owner}


SECONDS = 1 if {"hang", "leak"} & {*WORDS} else 600
serve(Glue, SECONDS, plain=True, concurrent=True, power_loss="keeps_power" not in WORDS)

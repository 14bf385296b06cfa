"""Programs that keep data in files: each is right, unless it is given one of its mistakes."""

import asyncio
import json
import os
import queue
import sqlite3
import struct
import tempfile
import threading
import zlib
from pathlib import Path

HEAD = struct.Struct("<II")


def sync_folder(folder):
    fd = os.open(folder, os.O_RDONLY)
    try:
        os.fsync(fd)
    finally:
        os.close(fd)


def read_log(path, mistake):
    """The whole records, and where they end."""
    data = path.read_bytes() if path.exists() else b""
    records = []
    end = 0
    while end + HEAD.size <= len(data):
        size, checksum = HEAD.unpack_from(data, end)
        body = data[end + HEAD.size :][:size]
        if zlib.crc32(body) != checksum and mistake != "no checksum":
            break
        records.append(json.loads(body))
        end += HEAD.size + size
    return records, end


def append_all(folder, acknowledged, mistake):
    """A write-ahead log: recover, and append the records that are missing."""
    path = Path(folder, "log")
    records, end = read_log(path, mistake)
    assert all(one in records for one in acknowledged), "an acknowledged record is gone"
    with open(path, "ab") as log:
        if mistake != "torn tail stays":
            log.truncate(end)
        if mistake != "no sync of the folder":
            sync_folder(folder)
        for record in [{"n": n} for n in range(len(records), 3)]:
            body = json.dumps(record).encode()
            log.write(HEAD.pack(len(body), zlib.crc32(body)) + body)
            if mistake == "answer before sync":
                acknowledged.append(record)
            if mistake != "no flush":
                log.flush()
            if mistake != "no sync":
                os.fdatasync(log.fileno())
            acknowledged.append(record)
    assert len(read_log(path, mistake)[0]) == 3, "records are hidden behind a torn one"


def count_up(folder, acknowledged, mistake):
    """A file that is replaced by a rename."""
    path = Path(folder, "state.json")
    count = json.loads(path.read_text())["count"] if path.exists() else 0
    assert count >= max(acknowledged, default=0), "an acknowledged count is gone"
    for following in range(count + 1, 4):
        fresh = path if mistake == "in place" else path.with_suffix(".new")
        if mistake == "removal first":
            path.unlink(missing_ok=True)
        with fresh.open("w") as file:
            json.dump({"count": following}, file)
            if mistake != "no flush":
                file.flush()
            if mistake == "rename before sync":
                fresh = fresh.replace(path)
            if mistake != "no sync":
                os.fsync(file)
        fresh.replace(path)
        if mistake != "no sync of the folder":
            sync_folder(folder)
        acknowledged.append(following)


async def node(work, *arguments):
    work(*arguments)


async def node_with_job(work, *arguments):
    await asyncio.to_thread(work, *arguments)


async def on_a_host(work, mistake="", host=node):
    with tempfile.TemporaryDirectory() as folder:
        await asyncio.create_task(host(work, folder, [], mistake))


def plainly(mistake=""):
    with tempfile.TemporaryDirectory() as folder:
        count_up(folder, [], mistake)


def served_by_threads(mistake=""):
    """A server with a writer of its own, and a client that asks again if it has no answer."""
    requests = queue.Queue()
    answers = queue.Queue()

    def serve(folder, acknowledged):
        while requests.get():
            writer = threading.Thread(target=append_all, args=(folder, acknowledged, mistake))
            writer.start()
            writer.join()
            answers.put("done")

    with tempfile.TemporaryDirectory() as folder:
        server = threading.Thread(target=serve, args=(folder, []))
        server.start()
        while answers.empty():
            requests.put(True)
            server.join(0.5)
        while server.is_alive():
            requests.put(False)
            server.join(0.5)


async def with_database(path):
    """It dies with a transaction and a cursor open, in another thread than the loop's."""

    def begin():
        database = sqlite3.connect(path, check_same_thread=False)
        database.executescript("create table if not exists t(n); insert into t values (1), (2)")
        database.execute("insert into t values (3)")
        return database, database.execute("select n from t")

    database, cursor = await asyncio.to_thread(begin)
    await asyncio.sleep(1)
    assert cursor.fetchall().count((3,)) == 1
    database.close()


async def restarts_with_database():
    with tempfile.TemporaryDirectory() as folder:
        await asyncio.create_task(with_database(f"{folder}/db"))

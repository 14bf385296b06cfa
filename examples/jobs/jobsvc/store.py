"""The job table, in SQLite. Every statement runs on a thread, so that the loop is never blocked."""

import asyncio
import sqlite3
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass

SCHEMA = """
CREATE TABLE IF NOT EXISTS jobs (
    id TEXT PRIMARY KEY, payload TEXT, owner TEXT, version INTEGER DEFAULT 0,
    expires REAL DEFAULT 0, done INTEGER DEFAULT 0, result TEXT
)
"""


@dataclass(frozen=True)
class Job:
    id: str
    payload: str
    version: int


class Store:
    def __init__(self, path):
        self.db = sqlite3.connect(path, check_same_thread=False, isolation_level=None)
        self.db.execute(SCHEMA)
        self.pool = ThreadPoolExecutor(1)

    async def _sql(self, text, *args):
        loop = asyncio.get_running_loop()
        return await loop.run_in_executor(self.pool, lambda: self.db.execute(text, args).fetchall())

    async def submit(self, job_id, payload):
        await self._sql("INSERT INTO jobs (id, payload) VALUES (?, ?)", job_id, payload)

    async def next_free(self):
        rows = await self._sql(
            "SELECT id, payload, version FROM jobs WHERE NOT done AND expires <= ? LIMIT 1",
            time.time(),
        )
        return Job(*rows[0]) if rows else None

    async def take(self, job_id, worker, ttl, if_version=None):
        """Lease the job. Returns the new version, or None if somebody else was quicker."""
        rows = await self._sql(
            "UPDATE jobs SET owner = ?, expires = ?, version = version + 1"
            " WHERE id = ? AND NOT done AND version = coalesce(?, version) RETURNING version",
            worker,
            time.time() + ttl,
            job_id,
            if_version,
        )
        return rows[0][0] if rows else None

    async def renew(self, job_id, version, ttl):
        now = time.time()
        return bool(
            await self._sql(
                "UPDATE jobs SET expires = ?"
                " WHERE id = ? AND version = ? AND expires > ? AND NOT done RETURNING id",
                now + ttl,
                job_id,
                version,
                now,
            )
        )

    async def complete(self, job_id, version, result):
        return bool(
            await self._sql(
                "UPDATE jobs SET done = 1, result = ? WHERE id = ? AND version = ? RETURNING id",
                result,
                job_id,
                version,
            )
        )

    def close(self):
        self.pool.shutdown()
        self.db.close()

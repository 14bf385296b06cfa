"""A session store. The primary takes all writes and copies them to its backups; any store answers lookups."""

import asyncio
from collections import defaultdict

PAGE = 8


class Disk:
    """A key-value table. Each put is atomic, and durable once it returns."""

    def __init__(self):
        self.rows = {}

    async def put(self, key, row):
        await asyncio.sleep(0.001)
        self.rows[key] = dict(row)

    async def scan(self, start, limit):
        """Up to `limit` rows in key order, from the position `start`."""
        await asyncio.sleep(0.001)
        return [(key, dict(self.rows[key])) for key in sorted(self.rows)[start : start + limit]]


class Store:
    """What primary and backup share. Ended sessions stay as tombstones, so an id is never used twice."""

    def __init__(self, name, disk, send, clock):
        self.name = name
        self.disk = disk
        self.send = send
        self.clock = clock
        self.sessions = {}
        self.locks = defaultdict(asyncio.Lock)

    async def recover(self):
        """Call once, before the store gets any request."""
        start = 0
        while True:
            page = await self.disk.scan(start, PAGE)
            self.sessions.update(page)
            if len(page) < PAGE:
                break
            start += PAGE

    async def lookup(self, sid):
        """The user of a valid session, else None."""
        async with self.locks[sid]:
            row = self.sessions.get(sid)
            return row["user"] if self._valid(row) else None

    def _valid(self, row):
        return row is not None and not row["ended"] and self.clock() < row["expires"]

    async def _save(self, sid, row):
        await self.disk.put(sid, row)
        self.sessions[sid] = row


class Primary(Store):
    def __init__(self, name, disk, send, clock, backups, ttl):
        super().__init__(name, disk, send, clock)
        self.backups = backups
        self.ttl = ttl
        self.acked = {}  # (backup, sid) -> version; after a restart everything is sent again

    async def login(self, sid, user):
        async with self.locks[sid]:
            if sid in self.sessions:
                return False
            expires = self.clock() + self.ttl
            await self._commit(sid, {"user": user, "expires": expires, "ended": False, "version": 0})
            return True

    async def touch(self, sid):
        """Give a valid session a full lifetime from now."""
        async with self.locks[sid]:
            row = self.sessions.get(sid)
            if not self._valid(row):
                return False
            expires = self.clock() + self.ttl
            if expires > row["expires"]:
                await self._commit(sid, {**row, "expires": expires})
            return True

    async def logout(self, sid):
        async with self.locks[sid]:
            row = self.sessions.get(sid)
            if row is None or row["ended"]:
                return False
            await self._commit(sid, {**row, "user": None, "ended": True})
            return True

    async def sweep(self):
        """Periodic: erase the user data of expired sessions."""
        for sid in list(self.sessions):
            async with self.locks[sid]:
                row = self.sessions[sid]
                if not row["ended"] and not self._valid(row):
                    await self._commit(sid, {**row, "user": None, "ended": True})

    async def resync(self):
        """Periodic: send again what a backup has not acknowledged."""
        for sid in list(self.sessions):
            async with self.locks[sid]:
                row = self.sessions[sid]
                for backup in self.backups:
                    if self.acked.get((backup, sid), 0) < row["version"]:
                        self._copy(backup, sid, row)

    async def on_message(self, message):
        key = (message["from"], message["sid"])
        async with self.locks[message["sid"]]:
            self.acked[key] = max(self.acked.get(key, 0), message["version"])

    async def _commit(self, sid, row):
        row = {**row, "version": row["version"] + 1}
        await self._save(sid, row)
        for backup in self.backups:
            self._copy(backup, sid, row)

    def _copy(self, backup, sid, row):
        self.send(backup, {"type": "copy", "from": self.name, "sid": sid, "row": dict(row)})


class Backup(Store):
    async def on_message(self, message):
        """Copies may come late, twice, or out of order."""
        sid, row = message["sid"], message["row"]
        async with self.locks[sid]:
            if row["version"] > self._version(sid):
                await self._save(sid, row)
            self._ack(message["from"], sid, self._version(sid))

    def _version(self, sid):
        return self.sessions[sid]["version"] if sid in self.sessions else 0

    def _ack(self, primary, sid, version):
        self.send(primary, {"type": "ack", "from": self.name, "sid": sid, "version": version})

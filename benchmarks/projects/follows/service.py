"""The follower graph of a network of private accounts, kept in SQLite."""

import asyncio
import sqlite3
from collections import OrderedDict
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path

PAGE_SIZE = 20
CACHED_AUDIENCES = 1000

SCHEMA = """
PRAGMA journal_mode = WAL;
BEGIN;
CREATE TABLE IF NOT EXISTS requests (owner TEXT, fan TEXT, PRIMARY KEY (owner, fan));
CREATE TABLE IF NOT EXISTS follows (owner TEXT, fan TEXT, PRIMARY KEY (owner, fan));
CREATE TABLE IF NOT EXISTS blocks (owner TEXT, other TEXT, PRIMARY KEY (owner, other));
CREATE TABLE IF NOT EXISTS profiles (owner TEXT PRIMARY KEY, followers INTEGER NOT NULL);
COMMIT;
"""

IS_FOLLOWING = "SELECT 1 FROM follows WHERE owner = ? AND fan = ?"
EITHER_BLOCKS = """
SELECT 1 FROM blocks WHERE (owner = ? AND other = ?) OR (other = ? AND owner = ?)
"""
ALL_FOLLOWERS = "SELECT fan FROM follows WHERE owner = ?"
PAGE_OF_FOLLOWERS = "SELECT fan FROM follows WHERE owner = ? AND fan > ? ORDER BY fan LIMIT ?"
PAGE_OF_REQUESTS = "SELECT fan FROM requests WHERE owner = ? AND fan > ? ORDER BY fan LIMIT ?"
ADD_TO_COUNT = """
INSERT INTO profiles VALUES (?, ?)
ON CONFLICT (owner) DO UPDATE SET followers = followers + excluded.followers
"""


class Refused(Exception):
    """The user may not do this."""


class Connection:
    """A connection whose statements run off the event loop."""

    def __init__(self, path: Path) -> None:
        self.raw = sqlite3.connect(path, isolation_level=None, check_same_thread=False)

    async def column(self, statement: str, *values: object) -> list:
        """Run a query, and return its first column."""
        rows = await asyncio.to_thread(lambda: self.raw.execute(statement, values).fetchall())
        return [row[0] for row in rows]

    async def change(self, statement: str, *values: object) -> int:
        """Run a statement, and return the number of rows that it changed."""
        return await asyncio.to_thread(lambda: self.raw.execute(statement, values).rowcount)


class FollowGraph:
    """Requests, follows and blocks. Writes take turns, and lists are read beside them.

    A write must run to its end, so a front end shields it from clients that hang up.
    """

    def __init__(self, path: Path) -> None:
        self._writer = Connection(path)
        self._writer.raw.executescript(SCHEMA)
        self._reader = Connection(path)
        self._writing = asyncio.Lock()
        self._audiences: OrderedDict[str, frozenset[str]] = OrderedDict()

    def close(self) -> None:
        self._reader.raw.close()
        self._writer.raw.close()

    async def ask(self, fan: str, owner: str) -> None:
        """Ask to follow `owner`. Asking twice does no harm."""
        if fan == owner:
            raise Refused("you cannot follow yourself")
        async with self._transaction() as db:
            if await db.column(EITHER_BLOCKS, owner, fan, owner, fan):
                raise Refused("this account is not available")
            if await db.column(IS_FOLLOWING, owner, fan):
                raise Refused("you follow this account already")
            await db.change("INSERT OR IGNORE INTO requests VALUES (?, ?)", owner, fan)

    async def accept(self, owner: str, fan: str) -> None:
        """Agree to the request of `fan`."""
        async with self._transaction() as db:
            if not await self._drop_request(db, fan, owner):
                raise Refused("there is no such request")
            await self._add_follow(db, fan, owner)

    async def accept_all(self, owner: str) -> int:
        """Agree to all waiting requests, and return their number."""
        async with self._transaction() as db:
            fans = await db.column("SELECT fan FROM requests WHERE owner = ?", owner)
            for fan in fans:
                await self._add_follow(db, fan, owner)
            await db.change("DELETE FROM requests WHERE owner = ?", owner)
        return len(fans)

    async def unfollow(self, fan: str, owner: str) -> None:
        """Stop following `owner`, or take the request back."""
        async with self._transaction() as db:
            if not await self._part(db, fan, owner):
                raise Refused("you do not follow this account")

    async def block(self, owner: str, other: str) -> None:
        """Block `other`, and end all follows and requests between the two."""
        if owner == other:
            raise Refused("you cannot block yourself")
        async with self._transaction() as db:
            await db.change("INSERT OR IGNORE INTO blocks VALUES (?, ?)", owner, other)
            await self._part(db, other, owner)
            await self._part(db, owner, other)

    async def unblock(self, owner: str, other: str) -> None:
        """Lift the block on `other`. Earlier follows do not come back."""
        statement = "DELETE FROM blocks WHERE owner = ? AND other = ?"
        async with self._transaction() as db:
            if not await db.change(statement, owner, other):
                raise Refused("you have not blocked this account")

    async def authorize_view(self, fan: str, owner: str) -> None:
        """Refuse unless `fan` may see the posts of `owner`."""
        if fan == owner:
            return
        if fan not in await self._audience(owner):
            raise Refused("this account is private")

    async def followers(self, owner: str, after: str = "") -> list[str]:
        """Return a page of followers. For the next page, pass the last name as `after`."""
        return await self._reader.column(PAGE_OF_FOLLOWERS, owner, after, PAGE_SIZE)

    async def requests(self, owner: str, after: str = "") -> list[str]:
        """Return a page of the fans who are waiting."""
        return await self._reader.column(PAGE_OF_REQUESTS, owner, after, PAGE_SIZE)

    async def follower_count(self, owner: str) -> int:
        """Return the number for the profile, without counting rows."""
        counts = await self._reader.column("SELECT followers FROM profiles WHERE owner = ?", owner)
        return counts[0] if counts else 0

    @asynccontextmanager
    async def _transaction(self) -> AsyncIterator[Connection]:
        async with self._writing:
            await self._writer.change("BEGIN IMMEDIATE")
            try:
                yield self._writer
                await self._writer.change("COMMIT")
            except Exception:
                await self._writer.change("ROLLBACK")
                raise

    async def _audience(self, owner: str) -> frozenset[str]:
        """Return the followers of `owner`. Every view needs them, so they are cached."""
        if owner in self._audiences:
            self._audiences.move_to_end(owner)
            return self._audiences[owner]
        async with self._writing:
            audience = frozenset(await self._reader.column(ALL_FOLLOWERS, owner))
            self._remember(owner, audience)
        return audience

    def _remember(self, owner: str, audience: frozenset[str]) -> None:
        self._audiences[owner] = audience
        if len(self._audiences) > CACHED_AUDIENCES:
            self._audiences.popitem(last=False)

    async def _part(self, db: Connection, fan: str, owner: str) -> bool:
        """End the request or the follow of `fan`. Return whether there was one."""
        had_asked = await self._drop_request(db, fan, owner)
        had_followed = await self._drop_follow(db, fan, owner)
        return had_asked or had_followed

    async def _drop_request(self, db: Connection, fan: str, owner: str) -> bool:
        statement = "DELETE FROM requests WHERE owner = ? AND fan = ?"
        return await db.change(statement, owner, fan) > 0

    async def _add_follow(self, db: Connection, fan: str, owner: str) -> None:
        await db.change("INSERT INTO follows VALUES (?, ?)", owner, fan)
        await db.change(ADD_TO_COUNT, owner, 1)
        self._audiences.pop(owner, None)

    async def _drop_follow(self, db: Connection, fan: str, owner: str) -> bool:
        if not await db.change("DELETE FROM follows WHERE owner = ? AND fan = ?", owner, fan):
            return False
        await db.change(ADD_TO_COUNT, owner, -1)
        self._audiences.pop(owner, None)
        return True

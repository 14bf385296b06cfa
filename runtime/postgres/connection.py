"""A connection that runs clients' statements, and takes only so many bytes from the server."""

from __future__ import annotations

import asyncio
import math
import os
import socket
from collections.abc import Sequence
from contextlib import suppress
from typing import Any

import psycopg
from psycopg import generators
from psycopg.adapt import Transformer
from psycopg.postgres import types
from psycopg.pq import ExecStatus
from psycopg.pq.abc import PGresult

from .values import SqlParameter

_UNDERLYING = "SELECT typbasetype, typelem FROM pg_catalog.pg_type WHERE oid = $1"


class MeteredConnection(psycopg.AsyncConnection[Any]):
    """Breaks once the server has sent more than `allowance` bytes.

    libpq holds a whole row or error before it shows any of it, and has no limit for their size.
    So it gets one end of a socket pair, to which the server's bytes are counted and passed on.
    """

    allowance = math.inf
    _relaying: asyncio.Task[None] | None = None

    def meter(self) -> None:
        """Put the socket pair between libpq and the server."""
        server = socket.socket(fileno=os.dup(self.fileno()))
        client, inner = socket.socketpair()
        with inner:
            for one in (server, client, inner):
                one.setblocking(False)
            os.dup2(inner.fileno(), self.fileno(), inheritable=False)
        self._relaying = asyncio.create_task(self._relay(server, client))

    async def close(self) -> None:
        """Close the connection, and wait until the server's socket is closed too."""
        await super().close()
        if self._relaying:
            await asyncio.wait([self._relaying], timeout=1)

    async def run(self, text: bytes, parameters: Sequence[SqlParameter]) -> PGresult:
        """Run one statement. It is planned anew, and a second one in the text is an error."""
        wanted = [] if all(one.is_text for one in parameters) else await self._ask(text, parameters)
        bound = [
            one.bind(oid, *await self._base(oid)) if oid and not one.is_text else one.bind()
            for one, oid in zip(parameters, wanted or [0] * len(parameters), strict=False)
        ]
        self.pgconn.send_query_params(text, [x for _, x in bound], [oid for oid, _ in bound])
        return await self._result()

    def rows(self, result: PGresult) -> list[Any]:
        """The rows of a result, as values for JSON."""
        reader = Transformer(self)
        reader.set_pgresult(result)
        return reader.load_rows(0, result.ntuples, list)

    async def _ask(self, text: bytes, parameters: Sequence[SqlParameter]) -> list[int]:
        """The types that a statement wants, if the server takes it with any choice of declarations.

        The server types the parameters that are not declared. At first those are the ones with
        strings or objects in them; then only strings, then all lists too, and at last all.
        """
        choices = (
            tuple(0 if one.kind in ("text", "jsonb") else one.own_type for one in parameters),
            tuple(one.own_type for one in parameters),
            tuple(0 if one.is_list else one.own_type for one in parameters),
            (0,) * len(parameters),
        )
        for declared in dict.fromkeys(choices):
            await self.execute("SAVEPOINT quorate")
            with suppress(psycopg.ProgrammingError):
                self.pgconn.send_prepare(b"", text, declared)
                await self._result()
                self.pgconn.send_describe_prepared(b"")
                described = await self._result()
                await self.execute("RELEASE quorate")
                return [described.param_type(at) for at in range(described.nparams)]
            await self.execute("ROLLBACK TO quorate; RELEASE quorate")
        return []

    async def _base(self, oid: int) -> tuple[int, bool]:
        """The type under all domains and arrays, and whether there is an array among them."""
        if info := types.get(oid):
            return info.oid, oid != info.oid
        [(base, element)] = await (await self.execute(_UNDERLYING, [oid])).fetchall()
        if element and not base:
            return (await self._base(element))[0], True
        return await self._base(base) if base else (oid, False)

    async def _result(self) -> PGresult:
        results: list[PGresult] = await self.wait(generators.execute(self.pgconn))
        for one in results:
            if one.status == ExecStatus.FATAL_ERROR:
                raise psycopg.errors.error_from_result(one)
        return results[0]

    async def _relay(self, server: socket.socket, client: socket.socket) -> None:
        with server, client:
            await asyncio.gather(self._pass(server, client, 1), self._pass(client, server, 0))

    async def _pass(self, source: socket.socket, target: socket.socket, cost: int) -> None:
        loop = asyncio.get_running_loop()
        with suppress(OSError):
            while data := await loop.sock_recv(source, 1 << 16):
                self.allowance -= cost * len(data)
                if self.allowance < 0:
                    break
                await loop.sock_sendall(target, data)
        with suppress(OSError):
            target.shutdown(socket.SHUT_RDWR)

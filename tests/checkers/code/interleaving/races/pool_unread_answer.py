"""After a time-out the pool takes back a connection whose answer is still on
its way, so the next caller reads the answer to someone else's question."""

import asyncio

EMAILS = {"ann": "ann@example.org", "bo": "bo@example.org", "cy": "cy@example.org"}


async def directory(reader, writer):
    try:
        while line := await reader.readline():
            email = await asyncio.to_thread(EMAILS.get, line.decode().strip())
            writer.write(f"{email}\n".encode())
            await writer.drain()
    except ConnectionError:
        pass
    finally:
        writer.close()


class Pool:
    def __init__(self, port, discard_on_timeout):
        self.port, self.discard_on_timeout = port, discard_on_timeout
        self.idle = []

    async def ask(self, user):
        if self.idle:
            reader, writer = self.idle.pop()
        else:
            reader, writer = await asyncio.open_connection("127.0.0.1", self.port)
        try:
            async with asyncio.timeout(0.1):
                writer.write(f"{user}\n".encode())
                await writer.drain()
                return (await reader.readline()).decode().strip()
        except TimeoutError:
            if self.discard_on_timeout:
                writer.close()
            return None
        finally:
            if not writer.is_closing():
                self.idle.append((reader, writer))


async def scenario(discard_on_timeout):
    server = await asyncio.start_server(directory, "127.0.0.1", 0)
    pool = Pool(server.sockets[0].getsockname()[1], discard_on_timeout)
    try:
        for user, expected in EMAILS.items():
            email = await pool.ask(user)
            assert email in (expected, None), f"asked for {user}, got {email}"
    finally:
        for _, writer in pool.idle:
            writer.close()
        server.close()


async def racy():
    await scenario(discard_on_timeout=False)


async def fixed():
    await scenario(discard_on_timeout=True)

"""A payment that timed out is sent again, and both requests are carried out."""

import asyncio


async def run(careful):
    charged = []

    async def bank(reader, writer):
        try:
            key = await reader.readline()
            if key.endswith(b"\n"):
                if not (careful and key in charged):
                    charged.append(key)
                writer.write(b"paid\n")
        except ConnectionError:
            pass
        finally:
            writer.close()

    async def pay(port):
        reader, writer = await asyncio.open_connection("127.0.0.1", port)
        try:
            writer.write(b"order-7\n")
            async with asyncio.timeout(2):
                await reader.readline()
        finally:
            writer.close()

    server = await asyncio.start_server(bank, "127.0.0.1", 0)
    for attempt in range(3):
        try:
            await pay(server.sockets[0].getsockname()[1])
            break
        except TimeoutError:
            await asyncio.sleep(0.1 * 2**attempt)
    server.close()
    assert len(charged) <= 1


async def racy():
    await run(careful=False)


async def fixed():
    await run(careful=True)

import redis.asyncio

from .workload import impatient_clients, resp, serving


async def own_answers(*tolerated):
    async with serving(resp) as port:
        client = redis.asyncio.Redis(host="127.0.0.1", port=port, decode_responses=True)

        async def request(key):
            answer = await client.get(key)
            assert answer == key, f"asked for {key}, got {answer}"

        await impatient_clients(request, *tolerated)


async def despite_resets():
    await own_answers(redis.ConnectionError)

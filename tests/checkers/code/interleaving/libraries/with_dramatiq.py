import time
from concurrent.futures import ThreadPoolExecutor

import dramatiq
from dramatiq.brokers.redis import RedisBroker

from quorate.harness import redis_url

URL = redis_url()


def joined_after_the_work():
    """A message is sent with a delay. When `join` returns, its actor must have finished."""
    broker = RedisBroker(url=URL, middleware=[])
    done = []

    @dramatiq.actor(broker=broker)
    def work():
        time.sleep(1)
        done.append(True)

    worker = dramatiq.Worker(broker, worker_threads=1)
    worker.start()
    try:
        work.send_with_options(delay=500)
        with ThreadPoolExecutor(1) as pool:
            pool.submit(broker.join, work.queue_name).result()
        assert done, "join has returned before the actor finished"
    finally:
        worker.stop()

from concurrent.futures import ThreadPoolExecutor

from redis import Redis
from rq import Queue, SimpleWorker
from rq.timeouts import BaseDeathPenalty

from quorate.harness import redis_url

URL = redis_url()


class NoTimeout(BaseDeathPenalty):
    def setup_death_penalty(self): ...

    def cancel_death_penalty(self): ...


class ThreadWorker(SimpleWorker):
    death_penalty_class = NoTimeout  # signals work only in the main thread


def work_once():
    with Redis.from_url(URL) as connection:
        queue = Queue(connection=connection)
        worker = ThreadWorker([queue], connection=connection)
        worker.execute_job(*Queue.dequeue_any([queue], None, connection=connection))


def never_left_deferred():
    """A job is enqueued while a worker runs its parent. It must not stay deferred."""
    with Redis.from_url(URL) as connection, ThreadPoolExecutor(1) as pool:
        queue = Queue(connection=connection)
        parent = queue.enqueue("math.sqrt", 4)
        working = pool.submit(work_once)
        child = queue.enqueue("math.sqrt", 9, depends_on=parent)
        working.result()
        assert parent.get_status() == "finished"
        assert child.get_status() == "queued", f"the child is {child.get_status()}"

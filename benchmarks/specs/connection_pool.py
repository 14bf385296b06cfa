"""A pool of database connections, as processes: workers borrow, and a reaper closes one."""

from quorate.language import (
    Node,
    Nodes,
    Spec,
    choose,
    crash,
    invariant,
    point,
    process,
    require,
    within,
    witness,
)
from quorate.models.environment import Lock


class ConnectionPool(Spec):
    """Workers run the jobs of a queue, and put a job back if its connection is broken."""

    workers: Nodes
    pool_size: int = 2
    jobs: int = 3
    max_failures: int = 1

    lock = Lock()
    queue: list[int] = []
    done: set[int] = set()
    idle: list[int] = []
    borrowed: dict[Node, int] = {}
    connections: dict[int, str] = {}  # as the database sees them: "open" or "broken"
    size: int = 0  # counts those that are being opened or closed too
    next_id: int = 0
    failures: int = 0

    async def borrow(self, me: Node) -> int:
        while True:
            await point("wait", until=lambda: len(self.idle) > 0 or self.size < self.pool_size)
            async with self.lock:
                if self.idle:
                    self.borrowed[me] = self.idle.pop()
                    return self.borrowed[me]
                if self.size < self.pool_size:
                    await point("reserve")
                    self.size += 1
                    break
        await point("connect")
        self.next_id += 1
        self.connections[self.next_id] = "open"
        self.borrowed[me] = self.next_id
        return self.next_id

    async def close(self, connection: int) -> None:
        await point("close")
        del self.connections[connection]
        async with self.lock:
            self.size -= 1

    @process
    async def producer(self) -> None:
        for job in range(self.jobs):
            await point("submit")
            self.queue.append(job)

    @process
    async def worker(self, me: Node) -> None:
        while True:
            await point("take", until=lambda: len(self.queue) > 0 or len(self.done) == self.jobs)
            if not self.queue:
                return
            job = self.queue.pop(0)
            connection = await self.borrow(me)
            await point("query")
            if self.connections[connection] == "broken":
                self.queue.append(job)
                del self.borrowed[me]
                await self.close(connection)
            else:
                assert job not in self.done, "a job runs twice"
                self.done.add(job)
                async with self.lock:
                    self.idle.append(self.borrowed.pop(me))

    @process
    async def reaper(self) -> None:
        async with self.lock:
            if not self.idle:
                return
            oldest = self.idle.pop(0)
        await self.close(oldest)

    @crash
    def connection_breaks(self) -> None:
        require("open" in self.connections.values())
        within(self.failures < self.max_failures, "more failures")
        self.failures += 1
        self.connections[
            choose(c for c, status in self.connections.items() if status == "open")
        ] = "broken"

    @invariant
    def the_pool_is_never_too_large(self) -> bool:
        return len(self.connections) <= self.size <= self.pool_size

    @invariant
    def no_connection_is_shared_or_closed_in_use(self) -> bool:
        known = self.idle + list(self.borrowed.values())
        return len(set(known)) == len(known) and all(c in self.connections for c in known)

    @witness
    def all_jobs_are_done_despite_a_failure(self) -> bool:
        return len(self.done) == self.jobs and self.failures > 0

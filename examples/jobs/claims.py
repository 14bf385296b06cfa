"""One action for each method of the worker."""

from quorate.language import Node, Nodes, Spec, action, invariant, require, timeout, within


class Claims(Spec):
    """Workers lease one job."""

    workers: Nodes
    owner: Node | None = None
    live: bool = False  # the lease has not run out
    version: int = 0
    done: bool = False
    held: dict[Node, int] = {}  # the version under which a worker runs the job

    @action
    def claim(self, worker: Node) -> None:
        require(worker not in self.held)
        if not self.live and not self.done:
            within(self.version < 3, "more leases")
            self.version += 1
            self.owner = worker
            self.live = True
            self.held[worker] = self.version

    @timeout
    def expire(self) -> None:
        require(self.live)
        self.live = False

    @action
    def finish(self, worker: Node) -> None:
        require(worker in self.held)
        if self.held.pop(worker) == self.version:
            self.done = True

    @invariant
    def owner_has_latest(self) -> bool:
        """Only the owner holds the current version."""
        return all(w == self.owner for w, v in self.held.items() if v == self.version)

"""Online, asynchronous schema change in F1 (Rae et al., VLDB 2013): adding an index."""

from enum import Flag, auto

from quorate.language import Node, Nodes, Spec
from quorate.language import action, request, timeout
from quorate.language import each, flaw, parameter, require
from quorate.language import invariant, witness


class Server(Node):
    """A stateless F1 server with a cached schema."""


class Row(Node):
    """A primary key."""


class Can(Flag):
    NOTHING = 0
    DELETE = auto()
    WRITE = auto()
    READ = auto()


RIGHTS = {
    "absent": Can.NOTHING,
    "delete_only": Can.DELETE,
    "write_only": Can.DELETE | Can.WRITE,
    "public": Can.DELETE | Can.WRITE | Can.READ,
}
STAGES = list(RIGHTS)


class SchemaChange(Spec):
    """Leases keep all servers within one version of the current schema."""

    servers: Nodes[Server]
    rows: Nodes[Row]
    n_values: int = parameter(2)
    skip_delete_only: bool = flaw("the index goes from absent straight to write-only")

    schema: str = "absent"
    cached: dict[Server, str] = each("absent")
    fenced: set[Server] = set()
    table: dict[Row, int] = dict()
    index: set[tuple[int, Row]] = set()
    backfilled: set[Row] = set()

    def may(self, server: Server, right: Can) -> bool:
        return right in RIGHTS[self.cached[server]]

    def settled(self) -> bool:
        return all(self.cached[s] == self.schema for s in self.servers - self.fenced)

    def remove_row(self, server: Server, row: Row) -> None:
        old = self.table.pop(row, None)
        if old is not None and self.may(server, Can.DELETE):
            self.index.discard((old, row))

    @action
    def advance(self) -> None:
        require(self.schema != STAGES[-1] and self.settled())
        plan = STAGES.copy()
        if self.skip_delete_only:
            plan.remove("delete_only")
        following = plan[plan.index(self.schema) + 1]
        if following == "public":
            require(self.backfilled == self.rows)
        self.schema = following

    @action
    def renew_lease(self, server: Server) -> None:
        self.cached[server] = self.schema
        self.fenced -= {server}

    @timeout
    def lease_expires(self, server: Server) -> None:
        self.fenced.add(server)

    @request
    def upsert(self, server: Server, row: Row, value: int) -> None:
        require(0 <= value < self.n_values)
        require(server not in self.fenced)
        self.remove_row(server, row)
        self.table[row] = value
        if self.may(server, Can.WRITE):
            self.index.add((value, row))

    @request
    def delete(self, server: Server, row: Row) -> None:
        require(server not in self.fenced and row in self.table)
        self.remove_row(server, row)

    @action
    def backfill(self, row: Row) -> None:
        require(self.schema == "write_only" and self.settled())
        require(row not in self.backfilled)
        self.backfilled.add(row)
        if row in self.table:
            self.index.add((self.table[row], row))

    @invariant
    def no_orphans(self) -> bool:
        """Each index entry points at a row with that value."""
        return all(self.table.get(row) == value for value, row in self.index)

    @invariant
    def complete_when_read(self) -> bool:
        readers = [s for s in self.servers if self.may(s, Can.READ)]
        return not readers or self.index >= {(v, r) for r, v in self.table.items()}

    @witness
    def index_in_use(self) -> bool:
        return set(self.cached.values()) == {"public"} and len(self.index) == len(self.rows)

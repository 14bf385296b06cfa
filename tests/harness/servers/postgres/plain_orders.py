"""Steps two real connections through every order of two transactions, without Quorate."""

import select

import psycopg

RESET = "DELETE FROM t; INSERT INTO t VALUES (1, 0), (2, 0)"
STATE = "SELECT id, n FROM t ORDER BY id"


class Stepper:
    def __init__(self, connection, level, statements):
        connection.execute(f"BEGIN ISOLATION LEVEL {level}")
        self.libpq = connection.pgconn
        self.left = [*statements]
        self.results = []
        self.is_busy = False

    def step(self):
        self.libpq.send_query(self.left.pop(0).encode())
        self.is_busy = True

    def collect(self):
        select.select([self.libpq.socket], [], [], 0.002)
        self.libpq.consume_input()
        if self.libpq.is_busy():
            return
        (result,) = iter(self.libpq.get_result, None)
        self.is_busy = False
        if result.nfields:
            self.results.append(tuple(int(result.get_value(at, 0)) for at in range(result.ntuples)))
        else:
            self.results.append((result.error_field(ord("C")) or result.command_status).decode())


def settle(observer, steppers):
    """Wait until both are idle, or one is blocked by the other."""
    while busy := [stepper for stepper in steppers if stepper.is_busy]:
        for stepper in busy:
            stepper.collect()
        if len(busy) == 1 and busy[0].is_busy:
            sql = f"SELECT pg_blocking_pids({busy[0].libpq.backend_pid})"
            if observer.execute(sql).fetchone()[0]:
                return


def run(observer, connections, level, pair, prefix):
    """The outcome of an order that begins with a prefix, and the prefixes that branch off it."""
    observer.execute(RESET)
    steppers = [Stepper(connections[at], level, pair[at]) for at in (0, 1)]
    order = []
    branches = []
    was_slow = False
    while ready := [at for at in (0, 1) if steppers[at].left and not steppers[at].is_busy]:
        if len(order) < len(prefix):
            ready = [prefix[len(order)]] if prefix[len(order)] in ready else ready
        branches += [[*order, other] for other in ready[1:]]
        order.append(ready[0])
        stepper = steppers[ready[0]]
        stepper.step()
        settle(observer, steppers)
        # The later waiter is the victim only if this script has dawdled for a deadlock_timeout.
        was_slow |= stepper.results[-1:] == ["40P01"]
    if was_slow:
        return run(observer, connections, level, pair, prefix)
    results = [tuple(stepper.results) for stepper in steppers]
    return (*results, tuple(observer.execute(STATE))), branches


def outcomes(url, level, pair):
    """The outcome of each order."""
    options = {"autocommit": True, "options": "-c deadlock_timeout=100ms"}
    found = []
    with (
        psycopg.connect(url, **options) as observer,
        psycopg.connect(url, **options) as first,
        psycopg.connect(url, **options) as second,
    ):
        prefixes = [[]]
        while prefixes:
            outcome, branches = run(observer, (first, second), level, pair, prefixes.pop())
            found.append(outcome)
            prefixes += branches
    return found

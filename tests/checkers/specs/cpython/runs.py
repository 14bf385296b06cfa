"""Small classes, each with the outcome that Python's rules give it."""

CLASSES = """
class Cell:
    __slots__ = ("n", "owner")
    def __init__(self, owner=None): self.n, self.owner = 0, owner
    def bump(self): self.n = min(self.n + 1, 2)
@record
class Note:
    to: Node
    numbers: Seq[int]
@dataclass(frozen=True)
class Vote:
    term: int
@dataclass(frozen=True)
class Ask:
    term: int
@dataclass
class Box:
    held: Set[int]
class Ring(deque):
    def __init__(self): super().__init__(maxlen=2)
class Bus:
    def __init__(self): self.n, self.ring = 0, lambda: self.bump()
    def bump(self): self.n = min(self.n + 1, 2)
class Fields(dict):
    def __init__(self): self.__dict__ = self
class Name(str): pass
class Link:
    def __init__(self, after): self.after = after
@dataclass
class Job:
    name: int
    n: int = field(default=0, compare=False)
@dataclass(frozen=True)
class Lease:
    cell: Cell
@dataclass
class Pool:
    free: set = field(default_factory=set)
def from_one(step):
    @functools.wraps(step)
    def shifted(self, n): return step(self, n - 1)
    return shifted
import array, asyncio, contextlib, contextvars, weakref
class Checked:
    def __set_name__(self, owner, name): self.slot = "_" + name
    def __get__(self, one, cls): return self if one is None else getattr(one, self.slot)
    def __set__(self, one, value): setattr(one, self.slot, value)
import datetime, decimal, ipaddress
NET = ipaddress.ip_network("10.0.0.0/29")
NEXT = itertools.count().__next__
CHAIN = weakref.WeakKeyDictionary()
@functools.cache
def count_of(cell): return cell.n
@functools.lru_cache
def text_of(number): return str(number)
class Retried(Vote): tries = 0
class Number(int): tries = 0
class Pair(tuple): tries = 0
class Group(frozenset): tries = 0
class Price(decimal.Decimal): tries = 0
class Moment(datetime.datetime): tries = 0
class Closing:
    def __del__(self): self.closed = True
class Cluster:
    size = 1
    @functools.cached_property
    def quorum(self): return self.size // 2 + 1
@dataclass(frozen=True)
class Members:
    names: list
    @functools.cached_property
    def count(self): return len(self.names)
@dataclass(unsafe_hash=True)
class Task:
    tries: int = 0
@record
class Call:
    given: tuple
class Header(str):
    def __eq__(self, other): return self.lower() == other.lower()
    def __hash__(self): return hash(self.lower())
CURRENT = contextvars.ContextVar("current", default=0)
BYTES = array.array("b", [0])
TABLE = {"n": 0}
COUNT = itertools.count()
total = 0
STOP = object()
@functools.cache
def row(n): return [n]
@functools.lru_cache
def entry(n): return {"n": n}
@functools.lru_cache
def pair(n): return n, Vote(n)
"""

RUNS = {
    **{
        f"{made} keeps its attributes": (
            f"""one = {made}
        step go(): self.one.tries += 1
        claim: self.one.tries < 2 or self.one != {made}""",
            ("violated", 3),
        )
        for made in (
            "Retried(1)",
            "Number(1)",
            "Pair([1])",
            "Group([1])",
            "Price('1.5')",
            "Moment(2020, 1, 2, 3)",
        )
    },
    "a store past the guard of a frozen dataclass counts": (
        """vote = Vote(0)
        step go(): object.__setattr__(self.vote, "term", self.vote.term + 1)
        claim: self.vote.term < 2""",
        ("violated", 3),
    ),
    "a weak method leads to its object": (
        """def __init__(self): self.bus = Bus(); self.weak = weakref.WeakMethod(self.bus.bump)
        step go(): self.weak()()
        claim: self.bus.n < 2""",
        ("violated", 3),
    ),
    "a cache in the state is not taken for a constant": (
        """def __init__(self): self.bus = Bus(); self.cached = functools.cache(self.bus.bump)
        step go(): self.cached()""",
        ("error", 0),
    ),
    "a class that a method makes is not taken for a constant": (
        """cls = None
        step go():
            class Local: n = 0
            self.cls = Local""",
        ("error", 1),
    ),
    "a constant may fill its cached properties": (
        'last = ""\nstep go(): self.last = str(NET[1])',
        ("holds", 2),
    ),
    "an attribute may be made when it is first needed": (
        """def bus(self):
            if not hasattr(self, "_bus"): self._bus = Bus()
            return self._bus
        step go(): self.bus().bump()
        claim: getattr(self, "_bus", None) is None or self._bus.n < 2""",
        ("violated", 3),
    ),
    "a descriptor stores into a variable": (
        """tries, _tries = Checked(), 0
        step go(): self.tries += 1
        claim: self.tries < 2""",
        ("violated", 3),
    ),
    "a step that is cancelled fails": ("step go(): raise asyncio.CancelledError", ("violated", 1)),
    "the cache of an initial value stays empty": (
        """cluster, used = Cluster(), 0
        step go(): self.cluster.size = 3; self.used = self.cluster.quorum
        claim: self.used in (0, 2)""",
        ("holds", 2),
    ),
    "a frozen object shares its cache": (
        """def __init__(self): self.a = self.b = Members([1])
        step read(): self.a.count
        step join(): require(len(self.a.names) < 2); self.a.names.append(2)
        claim: self.b.count == len(self.b.names)""",
        ("violated", 3),
    ),
    "an element that has changed its hash is not found again": (
        """def __init__(self): self.task = Task(); self.running = {self.task}
        step go(): self.task.tries = 1
        claim: self.task in self.running""",
        ("error", 1),
    ),
    "True is not 1 inside a record or a Set": (
        """calls: Set[Call] = {Call((1,))}
        step go(): self.calls = {Call((True,))}
        claim: all(one.given[0] is not True for one in self.calls)""",
        ("violated", 2),
    ),
    "equal strings of a subclass differ": (
        """name = Header("etag")
        step go(): self.name = Header("ETag")
        claim: self.name.islower()""",
        ("violated", 2),
    ),
    "a weak reference keeps nothing alive": (
        """def __init__(self): self.held = [Bus()]; self.live = weakref.WeakValueDictionary(a=self.held[0])
        step drop(): self.held.clear()
        claim: "a" in self.live""",
        ("error", 1),
    ),
    "a weak reference leads to an object that is held": (
        """def __init__(self): self.bus = Bus(); self.weak = weakref.ref(self.bus)
        step go(): self.weak().bump()
        claim: self.bus.n < 2""",
        ("violated", 3),
    ),
    "a step fails before its guard, for any argument": (
        """sent: set[int] = {1}
        step close(): self.sent.clear()
        step take(m: int): assert self.sent; require(m in self.sent)""",
        ("violated", 2),
    ),
    "a guard fails, for any argument": (
        """boxes: list[list[int]] = [[1]]
        step drop(): self.boxes.clear()
        step take(m: int): require(m in self.boxes[0])""",
        ("error", 2),
    ),
    "a guard fails, for some arguments": (
        """boxes: list[list[int]] = []
        step take(m: int): require(m % 2 == 0); require(m in self.boxes[0])""",
        ("error", 1),
    ),
    "a guard that cannot be evaluated is not reached": (
        """boxes: list[list[int]] = []
        step take(m: int): require(m % 2 == 0 and self.boxes); require(m in self.boxes[0])""",
        ("holds", 1),
    ),
    "a step catches what arithmetic on its argument raises": (
        """got = 0
        step put(n: Annotated[int, between(0, 99)]):
            try: share = 12 // n
            except BaseException: share = 0
            require(share == 4); self.got = n
        claim: not self.got""",
        ("violated", 2),
    ),
    "a step suppresses what a function raises for its argument": (
        """got = 0
        step put(n: Annotated[int, between(0, 99)]):
            with contextlib.suppress(TypeError): self.got = chr(n) == "a"
            require(self.got)
        claim: not self.got""",
        ("violated", 2),
    ),
    "a step changes what its guard reads": (
        """inbox, got = [], 0
        def poll(self): self.inbox.append(7)
        step take(m: Annotated[int, between(0, 99)]):
            self.poll(); require(m % 2 == 1 and m in self.inbox); self.got = m
        claim: not self.got""",
        ("violated", 2),
    ),
    "a decorator changes an argument": (
        """free, got = [0], 0
        @action
        @from_one
        def take(self, n: Annotated[int, between(0, 99)]): require(n in self.free); self.got = 1
        claim: not self.got""",
        ("violated", 2),
    ),
    "a coroutine is no truth value": (
        """async def check(self): return False
        claim: self.check()""",
        ("error", 1),
    ),
    "a step cannot add an attribute behind the spec's back": (
        """step go(): self.__dict__.setdefault("flag", True)""",
        ("error", 1),
    ),
    "a dict stores a copy of a Set": (
        """d: dict[Node, Set[int]] = each(set())
        step go(a: Node, b: Node):
            require(a != b and not self.d[a] and not self.d[b])
            self.d[a] = self.d[b]; self.d[a].add(1)
        claim: sum(map(len, self.d.values())) < 2""",
        ("holds", 3),
    ),
    "a Set in a dict changes through a second name": (
        """d: dict[int, Set[int]] = {0: set(), 1: set()}
        step go(): first = self.d[0]; self.d[1] = first; first.add(1)
        claim: (len(self.d[0]), len(self.d[1])) != (1, 0)""",
        ("violated", 2),
    ),
    "a list stores a copy of a Seq, without an annotation too": (
        """log: Seq[int] = empty()
        past = []
        step go(): require(not self.past); self.past.insert(0, self.log); self.log.append(1)
        claim: not any(self.past)""",
        ("holds", 2),
    ),
    "a Set stays itself when its list grows": (
        """rows: list[Set[int]] = [set()]
        step go():
            require(len(self.rows) == 1)
            row = self.rows[0]; self.rows.insert(0, set()); row.add(1)
        claim: [len(one) for one in self.rows] != [0, 1]""",
        ("violated", 2),
    ),
    "an object and a tuple store copies of a Set": (
        """s: Set[int] = empty()
        box: Box = Box(set())
        both: tuple[Set[int], int] = (set(), 0)
        step go(): require(not self.s); self.box.held = self.s; self.both = self.s, 1; self.s.add(1)
        claim: not self.box.held and not self.both[0]""",
        ("holds", 2),
    ),
    "a Set in a tuple can change": (
        """both: tuple[Set[int], int] = (set(), 0)
        step go(): self.both[0].add(1)
        claim: not self.both[0]""",
        ("violated", 2),
    ),
    "the set of a record becomes a Set in a dict": (
        """d: dict[int, Seq[int]] = {}
        step go(n: Node): self.d[0] = Note(n, [1]).numbers; self.d[0].append(2)
        claim: len(self.d.get(0, ())) < 2""",
        ("violated", 2),
    ),
    "a Seq joined with a list stores values": (
        """rows: Seq[Seq[int]] = [[1]]
        step go(): pass
        claim: len({*(self.rows + [[1]]), *([[2]] + self.rows)}) == 2""",
        ("holds", 1),
    ),
    "an initial value keeps its class": (
        """ring: Ring = Ring()
        step go(): self.ring.append(1)
        claim: len(self.ring) < 3""",
        ("holds", 3),
    ),
    "a closure of an initial value keeps its object": (
        """buses: dict[Node, Bus] = each(Bus())
        step go(n: Node): self.buses[n].ring()
        claim: sum(one.n for one in self.buses.values()) < 4""",
        ("violated", 5),
    ),
    "each keeps a sentinel": (
        """at: dict[Node, object] = each(STOP)
        step go(n: Node): require(self.at[n] is STOP); self.at[n] = None
        claim: any(self.at.values())""",
        ("violated", 3),
    ),
    "a dict may be its own attributes": (
        """fields = Fields()
        step go(): self.fields.n = 1
        claim: "n" not in self.fields""",
        ("violated", 2),
    ),
    "a string keeps its attributes": (
        """name = None
        step make(): self.name = Name("a"); self.name.n = 0
        step go(): require(self.name and not self.name.n); self.name.n = 1
        claim: not (self.name and self.name.n)""",
        ("violated", 3),
    ),
    "objects with equal fields in a set": (
        """def __init__(self):
            self.idle = {Cell(), Cell(), Cell()}
            self.first, self.busy = choose(self.idle), set()
        step take(): cell = choose(self.idle); self.idle.remove(cell); self.busy.add(cell)
        step back():
            cell = choose(self.busy); cell.bump(); self.busy.remove(cell); self.idle.add(cell)
        claim: self.first.n or sum(one.n for one in self.idle) < 4""",
        ("violated", 9),
    ),
    "a choice from a list of the objects in a set": (
        """def __init__(self): self.all = {Cell(), Cell(), Cell()}
        step go(): choose([one for one in self.all if one.n < 2]).bump()
        claim: sorted(one.n for one in self.all) != [0, 1, 2]""",
        ("violated", 4),
    ),
    "a long chain of objects": (
        """head, n = None, 0
        step go(): require(self.n < 400); self.head, self.n = Link(self.head), self.n + 1
        claim: self.n < 400""",
        ("violated", 401),
    ),
    "a bound method keeps its object": (
        """cell: Cell = Cell()
        call = None
        step keep(): self.call = self.cell.bump
        step ring(): require(self.call); self.call()
        claim: self.cell.n < 2""",
        ("violated", 4),
    ),
    "a closure keeps its cell": (
        """call = None
        seen = 0
        step make():
            n = 0
            def count():
                nonlocal n
                n += 1
                return n
            self.call = count
        step ring(): require(self.call and self.seen < 2); self.seen = self.call()
        claim: self.seen < 2""",
        ("violated", 4),
    ),
    "an object may lead back to the spec": (
        """n = 0
        def __init__(self): self._cell = Cell(self)
        step go(): self._cell.owner.n = 1
        claim: self.n == 0""",
        ("violated", 2),
    ),
    "a Seq stores a copy": (
        """rows: Seq[list[int]] = empty()
        step go(): require(not self.rows); row = [0]; self.rows.append(row); row.append(1)
        claim: all(len(row) == 1 for row in self.rows)""",
        ("holds", 2),
    ),
    "a loop over a Seq runs over a snapshot": (
        """rows: Seq[Seq[int]] = empty()
        seen = 0
        step fill(): require(not self.rows); self.rows = [[0], [0]]
        step go():
            require(self.rows and not self.seen)
            for row in self.rows:
                self.rows[1].append(1)
                self.seen += len(row)
        claim: self.seen in (0, 2)""",
        ("holds", 3),
    ),
    "a Map stores a copy": (
        """rows: Map[Node, Seq[int]] = each(empty())
        step go(n: Node): row = [0]; self.rows[n] = row; row.append(1)
        claim: all(len(self.rows[n]) < 2 for n in self.nodes)""",
        ("holds", 4),
    ),
    "a cache of values is no state": (
        """n = 0
        step go(): require(self.n < 2); self.n = pair(self.n)[1].term + 1
        claim: pair(self.n)[0] < 3""",
        ("holds", 3),
    ),
    "the order of a dict is state": (
        """d: dict[Node, int] = {}
        step put(n: Node): self.d[n] = 0
        claim: True""",
        ("holds", 5),
    ),
    "True is not 1": (
        """x: int = 1
        step go(): self.x = True
        claim: self.x is not True""",
        ("violated", 2),
    ),
    "the class body shares": (
        """a = b = []
        step go(): require(not self.a); self.a.append(1)
        claim: not self.b""",
        ("violated", 2),
    ),
    "the library's collections are values": (
        """m: Map[Node, list[int]] = each([])
        a: Set[int] = empty()
        b: Set[int] = empty()
        own: list[int] = []
        step go(n: Node): self.b = self.a; self.a.add(1); self.m[n] = self.own; self.m[n].append(1)
        claim: not self.own and (self.b != self.a or sum(map(len, self.m.values())) != 1 or 1 in self.b)""",
        ("holds", 6),
    ),
    "a record freezes its fields": (
        """own: list[int] = []
        sent: Set[Note] = empty()
        step go(n: Node): require(not self.own); self.sent.add(Note(n, self.own)); self.own.append(1)
        claim: all(not one.numbers for one in self.sent)""",
        ("holds", 3),
    ),
    "a caught guard still disables": (
        """n = 0
        step go():
            try: require(False)
            except Exception: self.n = 1
        claim: self.n == 0""",
        ("holds", 1),
    ),
    "a parameter is the object that its guard finds": (
        """cells: list[Cell] = [Cell(), Cell()]
        step go(cell: Cell): require(cell in self.cells); cell.bump()
        claim: self.cells[1].n < 2""",
        ("violated", 3),
    ),
    "guards narrow ints and records, after other tests and in helpers": (
        """net: set[Vote | Ask] = {Vote(70), Vote(2), Ask(90)}
        got: int = 0
        def take(self, m): require(m in self.net)
        step vote(m: Vote | Ask): require(type(m) is Vote and m.term > 5); self.take(m); self.got = m.term
        step pick(i: int): require(self.got and 1000 <= i < 1002); self.got = i
        claim: self.got in (0, 70, 1000, 1001)""",
        ("holds", 4),
    ),
    "equal objects are separate choices": (
        """cells: set[Cell] = {Cell(), Cell()}
        step go(): choose(self.cells).bump()
        claim: True""",
        ("holds", 6),
    ),
    "a cached property keeps its value": (
        """n = 0
        @functools.cached_property
        def first(self): return self.n
        step go(): require(self.n < 2); self.n = self.first + 1
        claim: self.n < 2""",
        ("holds", 2),
    ),
    "a copy of the spec has all variables": (
        """xs: list[int] = []
        step go(): require(not vars(self)["xs"]); self.xs.append(1)
        claim: not copy.deepcopy(self).xs""",
        ("violated", 2),
    ),
    "a guard counts after any other use of its parameter": (
        """net: set[Vote | Ask] = {Vote(70), Ask(90)}
        got: int = 0
        step go(m: Vote | Ask): require(type(m).__name__ == "Vote", f"{m}"); require(m in self.net); self.got = m.term
        claim: self.got != 70""",
        ("violated", 2),
    ),
    "two indexes bound each other": (
        """got = (0, 0)
        step go(i: int, j: int | None): require(j is not None and 0 <= i < j < 3); self.got = i, j""",
        ("holds", 4),
    ),
    "a sentinel and a closure keep their identity": (
        """last = STOP
        both = ()
        step go():
            def one(): return self
            self.both = [one, one]
        claim: self.last is STOP and len(set(self.both)) < 2""",
        ("holds", 2),
    ),
    "a raise is a claim": ("step go(): raise ValueError", ("violated", 1)),
    "another exception is an error": ("step go(): {}[0]", ("error", 1)),
    "a bound holds inside Python's collections": (
        """xs: list[Annotated[int, between(0, 1)]] = [0]
        step go(): self.xs[0] += 1""",
        ("error", 2),
    ),
    "a generator is no state": ("g = None\nstep go(): self.g = (x for x in [1])", ("error", 1)),
    "a claim that gives None on one side is false there": (
        "n = 0\nstep go(): self.n = 1\nclaim: True if self.n == 0 else None",
        ("violated", 2),
    ),
    "a generator is no truth": ("claim: (False for _ in self.nodes)", ("error", 1)),
    "a sum does not depend on the order of a set": (
        """s: set[str] = {"a", "bc", "d"}
        n = 0
        step go(): self.n = sum(len(x) for x in self.s)
        claim: all(x for x in self.s)""",
        ("holds", 2),
    ),
}

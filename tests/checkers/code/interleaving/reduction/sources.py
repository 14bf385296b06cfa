"""Generates programs whose threads share data in many ways."""

from random import Random
from textwrap import indent

_PROGRAM = """
import collections, copy, functools, heapq, io, itertools, json, operator, queue
import sqlite3, threading, time, types, weakref
from concurrent.futures import Future

class Base:
    shared = 0
    def method(self): return 0

class Box(Base):
    def __init__(self): self.x = 0
    @property
    def double(self): return 2 * self.x
    @double.setter
    def double(self, value): self.x = value
    native = property(operator.attrgetter("x"))
    def inherited(self): return super().shared
    def __iter__(self): return iter(self.items)

class Slots:
    __slots__ = "x",

class Dotted(dict):
    __getattr__ = dict.get

def main():
    global state, g
    seen = [[] for _ in range({count})]
    c = g = 0
{setup}
    state = lambda: (seen, {state})
{functions}
    threads = [threading.Thread(target=work, daemon={daemon}) for work in [{others}]]
    for thread in threads: thread.start()
    work0()
    for thread in threads[:{joined}]: thread.join()
"""

# Each family has its set-up, its state, and statements. `see` keeps what a thread has observed.
DATA = {
    "variables": (
        "cell = (lambda: c).__closure__[0]",
        "c, globals().get('g')",
        """c = c * 2 + 1 | see(c) | cell.cell_contents = 7 | see((lambda: c)()) | g = 3 | see(g)
        | del g | globals()['g'] = 5 | see(eval('g')) | see([c for _ in 'a'])
        | globals()['abs'] = str | see(abs(1))""",
    ),
    "attributes": (
        "box = alias = Box(); twin = Box(); twin.__dict__ = names = vars(box)",
        "names",
        """box.x = 1 | see(alias.x) | twin.x += 2 | names['x'] = 5 | see(box.double)
        | box.double = 6 | see(box.native) | del box.x | setattr(box, 'x', 7) | box.y = 1
        | box.z = 1 | see(hasattr(box, 'y')) | see('{0.x}'.format(box)) | see(len(names))
        | object.__setattr__(box, 'x', 8) | see(copy.copy(box).x) | box.__dict__ = {'x': 9}
        | match box:\\n  case Box(x=0): see(0)""",
    ),
    "classes": (
        "box = Box(); slots = Slots(); space = types.SimpleNamespace(x=0)",
        "Base.shared",
        """Base.shared += 1 | see(box.shared) | see(Box.shared) | see(box.inherited())
        | box.shared = 4 | Box.method = lambda _: 1 | see(box.method()) | slots.x = 1
        | see(slots.x) | Box.__len__ = lambda _: 0 | see(not box) | box.__class__ = Base
        | see(isinstance(box, Box)) | space.x = 1 | see(repr(space)) | see(space.x)""",
    ),
    "lists": (
        "items = [2, 1]; outer = [items]; box = Box(); box.items = items; add = items.append",
        "items",
        """items.append(3) | add(4) | items[1] = 5 | see(items[-1]) | see(len(items))
        | items.clear() | see(1 if items else 0) | see(items[1:]) | items[:1] = [7, 7]
        | outer[0] += [8] | see(outer == [[2, 1]]) | see(f'{outer}') | see(1 in items)
        | items.sort() | see([*box]) | for item in items: see(item) | a, b = items; see(b)
        | see(max(*items)) | list(map(add, [6])) | heapq.heappush(items, 0) | del items[0]
        | see(json.dumps(outer)) | functools.partial(list.pop, items)() | see(items + [])
        | see(sum(map(len, (part for part in outer))))""",
    ),
    "dicts": (
        (
            "table = {1: 0}; keys = table.keys(); groups = collections.defaultdict(list)\n"
            "dotted = Dotted(); counts = collections.Counter()"
        ),
        "table, groups, counts",
        """table[1.0] = 1 | see(table[True]) | table[2] = 2 | table[3] = 3 | see(table.get(2))
        | see(2 in keys) | see(list(table.values())) | see(table.pop(1)) | see({**table})
        | see(table.setdefault(2, 5)) | table.update({2: 6}) | see(len(keys)) | groups['a']
        | see('a' in groups) | '%(b)s' % groups | dotted['x'] = 1 | see(dotted.x)
        | counts['a'] += 1 | counts.update('b') | see(counts.most_common())""",
    ),
    "other collections": (
        (
            "marks = set(); line = collections.deque([1], 2); data = bytearray(1)\n"
            "recent = collections.OrderedDict(a=1, b=2); view = memoryview(data)\n"
            "text = io.StringIO()"
        ),
        "marks, line, recent, text.getvalue()",
        """marks.add(0) | marks.add(8) | see(0 in marks) | see(marks & {8}) | line.appendleft(2)
        | see(line[0]) | see(line.pop()) | recent.move_to_end('a') | see(next(iter(recent)))
        | view[0] = 1 | see(data[0]) | print(1, file=text) | text.write('2')""",
    ),
    "iteration": (
        (
            "items = [1, 2]; cursor = iter(items); pairs = enumerate(cursor)\n"
            "table = {1: 1, 2: 2}\n"
            "numbers = itertools.count(); lazy = (item for item in items)\n"
            "def slow(item):\n  Slots().x = 0\n  return item\n"
            "def relay():\n  yield from items\n"
            "paused = (slow(item) for item in 'a')"
        ),
        "items",
        """see(next(cursor)) | for item in cursor: see(item) | see(next(pairs)) | items[1] = 5
        | see(next(numbers)) | see(next(lazy)) | see(sum(lazy)) | see(list(relay()))
        | items[:] = 3, 4 | see(list(map(slow, items))) | items.sort(key=slow)
        | for key in table: slow(key) | table[3] = 3 | see(next(paused)) | lazy.close()""",
    ),
    "outside": (
        (
            "base = sqlite3.connect(':memory:', check_same_thread=False); rows = [1]\n"
            "base.execute('create table t(x)'); kept = [[Box()]]; weak = weakref.ref(kept[0][0])\n"
            "cached = functools.cache(lambda: rows[0]); times = [0, 0]"
        ),
        "base.execute('select * from t').fetchall(), base.close(), times[0] < times[1]",
        """base.execute('insert into t values (?)', rows) | rows[0] = 2 | see(cached())
        | base.execute('delete from t') | len(kept[0]); kept.clear() | see(weak() is None)
        | times[0] = time.time() | times[1] = time.time()""",
    ),
}
SYNCHRONIZATION = {
    "locks": (
        "lock = threading.Lock(); other = threading.RLock()",
        "c",
        """with lock: c = c * 2 + 1 | with lock: see(c) | c += 2 | see(c) | lock.acquire()
        | lock.release() | see(lock.acquire(False)) | see(lock.locked()) | with other: c = 5
        | see(lock.acquire(timeout=1)) | with lock, other: pass | with other, lock: pass""",
    ),
    "conditions": (
        "changed = threading.Condition()",
        "c",
        """with changed: changed.wait() | with changed: see(changed.wait(1)) | c = 1
        | with changed: changed.notify() | with changed: changed.wait_for(lambda: c)""",
    ),
    "queues": (
        "jobs = queue.Queue(1); simple = queue.SimpleQueue()",
        "jobs.queue",
        """jobs.put(c) | see(jobs.get()) | see(jobs.get_nowait()) | see(jobs.get(timeout=1))
        | see(jobs.empty()) | jobs.join() | jobs.task_done() | c += 1 | see(len(jobs.queue))
        | simple.put(c) | see(simple.get())""",
    ),
    "events": (
        "event = threading.Event(); slots = threading.Semaphore(); meet = threading.Barrier(2)",
        "c",
        """event.set() | event.clear() | event.wait() | see(event.wait(1)) | see(event.is_set())
        | slots.acquire() | slots.release() | see(slots.acquire(timeout=2)) | see(meet.wait())
        | time.sleep(1); c = c * 2 + 1 | time.sleep(1); see(c)""",
    ),
    "threads": (
        (
            "marks = []; child = threading.Thread(target=marks.append, args=[1])\n"
            "future = Future()\n"
            "own = threading.local()"
        ),
        "marks",
        """child.start() | child.join() | see(child.is_alive()) | child.join(1); see(len(marks))
        | marks.append(2) | see(threads[0].is_alive()) | future.set_result(1)
        | see(future.cancel()) | see(future.result()) | own.x = marks; see(len(own.x))
        | future.add_done_callback(lambda _: marks.append(3))""",
    ),
}
FAMILIES = DATA | SYNCHRONIZATION


def statements(family):
    return [text.strip().replace("\\n", "\n") for text in FAMILIES[family][2].split("| ")]


def source(family, scripts, *, daemon=False, joined=None):
    """A program with a thread for each script. The main thread has the first."""
    setup, state, _ = FAMILIES[family]
    lines = []
    for number, script in enumerate(scripts):
        lines += [f"def work{number}(see=seen[{number}].append):", "  global g; nonlocal c"]
        for statement in script:
            lines += ["  try:", indent(statement, "    ")]
            lines += ["  except Exception as error: see(type(error).__name__)"]
    return _PROGRAM.format(
        count=len(scripts),
        setup=indent(setup, "    "),
        state=state,
        functions=indent("\n".join(lines), "    "),
        others=", ".join(f"work{number}" for number in range(1, len(scripts))),
        daemon=daemon,
        joined=joined,
    )


def generated(family, seed):
    chance = Random(f"{family} {seed}")
    few = chance.sample(statements(family), 4)
    lengths = chance.choice([(1, 1), (1, 2), (2, 1), (2, 2), (1, 1, 1)])
    scripts = [chance.choices(few, k=length) for length in lengths]
    joined = chance.choice((None, None, 0))
    return source(family, scripts, daemon=chance.random() < 0.5, joined=joined)

"""The plain engine on small classes. Each expected figure is worked out from Python's rules."""

import decimal

import pytest

from quorate.checkers.specs.cpython.search import PythonSearchLimits
from quorate.language import SpecErrors, choosing
from quorate.language.cpython import failures
from quorate.tests.checkers.specs.cpython.runs import CLASSES, RUNS
from quorate.tests.checkers.specs.cpython.specs import checked, outcome, source
from quorate.tests.depth import quick_cases
from quorate.tests.generated.sources import loaded


def spec(body):
    return source("\n".join(line.removeprefix(" " * 8) for line in body.splitlines()), CLASSES)


@quick_cases(
    "equal strings of a subclass differ",
    "a weak reference keeps nothing alive",
    "a cache of values is no state",
    "two indexes bound each other",
)
@pytest.mark.parametrize(("body", "expected"), RUNS.values(), ids=RUNS)
def test_a_class_means_what_cpython_does_with_it(body, expected):
    assert outcome(checked(spec(body))) == expected


@pytest.mark.slow
@pytest.mark.parametrize(
    "body",
    [
        "s: set[int] = {1, 2}\nn = 0\nstep go(): self.n = next(iter(self.s))",
        "n = None\nstep go(): self.n = {x for x in self.nodes}.pop()",
        "n = 0\nstep go(): self.n = max(set(range(3)), key=lambda x: x > 0)",
        "n: Seq[int] = empty()\nstep go(): vars(self)['n'] = {1, 2}",
        "claim: (next(iter(set(range(5)))), list({1, 2, 3})) != (2, [3, 2, 1])",
        "claim: next(iter({1, 2, 3} | {1})) != 2",
        "claim: list({1, 2, 3, 4})[:2] != [1, 3]",
        "n = 0\nstep go(): d = defaultdict(set); d[0].update([1, 2]); self.n = next(iter(d[0]))",
        "n = 0\nstep go(): d = defaultdict(set); d[0].update([1, 2]); a, b = (0, d[0])[1]; self.n = a",
        "n = []\nstep go(): d = defaultdict(set); d[0].update([1, 2]); self.n = []; self.n += d[0]",
        "n = 0\nstep go(): p = Pool(); p.free.update([1, 2]); self.n = next(itertools.accumulate(p.free))",
        "n, d = 0, defaultdict(set)\nstep go(): self.d[0].update([1, 2]); self.n = next(itertools.accumulate(self.d[0]))",
    ],
)
def test_a_result_that_depends_on_the_order_of_a_set_is_an_error(body):
    assert "depends on the order of a set" in checked(spec(body)).reason


@pytest.mark.slow
@pytest.mark.parametrize(
    ("parameter", "finds", "each", "verdict"),
    [
        ("cell: Cell", "require(cell in self.cells)", True, "inconclusive"),
        ("cell: Cell", "require(cell in self.cells)", False, "violated"),
        ("at: Literal[0, 1]", "cell = self.cells[at]", True, "holds"),
    ],
)
def test_fairness_does_not_take_objects_with_equal_fields_for_one(parameter, finds, each, verdict):
    body = f"""def __init__(self): self.cells = [Cell(), Cell()]
        step flip({parameter}): {finds}; cell.n = 1 - cell.n
        fair = weak_fairness(flip, each={each})
        @always_eventually
        def second_flips(self): return self.cells[1].n == 1"""
    assert checked(spec(body)).verdict.value == verdict


@pytest.mark.parametrize(
    ("kind", "made", "cell"),
    [("Job", "Job", "one"), ("Lease", "lambda _: Lease(Cell())", "one.cell")],
)
def test_fairness_does_not_go_by_fields_where_equality_does_not(kind, made, cell):
    body = f"""def __init__(self): self.all = list(map({made}, range(2)))
        step flip(one: {kind}): require(one in self.all); {cell}.n = 1 - {cell}.n
        fair = weak_fairness(flip, each=True)
        @always_eventually
        def second_flips(self): one = self.all[1]; return {cell}.n == 1"""
    assert checked(spec(body)).verdict.value == "inconclusive"


def test_a_set_too_large_for_every_order_is_mentioned():
    def remarks(size):
        body = f"n = 0\nstep go(): self.n = sum(one for one in set(range({size})))"
        return [one for one in checked(spec(body)).not_checked if "order of a set" in one]

    assert (len(remarks(4)), len(remarks(5))) == (0, 1)


def test_storing_a_set_is_no_use_of_its_order():
    result = checked(spec("s: set[int] = set()\nstep go(): self.s = set(range(5))"))
    assert not any("order of a set" in one for one in result.not_checked)


def test_the_order_of_a_set_lives_on_in_a_dict():
    body = "d = {}\nstep go(): self.d = dict.fromkeys({1, 2, 3})\nclaim: next(iter(self.d), 0) != 2"
    assert outcome(checked(spec(body))) == ("violated", 2)


@pytest.mark.parametrize(
    ("body", "words"),
    [
        ("step go(): TABLE['n'] += 1", "go changes TABLE"),
        ("step go(): row(0)[0] = 1\nclaim: row(0) == [0]", "changes the cache of row"),
        ("step go(): entry(0)['n'] = 1", "changes the cache of entry"),
        ("t = None\nstep a(): self.t = TABLE\nstep b(): require(self.t); self.t.clear()", "TABLE"),
        ("step go(): CURRENT.set(CURRENT.get() + 1)", "go changes CURRENT"),
        ("step go(): BYTES[0] = 1 - BYTES[0]", "go changes BYTES"),
        ("n = 0\nstep go(): type(self).n += 1", "go changes Generated.n"),
        ("step go(): NEXT()", "go changes NEXT"),
        ("bus = Bus()\nstep go(): CHAIN[self.bus] = 1", "go changes CHAIN"),
        ("cell = Cell()\nstep go(): count_of(self.cell)", "the cache of count_of"),
        ("step a(): text_of(1.0)\nstep b(): text_of(True)", "the cache of text_of"),
        ("step go(): decimal.getcontext().prec += 1", "the context of `decimal`"),
        ("one = None\nstep go(): self.one = Closing()", "garbage collector"),
        ("step go(): weakref.finalize(self, int)", "garbage collector"),
        ("step go(): next(COUNT)", "go changes COUNT"),
        ("step go():\n    global total\n    total += 1", "go changes total"),
        ("step go(): Cell.made = 1", "go changes Cell.made"),
        ("def seen(self, xs=[]): xs.append(1)\nstep go(): self.seen()", "a default of seen"),
        ("@functools.cache\ndef f(self): return 1\nstep go(): self.f()", "the cache of f"),
        ("step go():\n    import random\n    random.random()", "chance"),
        ("step go(): open('file')", "input or output"),
        ("step go(): threading.Thread()", "threads"),
        ("step go(): hash('a')", "differs from run to run"),
        ("step go(i: int): require(i > 0)", "too many values"),
        ("step go(): yield", "would not run its body"),
        ("x: int", "no initial value"),
        ("step go(): pass\nstep go(): pass", "defined twice"),
        ("step go(): pass\nfair = weak_fairness('og')", "no action 'og'"),
    ],
)
def test_a_class_without_a_meaning_is_refused(body, words):
    with decimal.localcontext(), pytest.raises(SpecErrors, match=words):
        checked(spec(body))


@pytest.mark.slow
def test_a_step_that_does_not_end_is_an_error(monkeypatch):
    monkeypatch.setattr(failures, "PATIENCE", 0.25)
    assert "is still running" in checked(spec("step go():\n    while True: pass")).reason


@pytest.mark.slow
@pytest.mark.parametrize("more", [1, 0.5])
def test_a_spec_without_an_end_names_the_variable_that_grows(more):
    body = f"n = 0\nok = False\nstep go(): self.n += {more}"
    result = checked(spec(body), limits=PythonSearchLimits(depth=30))
    assert (result.verdict.value, result.bounds.growing) == ("inconclusive", ("n",))


@pytest.mark.slow
def test_a_chain_of_objects_without_an_end_is_inconclusive():
    result = checked(spec("head = None\nstep go(): self.head = Link([[[[[[self.head]]]]]])"))
    assert (result.verdict.value, "nesting of objects" in result.reason) == ("inconclusive", True)


def test_objects_that_refer_to_each_other_are_shown_once():
    body = """def __init__(self):
            self.cells = [Cell() for _ in range(12)]
            for at, one in enumerate(self.cells): one.n, one.owner = at, self.cells[:]
        claim: False"""
    (cells,) = checked(spec(body)).violations[0].trace.states[0]
    assert [vars(one) for one in cells[0].owner] == [{"n": at} for at in range(12)]


def test_only_a_guard_of_the_protocol_makes_a_deadlock():
    def verdict(guard):
        body = f"n = 0\nstep go(): {guard}(self.n < 2); self.n += 1"
        return outcome(checked(spec(body), deadlock=True))

    assert (verdict("within"), verdict("require")) == (("holds", 3), ("violated", 3))


def test_a_spec_that_is_stepped_by_hand_shares_too():
    body = "log: dict[Node, list[int]] = each([])\nstep go(a: Node): self.log[a] = self.log[choose(self.nodes)]"
    with loaded(spec(body)) as generated:
        made = generated(nodes=2)
        first, second = made.nodes
        assert made.log[first] is not made.log[second]
        with choosing(second):
            made.go(first)
    assert type(made.log) is dict
    assert made.log[first] is made.log[second]


def test_a_refinement_gives_values_whatever_its_mapping_shares():
    abstract = """
class Two(Spec):
    xs: list[int] = []
    ys: list[int] = []
    @action
    def go(self): self.xs.append(1)
"""
    body = "log: list[int] = []\nstep go(): self.log = [1]\n@refines(Two)\ndef two(self): return Two(xs=self.log, ys=self.log)"
    assert outcome(checked(source(body, abstract))) == ("violated", 2)


@pytest.mark.parametrize(
    ("mapped", "expected"), [("[]", ("violated", 2)), ("[1] * self.n", ("holds", 3))]
)
def test_an_abstract_spec_keeps_what_it_shares_along_a_run(mapped, expected):
    abstract = """
class Same(Spec):
    xs: list[int] = []
    ys: list[int] = xs
    @action
    def go(self): self.xs.append(1)
"""
    body = f"""n = 0
step go(): require(self.n < 2); self.n += 1
@refines(Same)
def same(self): return Same(xs=[1] * self.n, ys={mapped})"""
    assert outcome(checked(source(body, abstract))) == expected


def test_an_abstract_dict_has_the_order_that_its_own_steps_gave_it():
    abstract = """
class Fifo(Spec):
    d: dict[int, int] = {}
    @action
    def put(self, k: Literal[0, 1]): self.d[k] = 0
    @action
    def take(self): require(self.d); del self.d[next(iter(self.d))]
"""
    body = """q: list[int] = []
step put(k: Literal[0, 1]): require(k not in self.q); self.q.append(k)
step take(): require(self.q); self.q.pop({})
@refines(Fifo)
def fifo(self): return Fifo(d=dict.fromkeys({}(self.q), 0))"""
    assert outcome(checked(source(body.format(0, "sorted"), abstract))) == ("holds", 5)
    assert outcome(checked(source(body.format(-1, "reversed"), abstract))) == ("violated", 4)


def test_a_spec_that_is_stepped_by_hand_stores_copies_of_a_set():
    body = "d: dict[int, Set[int]] = {0: set()}\nstep go(): self.d[1] = self.d[0]; self.d[1].add(1)"
    with loaded(spec(body)) as generated:
        made = generated(nodes=2)
        made.go()
    assert made.d == {0: set(), 1: {1}}


@pytest.mark.parametrize(("by", "verdict"), [("('up', 'down')", "holds"), ("('up',)", "violated")])
def test_a_goal_stays_in_reach_by_the_named_actions_alone(by, verdict):
    body = f"""n = 0
        step up(): self.n = 1
        step down(): self.n = 0
        @always_possible(by={by})
        def home(self): return self.n == 0"""
    assert checked(spec(body)).verdict.value == verdict


@pytest.mark.slow
def test_a_failure_ahead_of_a_guard_is_found_or_mentioned():
    body = "seen = [1]\nstep go(n: {}): require(10 // (n - 500) < 20); require(n in self.seen)"
    assert (
        "ZeroDivisionError" in checked(spec(body.format("Annotated[int, between(0, 999)]"))).reason
    )
    assert any("ahead of the guard" in one for one in checked(spec(body.format("int"))).not_checked)

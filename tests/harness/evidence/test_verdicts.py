"""Wrong adapters get a doubt that names their fault, and their right twins get none."""

from __future__ import annotations

import importlib
import pickle
import sys
import textwrap

import pytest

from quorate.checkers.code.conformance import ConformanceVerdict, conform
from quorate.harness.evidence.record import StepRecord
from quorate.harness.evidence.summary import CodeRan
from quorate.language.cpython_fallback import under_cpython
from quorate.support.errors import UsageError
from quorate.tests.depth import quick_cases
from quorate.tests.imports import forgetting

pytestmark = pytest.mark.usefixtures("shared_interception")

SPEC = """
from quorate.language import Spec, crash, request, require

class Voucher(Spec):
    paid: int = 0

    @request
    def redeem(self) -> None:
        require(self.paid < 2)
        self.paid += 1

    @crash
    def reboot(self) -> None:
        pass
"""
CODE = """
import asyncio, dataclasses

class Late(Exception): ...

class Disk:
    def __init__(self):
        self.paid = 0

    def add(self, amount):
        self.paid += amount

class Till:
    def __init__(self, disk):
        self.disk = disk

    def is_used(self):
        return self.disk.paid == 2

    def redeem(self, error=None):
        if self.is_used():
            return "used"
        self.disk.add(1)
        self.is_warm = True
        if error:
            raise error

    async def later(self, error):
        self.redeem(error)

    async def slowly(self):
        await asyncio.sleep(0.1)
        self.redeem()

    async def beat(self):
        while True:
            await asyncio.sleep(0.1)
            self.is_warm = self.is_used()

    async def poll(self, inbox):
        while True:
            await asyncio.sleep(0.1)
            while inbox:
                self.disk.paid += inbox.pop()

@dataclasses.dataclass
class Made(Till):
    disk: Disk
"""
ADAPTER = """
import asyncio, contextlib, socket, types
from quorate.harness import Control, Host, StepRefused
{top}

class Session:
    async def begin(self, initial):
        self.paid = 0
        self.inbox = []
        with Host("till"):
            self.disk = Disk()
            self.till = Till(self.disk)
        {begin}

    async def apply(self, label, before, after):
        if label.action == "reboot":
            Host("till").crash()
            with Host("till"):
                {reboot}
            return
        with Host("till"):
{redeem}

    def project(self):
        return dict(paid={shown})

    def close(self): ...

class Adapter:
    control = Control.{control}
    {declared}

    def start(self, parameters, flaws):
        return Session()
"""
RIGHT = {
    "top": "from shop_code import *",
    "begin": "",
    "reboot": "self.till = Till(self.disk)",
    "shown": "self.disk.paid",
    "control": "IN_PROCESS",
    "declared": "",
}
CALL = "self.till.redeem()"
PLAY = "self.disk.paid += 1"
both_controls = pytest.mark.parametrize("control", ["IN_PROCESS", "SCHEDULED"])


@pytest.fixture
def tested(tmp_path, monkeypatch):
    library = tmp_path / "site-packages"
    library.mkdir()
    (library / "shop_library.py").write_text("def pay(disk): disk.paid += 1")
    (tmp_path / "shop_late.py").write_text("def pay(disk): disk.paid += 1\ndef idle(): return 1")
    (tmp_path / "shop_code.py").write_text(CODE)
    monkeypatch.syspath_prepend(tmp_path)
    monkeypatch.syspath_prepend(library)

    def run(redeem=CALL, spec=SPEC, options=(), **parts):
        text = ADAPTER.format(**RIGHT | parts, redeem=textwrap.indent(redeem, " " * 12))
        (tmp_path / "shop_adapter.py").write_text(text)
        (tmp_path / "shop_spec.py").write_text(spec)
        importlib.invalidate_caches()
        instance = under_cpython(importlib.import_module("shop_spec").Voucher, {}, (), None)
        adapter = importlib.import_module("shop_adapter").Adapter()
        result = conform(instance, adapter, **{"stages": ["transitions"], **dict(options)})
        assert not result.divergences
        assert sys.getprofile() is None
        return result

    with forgetting(tmp_path):
        yield run


def doubted(result):
    return [one.subject for one in result.left_out if one.is_doubt]


def left_open(result):
    return " ".join(one.subject for one in result.left_out if one.kind.name == "OUT_OF_SCOPE")


def redeem_of(result):
    return next(one for one in result.evidence.actions if one.action == "redeem")


@both_controls
@pytest.mark.parametrize("name", ["project", "quiet"])
def test_a_helper_is_not_taken_for_the_sessions_method_of_its_name(tested, control, name):
    top = f"from shop_code import *\ndef {name}(till): till.redeem()"
    result = tested(f"{name}(self.till)", top=top, control=control)
    assert redeem_of(result).ran.name == "YES"


SUBCLASSES = """
from shop_code import *
import shop_code

class Replaced(shop_code.Till):
    def redeem(self):
        if not self.is_used():
            self.disk.paid += 1

class Wrapped(shop_code.Till):
    def redeem(self):
        self.was_called = True
        super().redeem()

class FakeDisk(shop_code.Disk):
    def add(self, amount):
        self.paid += amount
"""


@pytest.mark.parametrize(
    ("swap", "replaced"),
    [
        ("Till = Replaced", ["Till.redeem"]),
        pytest.param("Till = Wrapped", [], marks=pytest.mark.slow),
        ("Disk = FakeDisk", []),
    ],
)
def test_an_override_is_doubted_if_it_takes_a_step_for_the_code(tested, swap, replaced):
    result = tested(top=SUBCLASSES + swap)
    doubts = [one for one in result.left_out if one.kind.name == "OVERRIDDEN_CODE"]
    assert [doubt.subject for doubt in doubts] == replaced


@pytest.mark.slow
@both_controls
def test_a_pass_names_the_lines_that_never_ran(tested, control):
    result = tested(control=control)
    (file,) = pickle.loads(pickle.dumps(result.evidence)).files
    missed = [CODE.splitlines()[line - 1].strip() for line in file.missed]
    assert missed[:3] == ['return "used"', "raise error", "self.redeem(error)"]
    assert (result.agreement, doubted(result)) == (ConformanceVerdict.CONFORMS, [])
    assert sum(action.steps for action in result.evidence.actions) == result.transitions.steps


@both_controls
def test_code_that_only_project_runs_is_not_tested(tested, control):
    top = RIGHT["top"] + "\ndef one(): return 1"
    result = tested(
        "self.disk.paid += one()",
        top=top,
        control=control,
        shown="self.disk.add(0) or self.disk.paid",
    )
    assert (result.agreement, doubted(result)) == (ConformanceVerdict.INCONCLUSIVE, ["redeem"])


@pytest.mark.slow
@pytest.mark.parametrize(
    ("task", "redeem", "doubts"),
    [("beat()", PLAY, ["redeem"]), ("poll(self.inbox)", "self.inbox.append(1)", [])],
)
def test_a_background_task_counts_if_it_does_the_work(tested, task, redeem, doubts):
    begin = f"self.task = asyncio.create_task(self.till.{task})"
    result = tested(f"{redeem}; await asyncio.sleep(1)", begin=begin, control="SCHEDULED")
    assert doubted(result) == doubts
    assert all("did run" in doubt.detail for doubt in result.left_out if doubt.is_doubt)


def test_a_function_in_the_adapters_file_may_be_the_code_beside_unused_classes(tested):
    top = "import shop_code\nDisk = Till = lambda *_: types.SimpleNamespace(paid=0)"
    result = tested(
        "self.disk.paid = more(self.disk.paid)", top=f"{top}\ndef more(n): return n + 1"
    )
    assert result.agreement is ConformanceVerdict.CONFORMS


@pytest.mark.slow
@pytest.mark.parametrize(
    ("make", "redeem", "verdict"),
    [
        ("", PLAY, "CONFORMS"),
        ("shop_code.Made(self.disk).is_used()", PLAY, "INCONCLUSIVE"),
        ("", "self.disk.paid = after['paid']", "INCONCLUSIVE"),
    ],
    ids=["imported", "set up", "echo"],
)
def test_an_import_does_not_show_that_the_session_is_no_code(
    tested, monkeypatch, make, redeem, verdict
):
    plain = ADAPTER.replace("Disk()", "types.SimpleNamespace(paid=0)").replace("Till(", "(")
    monkeypatch.setitem(globals(), "ADAPTER", plain)
    top = "import shop_code\nfrom shop_late import pay"
    result = tested(redeem, top=top, begin=make, reboot="pass")
    assert result.agreement.name == verdict
    assert "redeem" in doubted(result)


@pytest.mark.slow
@pytest.mark.parametrize(("keeps", "doubts"), [("self.paid", ["the memory of Till"]), ("0", [])])
def test_an_object_that_is_kept_only_after_an_interrupted_step_is_named(tested, keeps, doubts):
    result = tested(
        "self.paid = 1; await self.till.slowly(); self.paid = 0",
        reboot=f"self.till = self.till if {keeps} else Till(self.disk)",
        control="SCHEDULED",
        options={"stages": ["transitions", "crashes"], "schedules": 4},
    )
    assert doubted(result) == doubts


def test_code_may_have_the_methods_project_and_close(with_module):
    source = "class View:\n  def project(self, disk): disk.paid += 1\n  def close(self): ..."
    assert with_module(source, "shop_more.View().project(self.disk)").files[-1].ran == (2,)


@quick_cases("socket-SCHEDULED")
@both_controls
@pytest.mark.parametrize(
    "parts",
    [
        {"redeem": "import shop_library; shop_library.pay(self.disk)"},
        {"redeem": "import shop_late; shop_late.pay(self.disk)"},
        {"redeem": f"for end in socket.socketpair(): end.close()\n{PLAY}"},
        {"top": CODE},
        {"top": CODE + "import shop_late"},
        {"top": "Disk = Till = lambda *_: types.SimpleNamespace(paid=0)", "redeem": PLAY},
        {"reboot": "self.till = Made(self.disk)"},
    ],
    ids=["library", "lazy", "socket", "own file", "with helpers", "session", "dataclass"],
)
def test_code_without_probes_is_not_taken_for_none(tested, parts, control):
    result = tested(**parts, control=control)
    assert (result.agreement, doubted(result)) == (ConformanceVerdict.CONFORMS, [])
    assert not result.evidence.played
    if "socket" in parts.get("redeem", ""):
        assert result.evidence.files == result.never_ran == ()
    if "shop_late" in parts.get("redeem", ""):
        assert "shop_late.py ran before it could be watched" in result.evidence.unseen
    else:
        assert bool(result.evidence.unseen) == (redeem_of(result).ran is CodeRan.UNSEEN)


PAY = "def pay(disk): disk.paid += 1\n"
LOOP = "def work():\n  while disk := ({}): disk.paid += 1; {}\n"
PRIMED = LOOP.format("yield", "") + "pay = work().send; pay(None)"
THREAD = LOOP.format("jobs.get()", "jobs.task_done()") + (
    "import queue, threading; jobs = queue.Queue()\n"
    "threading.Thread(target=work, daemon=True).start()"
)
BY_VALUE = """import pickle, ray.cloudpickle
def pay(disk):
    def more(paid): return paid + 1
    disk.paid = pickle.loads(ray.cloudpickle.dumps(more))(disk.paid)
"""
USE = "shop_more.pay(self.disk)"
# The suite's own wrapper of the constructor would count as code.
NEW_THREAD = "from quorate.tests import forks; forks._init(object.__new__(threading.Thread))"


@pytest.fixture
def with_module(tested, tmp_path):
    def run(source, redeem=USE):
        (tmp_path / "shop_more.py").write_text(source)
        top = RIGHT["top"] + "\nimport importlib, runpy, threading, shop_more"
        result = tested(redeem, top=top)
        assert (result.agreement, doubted(result)) == (ConformanceVerdict.CONFORMS, [])
        return result.evidence

    return run


@pytest.mark.slow
@pytest.mark.parametrize(
    ("source", "redeem"),
    [
        (PAY, f"importlib.reload(shop_more); {USE}"),
        (PAY.replace("pay", "project"), USE.replace("pay", "project")),
    ],
    ids=["reloaded", "named as in a session"],
)
def test_each_campaign_has_the_lines_of_a_module(with_module, source, redeem):
    for _ in range(2):
        evidence = with_module(
            f"{source}def get(): return 1\nimport os; os.environ.get('')", redeem
        )
        assert (evidence.files[-1].ran, evidence.files[-1].missed) == ((1,), (2,))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("source", "redeem", "reason"),
    [
        (PAY, "runpy.run_path(shop_more.__file__)['pay'](self.disk)", "could be watched"),
        (PRIMED, USE, "could be watched"),
        ("import marshal\n" + PAY[:-1] + "; marshal.dumps(pay.__code__)", USE, "bytecode"),
        ("import subprocess\n" + PAY, USE, "another process"),
        (PAY, f"{NEW_THREAD}; {PLAY}", "any code of redeem"),
    ],
    ids=["runpy", "generator", "marshal", "subprocess", "new_thread"],
)
def test_lines_that_may_have_run_unseen_are_named(with_module, source, redeem, reason):
    assert reason in with_module(source, redeem).unseen


def test_a_thread_that_the_import_starts_may_do_the_work(with_module):
    evidence = with_module(THREAD, "shop_more.jobs.put(self.disk); shop_more.jobs.join()")
    sys.modules["shop_more"].jobs.put(None)
    assert "already running" in evidence.unseen


def test_a_cache_may_answer_for_the_code(tested, tmp_path):
    source = "import functools\n@functools.cache\ndef more(paid): return paid + 1"
    (tmp_path / "shop_more.py").write_text(source)
    top = RIGHT["top"] + "\nfrom shop_more import more; more(0); more(1)"
    result = tested("self.disk.paid = more(self.disk.paid)", top=top)
    assert result.agreement is ConformanceVerdict.CONFORMS
    assert "cache" in result.evidence.unseen


@pytest.mark.slow
def test_a_function_can_be_pickled_by_value(with_module):
    pytest.importorskip("ray")
    assert "another process" in with_module(BY_VALUE).unseen


def test_a_function_in_the_adapters_file_may_be_the_code(tested):
    result = tested("pay(self.disk)", top=f"{RIGHT['top']}\n{PAY}")
    assert result.agreement is ConformanceVerdict.CONFORMS


@pytest.mark.slow
def test_a_module_that_is_imported_late_has_its_lines(tested):
    file = tested("import shop_late; shop_late.pay(self.disk)").evidence.files[-1]
    assert (file.ran, file.missed) == ((1,), (2,))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("refuses", "by_adapter"),
    [
        (f"if self.disk.paid == 2: raise StepRefused()\n{CALL}", 1),
        (f"if self.till.is_used(): raise StepRefused()\n{CALL}", 1),
        (f"if not self.till.is_used(): {CALL}", 1),
        (f"if {CALL}: raise StepRefused()", 0),
    ],
)
def test_the_record_tells_who_refused(tested, refuses, by_adapter):
    action = redeem_of(tested(refuses, options={"beyond": True}))
    assert (action.refusals, action.adapter_refusals) == (1, by_adapter)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("parts", "doubts"),
    [
        ({"reboot": "pass"}, ["reboot", "the memory of Till"]),
        ({"reboot": "Till(self.disk)"}, ["the memory of Till"]),
        ({"redeem": "self.disk.add(1)"}, []),
        ({"redeem": "self.disk.add(1)", "reboot": "pass", "declared": "plays = 'reboot'"}, []),
    ],
)
def test_only_a_store_may_outlive_a_crash(tested, parts, doubts):
    assert doubted(tested(**parts)) == doubts


@pytest.mark.slow
@pytest.mark.parametrize(
    ("kind", "effect", "doubts"), [("bool = False", "True", []), ("int = 0", "1", ["reboot"])]
)
def test_a_crash_needs_no_code_if_the_node_stays_down(tested, kind, effect, doubts):
    spec = SPEC.replace("pass", f"self.crashed = {effect}\n    crashed: {kind}")
    assert doubted(tested("self.disk.add(1)", spec, reboot="pass")) == doubts


@pytest.mark.slow
def test_a_crash_that_wipes_memory_needs_code(tested):
    spec = SPEC.replace("pass", "require(self.warm); self.warm = False\n    warm: bool = False")
    spec = spec.replace("+= 1", "+= 1; self.warm = True")
    assert doubted(tested("self.disk.add(1)", spec, reboot="pass")) == ["reboot"]


def test_a_misspelt_declaration_is_named(tested):
    with pytest.raises(UsageError, match=r"`plays`\s+did you mean 'reboot'"):
        tested(declared="plays = ('rebot',)")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("redeem", "shown", "doubts"),
    [
        (f"{CALL}; self.paid = after['paid']", "self.paid", ["paid"]),
        (f"{CALL}; new = dict(after); self.disk.paid = new.get('paid')", RIGHT["shown"], ["paid"]),
        (f"{CALL}; self.inbox.append(after['paid'])", "max([0, *self.inbox])", ["paid"]),
        (f"{CALL}\nif after != before: self.paid += 1", "self.paid", ["paid"]),
        (f"{CALL}; return after['paid']", RIGHT["shown"], ["the result of `apply`"]),
        (
            "self.paid = after['paid'] - before['paid']; self.disk.add(self.paid)",
            RIGHT["shown"],
            [],
        ),
    ],
)
def test_a_value_from_after_has_to_pass_through_the_code(tested, redeem, shown, doubts):
    assert doubted(tested(redeem, shown=shown)) == doubts


@pytest.mark.slow
@both_controls
@pytest.mark.parametrize(
    ("redeem", "dropped"),
    [
        ("try: self.till.redeem(TypeError)\nexcept Exception: return 'paid'", ["TypeError"]),
        ("with contextlib.suppress(Late): self.till.redeem(Late)", ["Late"]),
        ("await asyncio.gather(self.till.later(Late), return_exceptions=True)", ["Late"]),
        ("try: self.till.redeem(Late)\nexcept Late: return 'late'", []),
        (f"try: self.inbox[{CALL}]\nexcept Exception: pass", []),
    ],
)
def test_an_exception_of_the_code_is_not_dropped(tested, redeem, dropped, control):
    assert doubted(tested(redeem, control=control)) == [f"{x} in Till.redeem" for x in dropped]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("head", "value", "doubts", "is_named"),
    [
        ("from quorate.harness import Host", "shop_more.pick(after, 'paid')", ["paid"], False),
        ("", "shop_more.number(after['paid'])", ["paid"], False),
        ("", "shop_more.pick(after, 'paid')", [], True),
        ("", "before['paid'] + 1", [], True),
        ("", "shop_more.number(self.disk.paid)", [], False),
    ],
)
def test_an_indirect_echo_is_doubted_or_named(tested, tmp_path, head, value, doubts, is_named):
    helpers = "def pick(state, name): return state[name]\ndef number(x): return int(x)"
    (tmp_path / "shop_more.py").write_text(f"{head}\n{helpers}")
    top = RIGHT["top"] + "\nimport shop_more"
    result = tested(f"{CALL}; self.paid = {value}", shown="self.paid", top=top)
    assert (doubted(result), "computes paid" in left_open(result)) == (doubts, is_named)


@pytest.mark.slow
@pytest.mark.parametrize("stage", ["crashes", "overlaps"])
def test_an_exception_that_is_dropped_in_a_scheduled_case_is_named(tested, stage):
    result = tested(
        "await asyncio.sleep(0.1)\nwith contextlib.suppress(Late): self.till.redeem(Late)",
        control="SCHEDULED",
        declared="concurrent = True",
        options={"stages": [stage], "schedules": 4},
    )
    assert "Late in Till.redeem" in left_open(result)


@pytest.mark.slow
@pytest.mark.parametrize("refuses", [False, True])
def test_a_guard_that_the_adapter_keeps_after_a_crash_is_named(tested, refuses, monkeypatch):
    monkeypatch.setenv("QUORATE_COUNTS", "guard_steps=500")
    claim = "    @invariant\n    def few(self) -> bool: return self.paid <= 2"
    result = tested(
        f"if self.paid and self.till.is_used(): raise StepRefused()\n{CALL}",
        SPEC.replace("crash,", "crash, invariant,") + claim,
        options={"stages": ["guards"]},
        reboot=f"{RIGHT['reboot']}; self.paid = {refuses}",
    )
    assert any("the adapter refuses by itself" in str(one) for one in result.left_out) == refuses


def test_an_exception_is_seen_after_steps_have_become_routine(tested):
    redeem = "with contextlib.suppress(Late): self.till.redeem(self.paid == 150 and Late)"
    redeem += "\nself.paid += 1; self.disk.paid = 0"
    spec = SPEC.replace("< 2", "< 160").replace("pass", "require(self.paid == 160)")
    assert doubted(tested(redeem, spec, shown="self.paid")) == ["Late in Till.redeem"]


@pytest.mark.slow
@pytest.mark.parametrize("has_hosts", [False, True])
def test_reboots_become_routine_unless_an_object_may_outlive_its_host(
    tested, monkeypatch, has_hosts
):
    watched = []
    begin = StepRecord.begin

    def noted(record, label, *, forbidden):
        watched.append(label.action)
        begin(record, label, forbidden=forbidden)

    monkeypatch.setattr(StepRecord, "begin", noted)
    if not has_hosts:
        monkeypatch.setitem(globals(), "ADAPTER", ADAPTER.replace('Host("till").crash()', "pass"))
    spec = SPEC.replace("< 2", "< 100")
    result = tested("self.disk.add(1)", spec, options={"workers": 1})
    reboots = next(one for one in result.evidence.actions if one.action == "reboot")
    assert (watched.count("reboot") == reboots.steps, doubted(result)) == (has_hosts, [])


@pytest.mark.slow
def test_crashes_and_overlaps_are_counted_in_forks(tested):
    result = tested(
        f"await asyncio.sleep(0.1); {CALL}",
        control="SCHEDULED",
        declared="concurrent = True",
        options={"stages": ["crashes", "overlaps"], "schedules": 4},
    )
    action = redeem_of(result)
    assert (action.ran, action.crashes > 0, action.overlaps > 0) == (CodeRan.YES, True, True)

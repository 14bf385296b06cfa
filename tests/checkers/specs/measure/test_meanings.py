"""Instant states, budgets, equal messages, numbers of the state and units, against closed forms."""

import math
from pathlib import Path
from textwrap import dedent, indent

import pytest

from quorate.checkers.specs.measure import units
from quorate.support.errors import UsageError
from quorate.tests.checkers.specs.measure.conftest import QUORUM, RATES
from quorate.tests.depth import by_depth

HOUR = 3600
DAY = 86400
UNCOMPILED = "turn: complex = 1j"
EITHER = pytest.mark.parametrize("extra", by_depth([""], ["", UNCOMPILED]))


def spec(*parts, base="Spec"):
    modules = "typing", "quorate.language", "quorate.models.environment"
    head = "".join(f"from {one} import *\n" for one in modules)
    body = "\n".join(indent(dedent(one), "    ") for one in parts)
    return f"{head}class Design({base}):\n{body}\n"


def step(kind, head, *lines):
    return f"@{kind}\ndef {head} -> None:\n" + "".join(f"    {one}\n" for one in lines)


def method(name, value, kind="bool"):
    return f"def {name}(self) -> {kind}:\n    return {value}\n"


def kinds(found, key="doubts"):
    return [one["kind"] for one in found[key]]


def within(found, name, value):
    ends = found["intervals"][name]
    return ends["low"] < value < ends["high"] < 1.5 * ends["low"]


@pytest.fixture
def short_runs(monkeypatch):
    for name, value in (("_MOST_STEPS", 110_000), ("_MOST_RUNS", 1000), ("_EVENT_PASSES", 1000)):
        monkeypatch.setattr(f"quorate.checkers.specs.measure.simulation.{name}", value)


# States that last no time

TAKEOVER = spec(
    'state: str = "serving"',
    step("crash", "die(self)", 'require(self.state == "serving")', 'self.state = "switching"'),
    step(
        "action",
        "switch(self)",
        'require(self.state == "switching")',
        'self.state = choose(["serving", "stuck"])',
    ),
    step("restart", "mend(self)", 'require(self.state == "stuck")', 'self.state = "serving"'),
    method("up", 'self.state == "serving"'),
    method("switching", 'self.state == "switching"'),
)
SWITCH = '[rates]\ndie = "90 days"\nswitch = "instant"\nmend = "1 h"\n'
OUTAGES = "--recovery=up", "--reach=not up"


@pytest.mark.slow
def test_an_instant_takeover_is_no_outage(measure):
    found = measure(TAKEOVER, SWITCH + '[choices]\nswitch = { stuck = "1%" }', *OUTAGES).json
    assert found["failures_per_year"] == pytest.approx(units.YEAR / (9000 * DAY + HOUR))
    assert found["recovery_mean"] == pytest.approx(HOUR)
    assert found["recovery_p50"] == pytest.approx(HOUR * math.log(2))
    assert found["reach_mean"] == pytest.approx(9000 * DAY)


def test_a_takeover_that_never_fails_has_no_outage(measure):
    found = measure(TAKEOVER, SWITCH + "[choices]\nswitch = { serving = 1 }", *OUTAGES).json
    assert (found["reach_eventually"], "recovery_mean" in found) == (0, False)


@pytest.mark.slow
def test_an_instant_of_service_ends_no_outage(measure):
    flicker = spec(
        "at: int = 0",
        step("crash", "die(self)", "require(self.at == 0)", "self.at = 1"),
        step("restart", "retry(self)", "require(self.at == 1)", "self.at = 2"),
        step("action", "test(self)", "require(self.at == 2)", "self.at = choose({0, 1})"),
        method("up", "self.at != 1"),
    )
    rates = '[rates]\ndie = "9 h"\nretry = "1 h"\ntest = "instant"\n[choices]\ntest = { 0 = 0.25 }'
    found = measure(flicker, rates, "--recovery=up").json
    assert found["recovery_mean"] == pytest.approx(4 * HOUR)
    assert found["recovery_p90"] == pytest.approx(4 * HOUR * math.log(10))


def test_a_method_that_is_true_only_for_no_time_is_an_event(measure, short_runs):
    rates = SWITCH + "[choices]\nswitch = { stuck = 0.5 }"
    found = measure(TAKEOVER, rates, "--reach=switching").json
    assert found["reach_mean"] == pytest.approx(90 * DAY)
    assert kinds(found, "limits") == ["no_duration"]
    simulated = measure(TAKEOVER, rates, "--reach=switching", "--max-states=1").json
    assert within(simulated, "reach_mean", 90 * DAY)


def test_a_simulation_counts_no_instant_outage(measure, short_runs):
    rates = SWITCH + "[choices]\nswitch = { stuck = 0.25 }"
    found = measure(TAKEOVER, rates, *OUTAGES, "--max-states=1").json
    assert within(found, "recovery_mean", HOUR)
    assert within(found, "reach_mean", 360 * DAY)


# Budgets and damage

BUDGETS = {
    "flag": ("used: bool = False", "require(not self.used)", "self.used = True"),
    "set": ("used: set[Node] = set()", "require(server not in self.used)", "self.used.add(server)"),
    "word": ('used: str = "no"', 'if self.used != "no": return', 'self.used = "yes"'),
}
FAULTS = '[rates]\ncrash = "1000 h"\n'


def budgeted(name, *, repaired, extra=""):
    variable, guard, use = BUDGETS[name]
    fail = "require(server not in self.down)", guard, use, "self.down.add(server)"
    repair = "require(server in self.down)", "self.down.remove(server)"
    return spec(
        f"servers: Nodes = parameter(3)\ndown: set[Node] = set()\n{variable}\n{extra}",
        step("crash", "fail(self, server: Node)", *fail),
        step("restart", "repair(self, server: Node)", *repair) * repaired,
        method("outage", "len(self.down) >= 2"),
    )


@pytest.mark.slow
@EITHER
@pytest.mark.parametrize(
    ("name", "repaired"), [("flag", True), ("set", True), ("word", True), ("flag", False)]
)
def test_a_budget_is_found_whatever_holds_it(measure, name, repaired, extra):
    rates = FAULTS + 'restart = "2 days"' * repaired
    ran = measure(budgeted(name, repaired=repaired, extra=extra), rates, "--reach=outage")
    assert (ran.status, ran.json["intervals"]) == (3, {})
    assert "fail never happens again" in ran.json["refusals"][0]


def test_a_simulation_finds_a_flag_too(measure, short_runs):
    rates = FAULTS + 'restart = "2 days"'
    ran = measure(budgeted("flag", repaired=True), rates, "--reach=outage", "--max-states=1")
    assert "fail stops happening" in ran.json["refusals"][0]


@pytest.mark.slow
def test_a_shared_budget_is_found_although_the_goal_is_certain(measure):
    strike = "require(not self.used)", "self.used, self.up = True, False"
    shared = spec(
        "up: bool = True\nused: bool = False\nburnt: bool = False",
        step("crash", "fail(self)", *strike),
        step("partition", "cut(self)", *strike),
        step("action", "mend(self)", "require(not self.up)", "self.up = True"),
        step("action", "burn(self)", "require(self.up)", "self.burnt = True"),
        method("lost", "self.burnt"),
    )
    rates = FAULTS + 'cut = "9 h"\naction = "1 h"\n'
    assert measure(shared, rates, "--reach=lost").status == 3
    meant = measure(shared, rates + '[bounds]\npermanent = ["fail", "cut"]', "--reach=lost").json
    struck = 1 / 1000 + 1 / 9
    assert meant["reach_mean"] == pytest.approx(HOUR * (1 + 2 * struck) / (1 + struck))


def test_a_budget_for_some_steps_of_a_fault_is_named(measure):
    fail = "require(self.down == 0)", "if hard and self.used: return"
    partly = spec(
        "down: int = 0\nused: bool = False\nburnt: bool = False",
        step("crash", "fail(self, hard: bool)", *fail, "self.used |= hard", "self.down = 1 + hard"),
        step("restart", "mend(self)", "require(self.down > 0)", "self.down -= 1"),
        step("action", "burn(self)", "require(self.down > 0)", "self.burnt = True"),
        method("lost", "self.burnt"),
        method("up", "self.down == 0"),
    )
    found = measure(partly, FAULTS + 'mend = "1 h"\nburn = "9 h"', "--reach=lost").json
    assert "fail never changes used again" in found["doubts"][0]["text"]
    assert measure(partly, FAULTS + 'mend = "1 h"\nburn = "never"', "--share=up").status == 3


@pytest.mark.slow
@EITHER
@pytest.mark.parametrize(
    ("goal", "hours"),
    [("self.radios == 0 and not self.beacon", 2250), ("self.radios == 0", 2000)],
)
def test_time_to_failure_without_repair(measure, goal, hours, extra):
    probe = spec(
        f"radios: int = 2\nbeacon: bool = True\n{extra}",
        step("crash", "radio_fails(self)", "require(self.radios > 0)", "self.radios -= 1"),
        step("crash", "beacon_fails(self)", "require(self.beacon)", "self.beacon = False"),
        method("silent", goal),
    )
    ran = measure(probe, FAULTS, "--reach=silent")
    assert (ran.status, ran.json["doubts"]) == (0, [])
    assert ran.json["reach_mean"] == pytest.approx(hours * HOUR)


def test_a_failover_to_a_cold_standby_is_no_repair(measure):
    stages = ("crash", "first_fails"), ("restart", "fail_over"), ("crash", "second_fails")
    steps = (
        step(kind, f"{name}(self)", f"require(self.at == {at})", "self.at += 1")
        for at, (kind, name) in enumerate(stages)
    )
    standby = spec("at: int = 0", *steps, method("lost", "self.at == 3"))
    found = measure(standby, FAULTS + 'restart = "1 h"', "--reach=lost").json
    assert (found["reach_mean"], found["doubts"]) == (pytest.approx(2001 * HOUR), [])


@pytest.mark.slow
def test_a_fault_with_a_rate_that_never_strikes_is_a_doubt(measure):
    never = budgeted("flag", repaired=False).replace("used: bool = False", "used: bool = True")
    assert kinds(measure(never, FAULTS, "--reach=outage").json) == ["idle_fault", "no_step"]


# Equal messages

PINGS = '[rates]\nping = "1 s"\ndeliver = "1 s"\n'
HOLDERS = {
    "bag": (
        "Annotated[Bag[bool], at_most(copies=3)] = empty()",
        "{}.count(True)",
        "{}.add(True)",
        "{}.remove(message)",
    ),
    "list": ("list[bool] = []", "len({})", "{}.append(True)", "{}.remove(message)"),
    "dict": ("dict[bool, int] = each(0)", "{}[True]", "{}[True] += 1", "{}[message] -= 1"),
    "queue": ("list[bool] = []", "len({})", "{}.append(True)", "{}.pop(0)"),
    "number": ("int = 0", "{}", "{} += 1", "{} -= 1"),
}


def pings(holder, extra="", then="pass"):
    declared, count, add, take = (one.format("self.flight") for one in HOLDERS[holder])
    there = "message in self.flight" if "remove" in take else f"message and {count} > 0"
    return spec(
        f"flight: {declared}\n{extra}",
        step("request", "ping(self)", f"require({count} < 3)", add),
        step("deliver", "take(self, message: bool)", f"require({there})", take, then),
        method("quiet", f"{count} == 0"),
    )


@pytest.mark.slow
@pytest.mark.parametrize(
    ("holder", "extra", "share", "doubts"),
    [
        ("bag", "", 3 / 8, []),  # Erlang's formula: 1 / (1 + 1 + 1/2 + 1/6)
        ("bag", UNCOMPILED, 3 / 8, []),
        ("list", "", 3 / 8, []),
        ("dict", "", 3 / 8, []),
        ("queue", "", 1 / 4, []),
        ("number", "", 1 / 4, ["uncounted_copies"]),
        ("list", UNCOMPILED, 1 / 4, ["uncounted_copies"]),
    ],
)
def test_equal_messages_each_have_their_rate(measure, holder, extra, share, doubts):
    found = measure(pings(holder, extra), PINGS, "--share=quiet").json
    assert (found["share"], kinds(found)) == (pytest.approx(share), doubts)


@pytest.mark.parametrize(("name", "doubts"), [("network", []), ("flight", ["uncounted_copies"])])
def test_copies_that_a_delivery_only_reads_are_counted_or_named(measure, name, doubts):
    reading = pings("bag", "seen: bool = False", "self.seen = not self.seen")
    reading = reading.replace("self.flight.remove(message)", "pass").replace("flight", name)
    reading = reading.replace(f"self.{name}.count(True) == 0", "self.seen")
    assert kinds(measure(reading, PINGS, "--reach=quiet").json) == ["assumed_budget", *doubts]


@pytest.mark.slow
def test_copies_count_before_an_open_choice_and_in_a_simulation(measure, short_runs):
    choosing = pings("bag", "side: bool = False", "self.side = choose({True, False})")
    assert measure(choosing, PINGS, "--share=quiet").json["share"] == pytest.approx(3 / 8)
    found = measure(pings("bag"), PINGS, "--share=quiet", "--max-states=1").json
    assert within(found, "share", 3 / 8)


def test_each_copy_is_lost_and_doubled_on_its_own(measure):
    network = spec(
        step("request", "ping(self)", "require(not self.network)", "self.send(True)"),
        step(
            "duplicate",
            "double(self, message: bool)",
            "require(self.network.count(message) < 3)",
            "super().double(message)",
        ),
        method("quiet", "not self.network"),
        base="CountingNetwork[bool]",
    )
    rates = '[rates]\nping = "1 s"\nlose = "1 s"\ndouble = "1 s"'
    settings = [f"--set={one}" for one in ("copies=3", "lossy=true", "duplicating=true")]
    found = measure(network, rates, "--share=quiet", *settings).json
    assert found["share"] == pytest.approx(1 / (1 + 1 + 1 / 2 + 1 / 3))


# Numbers of the state


def queue(extra=""):
    return spec(
        f"jobs: list[int] = []\nserved: dict[int, bool] = {{}}\n{extra}",
        step("request", "arrive(self)", "require(len(self.jobs) < 5)", "self.jobs.append(0)"),
        step("action", "serve(self)", "require(self.jobs)", "self.jobs.pop(0)"),
        method("length", "len(self.jobs)", "int"),
        method("busy", "min(len(self.jobs), 2)", "int"),
        method("speed", "2.5", "float"),
        method("latency", "400 / max(self.busy(), 1)", "float"),
        method("short", "int(len(self.jobs) < 3)", "int"),
        method("debt", "-len(self.jobs)", "int"),
    )


def mean_length(up, down):
    """Of a birth-death process on 0 to 5, whose rates are functions of the length."""
    weights = [math.prod(up(k) / down(k + 1) for k in range(n)) for n in range(6)]
    return sum(n * weight for n, weight in enumerate(weights)) / sum(weights)


@pytest.mark.slow
@EITHER
@pytest.mark.parametrize(
    ("arrive", "serve", "mean"),
    [
        ("2 / s", "speed / s", 0.8 / 0.2 - 6 * 0.8**6 / (1 - 0.8**6)),  # M/M/1/5
        ("2 / s", "busy per 400 ms", mean_length(lambda n: 2, lambda n: 2.5 * min(n, 2))),
        ("2 / s", "latency ms", mean_length(lambda n: 2, lambda n: 2.5 * min(n, 2))),
        ("short / s", "1 s", 1.5),  # a rate of 0 keeps the length at 3 or less
    ],
)
def test_a_rate_that_is_a_method_and_the_mean_of_a_queue(measure, arrive, serve, mean, extra):
    rates = f'[rates]\narrive = "{arrive}"\nserve = "{serve}"'
    found = measure(queue(extra), rates, "--mean=length").json
    assert (found["mean"], found["doubts"]) == (pytest.approx(mean), [])


@pytest.mark.slow
def test_each_of_several_means_is_answered(measure):
    rates = '[rates]\narrive = "2 / s"\nserve = "busy / s"'
    found = measure(queue(), rates, "--mean=length", "--mean=busy").json["measures"]
    alone = (measure(queue(), rates, f"--mean={name}").json["mean"] for name in ("length", "busy"))
    assert [one["mean"] for one in found] == [*alone]


@pytest.mark.slow
def test_a_mean_in_a_simulation_and_an_export(measure, short_runs):
    rates = '[rates]\narrive = "2 / s"\nserve = "busy / s"'
    found = measure(queue(), rates, "--mean=length", "--max-states=1").json
    assert within(found, "mean", mean_length(lambda n: 2, lambda n: min(n, 2)))
    measure(queue(), rates, "--mean=length", "--export=chain.prism")
    assert 'rewards "mean_length"\n  s=1 : 1.0;' in Path("chain.prism").read_text()


def test_a_mean_may_tell_nodes_apart(measure):
    first = QUORUM + indent(
        method("first", "int(list(self.servers)[0] in self.down)", "int"), " " * 4
    )
    found = measure(first, '[rates]\ncrash = "3 h"\nrestart = "1 h"', "--mean=first").json
    assert found["mean"] == pytest.approx(0.25)


@pytest.mark.parametrize(
    ("serve", "mean", "words"),
    [
        ("busy", "length", '"busy / s" for a rate'),
        ("bussy / s", "length", "did you mean 'busy'"),
        ("short s", "length", "short gives a duration of 0"),
        ("1 s", "debt", "must be a number from 0"),
        ("1 s", "jobs", "must be a number from 0"),
        ("1 s", "serve", "takes only `self`, and no step"),
    ],
)
def test_a_wrong_number_is_named(measure, serve, mean, words):
    ran = measure(queue(), f'[rates]\narrive = "1 s"\nserve = "{serve}"', f"--mean={mean}")
    assert (ran.status, words in " ".join(ran.err.split())) == (2, True), ran.err


# Units


@pytest.mark.slow
@pytest.mark.parametrize(
    ("text", "seconds"),
    [
        ("2% a year", 50 * units.YEAR),
        ("3 times an hour", 1200),
        ("twice a day", DAY / 2),
        ("once every 2 h", 7200),
        ("1h30min", 5400),
        ("1e3s", 1000),
        ("1h1.5e1min", 4500),
        ("100 FIT", 1e7 * HOUR),
        ("1/30 days", 30 * DAY),
        ("1/7 days", 7 * DAY),
        ("1 / 2 h", 7200),
        ("1/1000 h", 1000 * HOUR),
    ],
)
def test_more_rates_as_people_write_them(text, seconds):
    assert 1 / units.rate(text) == pytest.approx(seconds)


@pytest.mark.parametrize("text", ["1/2 hour", "1 / 2 hour", "3/4 h", "1/10s", "1/2 days"])
def test_a_fraction_is_ambiguous_and_both_ways_out_work(text):
    with pytest.raises(UsageError, match="ambiguous") as error:
        units.rate(text)
    duration, rate = str(error.value).split('"')[1::2]
    above, below = (int(one) for one in text.rstrip("hourdays ").split("/"))
    assert units.rate(duration) / units.rate(rate) == pytest.approx((below / above) ** 2)


def test_the_output_shows_how_each_rate_was_read(measure):
    parts = '[dependencies]\ndisk = { fails = "2% a year", repair = "1h30min" }'
    found = measure(QUORUM, RATES + parts, "--share=available").json
    assert {one["key"]: one["reading"] for one in found["rates"]} == {
        "crash": "after 30 days on average (12.17 per year)",
        "restart": "after 2 min on average (30 per hour)",
        "disk.fails": "after 50 years on average (0.02 per year)",
        "disk.repair": "after 1.5 h on average (16 per day)",
    }


@pytest.mark.slow
def test_the_same_rates_serve_where_a_parameter_switches_an_action_off(measure):
    spec = QUORUM.replace("(server in", "(self.repairs and server in")
    spec += "    repairs: bool = parameter(False)\n"
    rates = '[rates]\nfail = "30 days"\nrepair = "2 min"\n'
    found = measure(spec, rates, "--reach=not available").json
    assert found["reach_mean"] == pytest.approx((1 / 3 + 1 / 2) * 30 * DAY)
    assert not found["doubts"]

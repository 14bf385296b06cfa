"""Each random draw of a step is a new one, and traces can repeat it."""

from __future__ import annotations

import shutil
from pathlib import Path

import pytest

DISK = r"""
VARIABLES page, lost
Init == page = "clean" /\ lost = FALSE
Write == page = "clean" /\ page' = "dirty" /\ UNCHANGED lost
Flush == page = "dirty" /\ page' = "clean" /\ UNCHANGED lost
Crash == RandomElement(1..1000) = 1 /\ lost' = (page = "dirty") /\ page' = "clean"
Next == Write \/ Flush \/ Crash
I == ~lost
"""
VOTES = r"""
VARIABLES round, votes
Pick(S) == RandomElement(S)
Init == round = 0 /\ votes = {start}
Next == round < 9 /\ round' = round + 1 /\ votes' = {later}
I == {claim}
"""
COIN = r"""
VARIABLE n
Init == n = 0
Next == RandomElement(1..20) > 2 /\ n' = n + 1
"""
PAIR = "<<Pick(1..1000), Pick(1..1000)>>"
EQUAL = "votes[1] = votes[2]"
KEPT = Path(__file__).parents[3] / "compatibility" / "draws-of-plain-salts.itf.json"
KEPT_DEADLOCK = KEPT.with_name("deadlock-of-plain-salts.itf.json")


def write(body, cfg="INIT Init NEXT Next INVARIANT I CHECK_DEADLOCK FALSE"):
    Path("M.tla").write_text(f"---- MODULE M ---- EXTENDS Naturals, TLC{body}====\n")
    Path("M.cfg").write_text(cfg)


def replayed(quorate, ran):
    return quorate("replay", ran.json["violations"][0]["trace"]).status


@pytest.mark.slow
def test_a_rare_fault_happens_in_a_simulation_and_a_seed_repeats_it(quorate):
    write(DISK)

    def states(seed):
        ran = quorate("tlc", "-simulate", "num=900", "-depth", "30", "-seed", seed, "M")
        assert ran.status == 12
        return ran.out.partition("The number of states generated")[2].split()[1]

    assert states("1") == states("1") != states("2")


def test_the_trace_of_a_random_run_has_its_draws(quorate):
    write(DISK)
    assert quorate("check", "M.tla").status == 0
    ran = quorate("check", "M.tla", "--engine", "swarm", "--json", "-")
    assert (ran.status, replayed(quorate, ran)) == (1, 0)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("start", "later", "claim"),
    [
        ("<<1, 1>>", PAIR, EQUAL),
        ("<<1, 1>>", r"[n \in 1..2 |-> Pick(1..1000)]", EQUAL),
        (PAIR, "votes", EQUAL),
        ("{}", r"votes \cup {Pick(1..1000)}", r"\A a, b \in votes : a = b"),
    ],
)
def test_the_calls_of_one_operator_draw_apart(quorate, start, later, claim):
    write(VOTES.format(start=start, later=later, claim=claim))
    ran = quorate("check", "M.tla", "--json", "-")
    assert (ran.status, replayed(quorate, ran)) == (1, 0)


@pytest.mark.slow
@pytest.mark.parametrize(
    "later", ["<<Fixed, Fixed>>", "LET one == RandomElement(1..1000) IN <<one, one>>"]
)
def test_a_definition_keeps_its_draw(quorate, later):
    body = VOTES.format(start="<<1, 1>>", later=later, claim=EQUAL)
    write(body.replace("Init ==", "Fixed == Pick(1..1000)\nInit =="))
    ran = quorate("check", "M.tla", "--json", "-")
    assert (ran.status, ran.json["doubts"]) == (0, [])


def test_a_draw_that_fairness_has_to_repeat_is_a_doubt(quorate):
    body = VOTES.format(start="<<1, 1>>", later=PAIR, claim="<>(round = 9)")
    body += r"Spec == Init /\ [][Next]_<<round, votes>> /\ WF_round(Next)" + "\n"
    write(body, "SPECIFICATION Spec PROPERTY I CHECK_DEADLOCK FALSE")
    ran = quorate("check", "M.tla", "--json", "-")
    assert (ran.status, ran.json["properties"]["I"]) == (3, "holds")
    (doubt,) = ran.json["doubts"]
    assert "steps repeat its value" in str(doubt)


def test_two_actions_draw_apart(quorate):
    body = VOTES.format(start="0", later="Pick(1..1000)", claim="TRUE").replace("< 9", "< 1")
    write(body + "Twin == Next /\\ TRUE  Both == Next \\/ Twin\n", "INIT Init NEXT Both")
    assert quorate("check", "M.tla", "--no-deadlock", "--json", "-").json["distinct_states"] == 3


def test_draws_within_a_deep_recursion_replay(quorate):
    total = "RECURSIVE Sum(_)  Sum(n) == IF n = 0 THEN 0 ELSE Pick(1..1000) + Sum(n - 1)\n"
    body = VOTES.format(start="0", later="Sum(3000)", claim="round < 1")
    write(body.replace("Init ==", f"{total}Init =="))
    assert replayed(quorate, quorate("check", "M.tla", "--json", "-")) == 0


@pytest.mark.slow
def test_a_random_run_that_ends_in_a_false_assertion_replays(quorate):
    write(DISK.replace("lost' = (page", 'Assert(FALSE, "crash") /\\ lost\' = (page'))
    ran = quorate("check", "M.tla", "--engine", "swarm", "--json", "-")
    assert (ran.json["violations"][0]["property"], replayed(quorate, ran)) == ("assertions", 0)


def test_a_counterexample_shows_no_print_of_another_draw(quorate):
    body = VOTES.format(start="0", later="votes", claim="round < 1")
    write(body.replace("round < 9", 'PrintT(<<"drew", Pick(1..1000)>>)'))
    assert "drew" not in quorate("check", "M.tla").out


def test_a_deadlock_under_the_earlier_draws_still_replays(quorate):
    write(COIN, "INIT Init NEXT Next")
    assert quorate("replay", shutil.copy(KEPT_DEADLOCK, "kept.itf.json")).status == 0


def test_a_trace_in_which_all_calls_drew_the_same_still_replays(quorate):
    write(VOTES.format(start=PAIR, later=PAIR, claim="round < 2"))
    assert quorate("replay", shutil.copy(KEPT, "kept.itf.json")).status == 0

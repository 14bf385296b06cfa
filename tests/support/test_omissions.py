"""A doubt names each thing once, however often it was met."""

from dataclasses import replace

from quorate.support.limits import Limit, Stop
from quorate.support.omissions import (
    Cause,
    OmissionKind,
    SourceLine,
    Variant,
    doubt_lines,
    limit_lines,
    merged,
    sentences,
)
from quorate.support.omissions.kinds import BY_NAME
from quorate.support.omissions.lists import stopped
from quorate.support.omissions.table import RECORDS

HIDDEN = OmissionKind.HIDDEN_STATE


def test_a_subject_with_several_places_is_named_once():
    found = [HIDDEN.of("log", place=SourceLine("spec.py", line)) for line in (3, 7)]
    assert doubt_lines([*found, HIDDEN.of("term")], advice=False) == [
        "doubt: variables that were not compared: log, term"
    ]


def test_lists_that_share_things_are_united():
    first = merged([HIDDEN.listing(["log", "vote(a, b)", "log"]), HIDDEN.of("term")])
    second = HIDDEN.listing(["term", "vote(a, b)", "vote(a, c)"])
    assert sentences([*first, second]) == (
        "variables that were not compared: log, vote(a, b), term, vote(a, c)",
    )


def test_a_list_names_the_steps_of_all_its_parts():
    log = replace(HIDDEN.of("log"), steps=("append", "reboot"))
    term = replace(HIDDEN.of("term"), steps=("elect", "reboot"))
    assert sentences([log, term]) == (
        (
            "variables that were not compared: log, term, "
            "so mistakes in append, elect, reboot may go unseen"
        ),
    )


def test_the_cause_decides_the_order_and_the_form():
    limits = [
        OmissionKind.DEADLOCK.of(),
        OmissionKind.BOUND.of("more crashes"),
        stopped(Stop.at(Limit.STATES, 5)),
        stopped("the code reads the time"),
        OmissionKind.BOUND.of("more seats", cause=Cause.GUESSED),
    ]
    assert limit_lines([*limits, HIDDEN.of("log")]) == [
        "not checked [guessed]: more seats; raise the bound",
        "not checked [never reached]: the code reads the time",
        "not checked [out of time]: the limit of 5 states was reached",
        "not checked [chosen]: deadlock; more crashes",
    ]


def test_the_kinds_of_doubt_do_not_grow():
    assert sum(kind.is_doubt for kind in OmissionKind) <= 129


def test_each_record_has_its_kind():
    assert RECORDS.keys() == BY_NAME.keys()
    assert len(BY_NAME) == len(OmissionKind) + len(Variant)
    assert all(one.class_ is one.kind.class_ for one in Variant)

"""Results name only kinds, and an acceptance that names a variant covers no other."""

from dataclasses import replace
from pathlib import Path

import pytest

from quorate.api.catalog.manifest import load
from quorate.harness import outside
from quorate.support.omissions import OmissionKind, Variant, omission_keys, sentences
from quorate.support.omissions.acceptances import entries_for, with_present_lines, with_reasons
from quorate.support.omissions.kinds import BY_NAME
from quorate.support.results import stopping_doubts

KEPT = Path(__file__).with_name("kept") / "accepted-doubts.toml"


def accepted(omissions, entries):
    return [one for one in with_reasons(omissions, entries) if one.accepted]


def test_each_kept_acceptance_covers_what_it_names_and_nothing_else():
    every = [one.of("pay") for one in BY_NAME.values()]
    entries = load(KEPT).accepted_doubts
    assert len(entries) == 44
    for entry in entries:
        own = Variant[entry.kind.upper()]
        assert [one.variant for one in accepted(every, [entry])] == [own] * own.is_doubt


def test_a_kept_acceptance_follows_only_the_lines_of_its_variant():
    (entry,) = (one for one in load(KEPT).accepted_doubts if one.kind == "unreached_server")
    entry = replace(entry, subjects=("shop.py:3",))
    found = [Variant.UNREACHED_SERVER.of("shop.py:5"), Variant.REFUSED_CONNECTION.of("shop.py:9")]
    assert with_present_lines(entry, [entry], found).subjects == ("shop.py:5",)


@pytest.mark.parametrize(
    ("first", "subjects"),
    [(Variant.OWN_THREAD.of("poll"), ("poll", "pay")), (Variant.UNINTERRUPTED.of(), ())],
)
def test_the_printed_entry_names_the_kind_and_covers_its_variants(first, subjects):
    doubts = [first, Variant.BLOCKING_REQUEST.of("pay")]
    (entry,) = entries_for(doubts)
    assert (entry.kind, entry.subjects) == ("untested_race", subjects)
    assert len(accepted(doubts, [replace(entry, because="one client")])) == 2


def test_variants_have_the_name_of_their_kind_and_their_own_sentences():
    doubts = [Variant.CUT_SHORT.of("guards"), Variant.UNTESTED_WORK.of("overlaps")]
    assert [one["kind"] for one in omission_keys(doubts)["doubts"]] == ["unfinished_work"] * 2
    assert sentences(doubts) == (
        "cut short by the time limit: guards",
        "not tested at all within the time limit: overlaps",
    )


def test_the_record_that_forks_share_keeps_the_variant():
    doubts = [Variant.BLOCKING_REQUEST.of("pay"), Variant.OWN_THREAD.of("poll")]
    with outside.recording() as record:
        for doubt in doubts:
            outside.note_omission(doubt)
    assert record.doubts() == doubts


def test_a_lack_of_time_explains_only_the_variants_that_more_runs_might_close():
    lasting = Variant.BLOCKING_REQUEST.of("pay")
    doubts = [Variant.CUT_SHORT.of("guards"), Variant.UNINTERRUPTED.of(), lasting]
    assert lasting.kind is OmissionKind.UNTESTED_RACE
    assert stopping_doubts(doubts, is_gate=True) == (doubts[0], lasting)

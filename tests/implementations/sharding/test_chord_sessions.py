"""Chord's sessions drop only ended queries, and simulate within the operating assumptions."""

import pytest

from quorate.harness import StepRefused
from quorate.implementations.sharding.adapters.chord_system import SimulatedChord
from quorate.implementations.sharding.chord_peer import Answer, ChordTimer, Join, Notify, Query
from quorate.language.ir.nodes import Kind
from quorate.language.values.labels import Label


@pytest.fixture
def ring():
    return SimulatedChord({"ids": 9}, ())  # The base is 0, 3 and 6.


def query(ring, name, *, arrives=True):
    asked = str(ring.sites[name].core.asked)
    ring.run_out(name, ChordTimer.QUERY)
    ring.pass_on(name, asked, Query)
    if arrives:
        ring.pass_on(asked, name, Answer)


def test_no_failure_takes_the_base_or_all_of_a_list_under_way(ring):
    assert not ring.unsettled()
    with pytest.raises(StepRefused):
        ring.fail_if_spare(6)
    for node in (1, 2):
        ring.feed(str(node), Join(node - 1))
        query(ring, str(node))
    assert ring.unsettled()
    ring.run_out("2", ChordTimer.NOTIFY)
    ring.pass_on("2", "3", Notify)
    for name in "11000":
        query(ring, name)
    query(ring, "0", arrives=False)  # The answer offers 0 the list (1, 2).
    ring.run_out("0", ChordTimer.NO_ANSWER)  # Postponed, since 1 is a member.
    ring.fail_if_spare(1)
    with pytest.raises(StepRefused):
        ring.fail_if_spare(2)
    ring.run_out("0", ChordTimer.NO_ANSWER)
    ring.fail_if_spare(2)
    assert set(ring.members()) == ring.base
    assert not ring.sites["2"].timers


def test_the_answer_to_an_ended_query_is_tried_on_the_peer_and_dropped(ring):
    query(ring, "0")  # `pass_on` leaves both messages in the network.
    tried = []
    ring.sites["0"].core.handle = tried.append
    ring.apply(Label("join", Kind.REQUEST, (("node", 1), ("via", 0))), {}, {})
    assert [type(event.message) for event in tried] == [Answer]
    assert not ring.network.contents()

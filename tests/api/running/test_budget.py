"""The time of a campaign is the same setting everywhere, and a campaign can end at a failure."""

from __future__ import annotations

import math
from pathlib import Path

import pytest

from quorate import api
from quorate.api.catalog.objects import held_modules
from quorate.api.running import conform as running
from quorate.checkers.code.conformance.larger import stage as larger
from quorate.cli import plugin
from quorate.language import Spec
from quorate.support.errors import UsageError
from quorate.support.omissions import Variant
from quorate.tests.api.running.test_campaign import STORE, conform, put

pytestmark = pytest.mark.usefixtures("quorate")


@pytest.fixture(autouse=True)
def no_doubts_in_our_summary(monkeypatch):
    monkeypatch.setattr(plugin, "_record", lambda *_: None)


@pytest.fixture
def limits(monkeypatch):
    """The time limits of the campaigns so far, in any process."""
    run = running.run_campaign
    file = Path("limits.txt").resolve()

    def noted(instances, adapter, options, family):
        with file.open("a") as lines:
            print(options.time_limit, file=lines)
        return run(instances, adapter, options, family)

    monkeypatch.setenv("QUORATE_COUNTS", "guard_steps=0")
    monkeypatch.setattr(running, "run_campaign", noted)
    monkeypatch.setattr(larger, "run_larger", lambda *_, **__: larger.LargerRuns())
    return lambda: file.read_text().split()


@pytest.fixture
def cut_short(limits, monkeypatch):
    monkeypatch.setattr(larger, "run_larger", lambda *_, **__: larger.LargerRuns(is_complete=False))


@pytest.mark.slow
@pytest.mark.filterwarnings("ignore:.*were not compared")
@pytest.mark.parametrize(
    ("setting", "limit"), [("code_time = 777", 777), ("code_time = 0", None), ("", None)]
)
def test_every_caller_obeys_code_time(quorate, check_code, limits, setting, limit):
    put("clearing", settings=setting)
    assert quorate("ci", "--no-cache").status == 0
    assert quorate("conform", "shelf").status == 0
    assert api.conform("shelf")
    check_code("shelf")
    check_code("shelf", instance="clearing")
    assert limits() == [str(limit)] * 5


@pytest.mark.slow
@pytest.mark.filterwarnings("ignore:.*were not compared")
def test_only_a_fixture_gives_code_time_to_a_named_instance(limits):
    put("clearing", settings="code_time = 777")
    assert api.conform("shelf", instance="clearing")
    assert limits() == ["None"]


@pytest.mark.slow
@pytest.mark.filterwarnings("ignore:.*were not compared")
def test_a_fixture_has_no_limit_without_code_time(check_code, limits):
    put("clearing")
    check_code("shelf")
    assert limits() == ["None"]


@pytest.mark.filterwarnings("ignore:.*were not compared")
def test_code_time_gives_a_fixture_no_limit_on_states(check_code, limits, monkeypatch):
    put("clearing", settings="code_time = 777")
    monkeypatch.setattr("quorate.api.running.conform.STATES", 1)
    check_code("shelf")
    assert limits() == ["777"]


@pytest.mark.slow
@pytest.mark.filterwarnings("ignore:.*were not compared")
@pytest.mark.parametrize(
    ("given", "advice"), [(None, "remove `code_time`"), (888, "give a higher --time-limit")]
)
def test_a_fixture_advises_the_setting_that_has_applied(
    check_code, cut_short, monkeypatch, given, advice
):
    put("clearing", settings="code_time = 777")
    doubts = []
    monkeypatch.setattr(plugin, "_record", lambda _, omissions: doubts.extend(omissions))
    with pytest.raises(pytest.fail.Exception, match="limit"):
        check_code("shelf", instance="clearing", stages=["transitions", "larger"], time_limit=given)
    (late,) = (doubt for doubt in doubts if doubt.variant is Variant.UNTESTED_WORK)
    assert late.remedy.startswith(advice)


def test_a_fixture_does_not_keep_the_class_whose_project_it_looks_up(check_code):
    class Empty(Spec):
        count: int = 0

    before = held_modules()
    with pytest.raises(pytest.fail.Exception, match="implementation"):
        check_code(Empty)
    assert held_modules() == before


@pytest.mark.slow
@pytest.mark.parametrize(
    ("setting", "given", "limit", "advice"),
    [
        (
            "code_time = 777",
            None,
            "777",
            "remove `code_time` from [tool.quorate], or raise it from 777",
        ),
        ("code_time = 777", 888, "888", "give a higher --time-limit, or a higher `time_limit`"),
    ],
)
def test_a_doubt_advises_the_setting_that_has_applied(
    limits, cut_short, manual_clock, setting, given, limit, advice
):
    put("clearing", settings=setting)
    doubts = api.conform("shelf", time_limit=given).document()["doubts"]
    (late,) = (doubt for doubt in doubts if doubt["kind"] == "unfinished_work")
    assert limits() == [limit]
    assert late["remedy"].startswith(advice)


@pytest.mark.slow
@pytest.mark.parametrize("value", ["-1", '"long"'])
def test_a_wrong_code_time_is_refused(value):
    put("clearing", settings=f"code_time = {value}")
    with pytest.raises(UsageError, match="code_time"):
        api.conform("shelf.py", against="adapter.py:Adapter")


@pytest.mark.slow
def test_a_fixture_takes_a_limit_that_is_over_at_once(check_code):
    put("large")
    with pytest.raises(pytest.fail.Exception, match="the limit of 0 seconds was reached"):
        check_code("shelf", time_limit=0)


@pytest.mark.slow
@pytest.mark.filterwarnings("ignore:.*were not compared")
@pytest.mark.parametrize(("silence", "speaks"), [(0, True), (math.inf, False)])
def test_the_fixture_shows_its_progress(check_code, monkeypatch, request, capfd, silence, speaks):
    put("clearing")
    monkeypatch.setattr(plugin, "_SILENCE", silence)
    with monkeypatch.context() as patch:
        patch.setattr(request.config.pluginmanager, "getplugin", lambda _: None)
        check_code("shelf")
    assert (f"{request.node.name}: exploring" in capfd.readouterr().err) is speaks


@pytest.mark.slow
def test_fail_fast_looks_for_no_second_failure(quorate):
    wrong = STORE.replace("self.items = 0", "self.items = -1").replace("+= 1", "+= 2")
    put("clearing", store=wrong)
    assert len(conform(quorate)["groups"]) == 2
    found = conform(quorate, "--fail-fast")
    assert (found["verdict"], len(found["groups"])) == ("diverged", 1)
    assert found["command"].endswith("--fail-fast")
    in_ci = quorate("ci", "--fail-fast", "--json", "-").json["implementations"][0]
    assert len(in_ci["result"]["groups"]) == 1

"""A result names the files that were tested, and doubts those that may not be the ones meant."""

from importlib import import_module
from pathlib import Path

import pytest

from quorate import api
from quorate.support.omissions import OmissionKind
from quorate.tests.api.catalog.test_imports import (  # noqa: F401
    ADAPTER,
    MANIFEST,
    RIGHT,
    WRONG,
    project,
    write,
)

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("shared_interception")]
IMPLEMENTATION = 'implementations = [{ name = "code", adapter = "driver:Adapter" }]\n'
MAKE = """
def make():
    with open('made', 'a') as file: file.write('x')
    return Adapter()
"""
LATE = ADAPTER.replace(
    "from adding import added", "def added(n): import adding; return adding.added(n)"
)


@pytest.fixture(autouse=True)
def manifest(project):  # noqa: F811
    write("manifest.toml", MANIFEST + IMPLEMENTATION)
    write("pyproject.toml", '[tool.quorate]\nmanifests = ["manifest.toml"]\n')


def conformed(against="code"):
    return api.conform("tally", against=against, stages="transitions", workers=1)


def doubted(result, kind):
    return [doubt.subject for doubt in result.doubts if doubt.kind is kind]


def test_each_form_of_a_result_names_the_files(quorate, monkeypatch):
    monkeypatch.chdir("../project")
    files = ["adding.py", "driver.py"]
    assert conformed().document()["tested_files"] == files
    for words in (["conform", "tally", "-v"], ["ci", "--no-cache", "-v"]):
        assert "\nfiles tested: adding.py, driver.py\n" in quorate(*words).out
    for _ in ("judged", "cached"):
        document = api.ci().document()
        assert document["tested_files"] == document["implementations"][0]["tested_files"] == files
    assert "<code>adding.py</code>, <code>driver.py</code>" in api.report(out=None).page()
    write("program.py", "import adding\ndef main(): pass\n")
    assert api.interleave("program.py:main", schedules=1).tested_files == (
        "adding.py",
        "program.py",
    )


@pytest.mark.parametrize("adapter", [ADAPTER, LATE], ids=["at the top", "in a function"])
def test_an_installed_copy_that_hides_another_text_is_a_doubt(adapter, tmp_path, monkeypatch):
    installed = tmp_path / "site-packages" / "adding.py"
    write(installed, RIGHT)
    write("driver.py", adapter)
    monkeypatch.syspath_prepend(installed.parent)
    same = conformed()
    assert same.tested_files == (str(installed), "driver.py")
    assert not doubted(same, OmissionKind.HIDDEN_FILE)
    write("adding.py", WRONG)
    for result in (conformed(), api.ci()):
        assert result.status == 3
        assert doubted(result, OmissionKind.HIDDEN_FILE) == [f"{installed} in place of adding.py"]


def test_an_object_whose_file_has_changed_is_a_doubt():
    adapter = import_module("driver").Adapter
    assert not doubted(conformed(adapter), OmissionKind.EDITED_FILE)
    write("driver.py", ADAPTER.replace("added(self.count)", "7"))
    assert doubted(conformed(adapter), OmissionKind.EDITED_FILE) == ["driver.py"]


def test_an_adapter_is_made_once_in_a_call():
    write("driver.py", ADAPTER + MAKE)
    write("adding.py", WRONG)
    assert conformed("driver.py:make").outcome == "diverged"
    assert Path("made").read_text() == "x"


def test_an_edit_during_a_call_does_not_reach_the_code_that_it_has_resolved():
    write("driver.py", f"{ADAPTER}\nwith open(__file__, 'a') as file: file.write('def half(')\n")
    result = conformed()
    assert (result.status, result.tested_files) == (3, ("adding.py", "driver.py"))
    assert result.evidence.result.divergences == ()
    assert doubted(result, OmissionKind.EDITED_FILE) == ["driver.py"]

"""A function judges the code that its caller means, whatever the process has imported before."""

import functools
import os
import sys
from importlib import import_module, reload
from pathlib import Path

import pytest

from quorate import api
from quorate.checkers.specs.mutation.sites import functions

SPEC = """
from quorate.language import Spec, action, invariant, require
from pace import step

class Tally(Spec):
    count: int = 0

    @action
    def add(self) -> None:
        require(self.count < 2)
        self.count += step()

    @invariant
    def small(self) -> bool:
        return self.count <= 2
"""
ADAPTER = """
from quorate.harness import Control
from adding import added

class Adapter:
    control = Control.IN_PROCESS
    count = 0

    def start(self, parameters, flaws): return type(self)()
    def apply(self, label, before, after): self.count = added(self.count)
    def project(self): return {"count": self.count}
    def close(self): pass
"""
RIGHT = "STEP = 1\ndef added(count): return count + STEP\n"
WRONG = RIGHT.replace("+", "-")
PACE = "def step() -> int: return 1\n"
MANIFEST = """
model = { name = "tally", title = "Tally", spec = "tally:Tally" }
instances = [{ name = "only", parameters = {} }]
"""


def write(file, text):
    """Every file gets the same time, as if all edits came at once."""
    Path(file).parent.mkdir(parents=True, exist_ok=True)
    Path(file).write_text(text)
    os.utime(file, (10**9, 10**9))


def make_project(folder, code):
    for name, text in {"tally": SPEC, "pace": PACE, "driver": ADAPTER, "adding": code}.items():
        write(f"{folder}/{name}.py", text)


@pytest.fixture(autouse=True)
def project(tmp_path, monkeypatch):
    make_project(tmp_path / "project", RIGHT)
    monkeypatch.chdir(tmp_path / "project")
    monkeypatch.syspath_prepend(tmp_path / "project")
    monkeypatch.setattr(sys, "dont_write_bytecode", True)


def outcome(spec="tally.py", against="driver.py:Adapter"):
    return api.conform(spec, against=against, stages="transitions", workers=1).outcome


@pytest.mark.slow
def test_a_function_that_was_edited_before_the_first_call_is_imported_again():
    import_module("driver")
    write("adding.py", WRONG)
    assert outcome() == "diverged"


@pytest.mark.slow
@pytest.mark.parametrize("stays_imported", [False, True])
def test_bytecode_of_the_same_time_and_size_is_not_trusted(stays_imported, monkeypatch):
    monkeypatch.setattr(sys, "dont_write_bytecode", False)
    import_module("adding")
    if not stays_imported:
        del sys.modules["adding"]
    write("adding.py", RIGHT.replace("1", "2"))
    assert outcome() == "diverged"


@pytest.mark.slow
def test_a_patch_is_in_force_for_an_object_and_not_for_a_name():
    import_module("adding").STEP = 2
    assert outcome() == "conforms"
    Path("adding.py").touch()
    assert outcome(against=import_module("driver").Adapter) == "diverged"


@pytest.mark.parametrize("refresh", [reload, lambda module: sys.modules.pop(module.__name__)])
def test_the_importers_of_a_reloaded_module_are_imported_again(refresh):
    assert api.check("tally.py", engine="python")
    write("pace.py", PACE.replace("1", "3"))
    refresh(sys.modules["pace"])
    assert api.check("tally.py", engine="python").outcome == "violated"


@pytest.mark.slow
def test_an_edit_outside_the_project_counts(tmp_path, monkeypatch):
    os.renames("adding.py", "../library/adding.py")
    monkeypatch.syspath_prepend(tmp_path / "library")
    import_module("driver")
    assert outcome() == "conforms"
    write("../library/adding.py", WRONG)
    assert outcome() == "diverged"


@pytest.mark.slow
def test_projects_may_have_namespace_packages_of_the_same_name(monkeypatch):
    make_project("../other", WRONG)
    for folder in (".", "../other"):
        os.renames(f"{folder}/adding.py", f"{folder}/sums/adding.py")
        write(f"{folder}/driver.py", ADAPTER.replace("from adding", "from sums.adding"))
    assert outcome() == "conforms"
    assert outcome("../other/tally.py", "../other/driver.py:Adapter") == "diverged"
    assert outcome() == "conforms"


@pytest.mark.slow
def test_the_caller_does_not_get_the_modules_of_another_project():
    make_project("../other", WRONG)
    assert outcome("../other/tally.py", "../other/driver.py:Adapter") == "diverged"
    assert import_module("driver").added(0) == 1
    with pytest.raises(api.UsageError, match="an earlier call has imported"):
        api.check(import_module("tally").Tally)


@pytest.mark.slow
def test_a_name_in_the_outdated_module_of_a_given_class_is_refused():
    write("tally.py", SPEC + ADAPTER)
    spec = import_module("tally").Tally
    write("adding.py", WRONG)
    with pytest.raises(api.UsageError, match="or a file that it imports, has changed"):
        outcome(spec, "tally.py:Adapter")


def test_a_class_whose_helper_was_edited_is_refused():
    spec = import_module("tally").Tally
    write("pace.py", PACE.replace("1", "3"))
    with pytest.raises(api.UsageError, match="has changed since step was imported"):
        api.check(spec)


FLAWS = """
from quorate.language import action, flaw, require
from tally import Tally

FAR = 1

class Flawed(Tally):
    jumpy: bool = flaw("it jumps")

    @action
    def jump(self) -> None:
        require(self.jumpy)
        self.count = FAR
"""


def test_edited_flaws_count_in_every_later_call():
    write("manifest.toml", MANIFEST.replace("spec =", 'flawed = "jumps:Flawed", spec ='))
    write("jumps.py", FLAWS)
    import_module("tally")
    check = functools.partial(api.check, "tally.py", flaws="jumpy", engine="python")
    assert check().evidence.result.verdict.value == "holds"
    write("jumps.py", FLAWS.replace("FAR = 1", "FAR = 9"))
    assert [check().outcome, check().outcome] == ["violated", "violated"]
    with pytest.raises(api.UsageError, match="has changed since"):
        api.check(import_module("tally").Tally, flaws="jumpy")


def test_ci_does_not_judge_a_namesake_of_the_given_class():
    write("manifest.toml", MANIFEST)
    write("strict.py", SPEC.replace("<= 2", "<= 1"))
    with pytest.raises(api.UsageError, match="about another class"):
        api.ci(import_module("strict").Tally)


@pytest.mark.slow
def test_a_partial_function_may_make_the_adapter():
    assert outcome(against=functools.partial(import_module("driver").Adapter)) == "conforms"


@pytest.mark.slow
def test_mutants_are_placed_in_the_file_as_it_is_now():
    assert functions("pace.py") == (("step", 1, 1),)
    write("pace.py", f"\n{PACE}")
    api.check("tally.py", engine="python")
    assert functions("pace.py") == (("step", 2, 2),)


def test_a_text_is_no_switch():
    with pytest.raises(api.UsageError, match="fixed is 'false'; allowed: True or False"):
        api.replay("quorate-traces", fixed="false")


def doubted_files(spec="tally.py", against="driver.py:Adapter"):
    result = api.conform(spec, against=against, stages="transitions", workers=1)
    subjects = (doubt.subject for doubt in result.doubts if doubt.kind.name == "OTHER_MODULE")
    return [os.path.relpath(subject.split()[0]) for subject in subjects]


@pytest.mark.slow
def test_a_file_beside_the_spec_that_hides_one_beside_the_adapter_is_a_doubt():
    make_project("../other", WRONG)
    assert doubted_files() == []
    assert doubted_files(against="../other/driver.py:Adapter") == ["adding.py"]


@pytest.mark.slow
def test_a_constant_of_the_code_that_was_edited_since_its_import_counts():
    import_module("adding")
    write("adding.py", RIGHT.replace("STEP = 1", "STEP = 2"))
    assert outcome() == "diverged"


@pytest.mark.slow
def test_a_constant_of_a_spec_that_may_have_been_edited_since_its_import_is_a_doubt():
    write("pace.py", "STEP = 1\ndef step() -> int: return STEP\n")
    import_module("pace")
    write("pace.py", "STEP = 3\ndef step() -> int: return STEP\n")
    doubts = api.check("tally.py", engine="python").doubts
    assert [doubt.kind.name for doubt in doubts if "pace.py" in doubt.subject] == ["OTHER_MODULE"]


@pytest.mark.slow
def test_code_does_not_get_a_module_that_only_an_earlier_project_has():
    make_project("../other", RIGHT)
    os.remove("adding.py")
    assert doubted_files("../other/tally.py", "../other/driver.py:Adapter") == []
    with pytest.raises(api.UsageError, match="No module named 'adding'"):
        outcome()


def test_a_module_of_a_spec_that_only_an_earlier_project_has_is_a_doubt():
    make_project("../other", RIGHT)
    os.remove("pace.py")
    assert api.check("../other/tally.py", engine="python")
    doubts = api.check("tally.py", engine="python").doubts
    assert ["only because an earlier call" in doubt.subject for doubt in doubts] == [True]

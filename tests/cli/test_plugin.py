"""The pytest plugin, as a project's own test suite sees it."""

from __future__ import annotations

import pytest

# What an inner run imports it forgets, and each would import all this again.
from quorate.checkers.specs.explorer import check  # noqa: F401
from quorate.cli import testing  # noqa: F401
from quorate.tests.cli.specs import ADAPTER, LOCK, MANIFEST

pytest_plugins = "pytester"

WITH_ADAPTER = MANIFEST + '\n[[implementations]]\nname = "real"\nadapter = "lock_adapter:Adapter"\n'


@pytest.fixture
def project(pytester: pytest.Pytester, monkeypatch: pytest.MonkeyPatch) -> pytest.Pytester:
    """A project with a spec, whose tests run in this process."""
    monkeypatch.delenv("PYTEST_XDIST_WORKER", raising=False)  # of the run that this test is in
    pytester.makeini("[pytest]\naddopts = --import-mode=importlib --strict-markers\n")
    pytester.makepyfile(**{"specs/lock": LOCK, "specs/lock_adapter": ADAPTER})
    (pytester.path / "specs/manifest.toml").write_text(WITH_ADAPTER)
    return pytester


def test_a_spec_holds_or_is_violated_as_a_test_says(project: pytest.Pytester) -> None:
    project.makepyfile(
        """
        def test_holds(check_spec):
            assert check_spec("specs/lock.py:Lock", parameters={"clients": 4}).distinct_states == 5

        def test_expected(check_spec):
            check_spec("specs/lock.py:Lock", flaws=["steal"], violates="exclusive")

        def test_violated(check_spec, tmp_path):
            check_spec("specs/lock.py:Lock", parameters={"clients": 2}, flaws=["steal"])

        def test_not_found(check_spec):
            check_spec("specs/lock.py:Lock", violates="exclusive")
        """
    )
    project.makepyfile(test_own=LOCK + "\n\ndef test_class(check_spec):\n    check_spec(Lock)\n")
    result = project.runpytest_inprocess()
    result.assert_outcomes(passed=3, failed=2)
    result.stdout.fnmatch_lines(
        [
            "specs/lock.py:Lock is expected to hold: violated",
            "exclusive is violated in the last state",
            "*client1*client2*",
            "  1 *take(client2)",
            "  2 *take(client1)",
            "trace: */test_violated0/lock.Lock.*exclusive.itf.json",
            "check again: quorate check specs/lock.py:Lock --set * --flaw steal",
            "specs/lock.py:Lock is expected to violate exclusive: holds",
        ]
    )
    assert "Traceback" not in result.stdout.str()
    assert "testing.py" not in result.stdout.str()
    assert "exception" not in result.stdout.str()


def test_each_instance_is_a_test(project: pytest.Pytester) -> None:
    project.makepyfile(
        """
        import pytest

        @pytest.mark.quorate("specs/manifest.toml")
        def test_it(check_instance):
            check_instance()
        """
    )
    result = project.runpytest_inprocess("-v")
    result.assert_outcomes(passed=2)
    result.stdout.fnmatch_lines(["*test_it?lock/three? PASSED*", "*test_it?lock/stolen? PASSED*"])
    manifest = project.path / "specs/manifest.toml"
    manifest.write_text(WITH_ADAPTER.replace("length = 3", "length = 4"))
    result = project.runpytest_inprocess()
    result.assert_outcomes(passed=1, failed=1)
    result.stdout.fnmatch_lines(
        ["lock/stolen", "exclusive: expected 3 steps (length = 4), got 2", "*take(*"]
    )


@pytest.mark.slow
def test_a_corpus_is_replayed(project: pytest.Pytester) -> None:
    project.makepyfile(
        """
        import pytest

        def test_it(check_spec, replay_corpus, tmp_path):
            check_spec("specs/lock.py:Lock", flaws=["steal"], violates="exclusive")
            assert replay_corpus(tmp_path) == 1
            assert replay_corpus(tmp_path, against="real") == 1
            replay_corpus(tmp_path, against="real/correct")
        """
    )
    result = project.runpytest_inprocess()
    result.assert_outcomes(failed=1)
    result.stdout.fnmatch_lines(
        ["step refused on the implementation at step 2, take(*): taken", "replay again: quorate *"]
    )


@pytest.mark.slow
def test_code_does_what_its_spec_does(project: pytest.Pytester) -> None:
    wrong = ADAPTER.replace("self.lock.holders.remove(client)", "None")
    project.makepyfile(**{"specs/wrong": wrong})
    project.makepyfile(
        """
        SPEC = "specs/lock.py:Lock"

        def test_right(check_code):
            result = check_code(SPEC, against="real", parameters={"clients": 2})
            assert result.transitions.driven == 4

        def test_wrong(check_code):
            check_code(SPEC, against="specs/wrong.py:Adapter", instance="three")

        def test_no_mistakes(check_spec, replay_corpus, tmp_path):
            check_spec(SPEC, flaws=["steal"], violates="exclusive")
            assert replay_corpus(tmp_path, against="real", fixed=True) == 1
        """
    )
    result = project.runpytest_inprocess()
    result.assert_outcomes(passed=2, failed=1)
    result.stdout.fnmatch_lines(
        [
            "specs/wrong.py:Adapter is expected to do what specs/lock.py:Lock does",
            "specs/wrong.py:Adapter differs from the spec at step 2, release(client1)",
            "holds*client1*  is True in the code, but False in the spec",
            "  1 *take(client1)",
            "  2 *release(client1)",
            "check again: quorate conform specs/lock.py:Lock *--against specs/wrong.py:Adapter",
            "replay: quorate replay * --against specs/wrong.py:Adapter",
        ]
    )


@pytest.mark.slow
def test_workers_share_the_instances(project: pytest.Pytester, monkeypatch) -> None:
    monkeypatch.setenv("PYTEST_DISABLE_PLUGIN_AUTOLOAD", "1")  # each worker would load them all
    project.makepyfile(
        """
        import pytest

        @pytest.mark.quorate("specs/manifest.toml")
        def test_it(check_instance):
            check_instance()
        """
    )
    project.runpytest_inprocess(
        "-p", "quorate.cli.plugin", "-p", "xdist.plugin", "-n", "2"
    ).assert_outcomes(passed=2)


@pytest.mark.slow
def test_wrong_use_is_told_without_a_traceback(project: pytest.Pytester) -> None:
    project.makepyfile(
        """
        def test_flaw(check_spec):
            check_spec("specs/lock.py:Lock", flaws=["steel"])

        def test_traces(replay_corpus):
            replay_corpus("nowhere")
        """
    )
    result = project.runpytest_inprocess()
    result.assert_outcomes(failed=2)
    result.stdout.fnmatch_lines(["unknown flaw 'steel' of *", "cannot read the trace nowhere*"])
    assert "registry.py" not in result.stdout.str()


@pytest.mark.slow
@pytest.mark.parametrize(
    ("marker", "told"),
    [
        ("pytest.mark.quorate('no/manifest.toml')", "*: no/manifest.toml: No such file*"),
        ("pytest.mark.quorate('specs/manifest.toml', slw=True)", "*unexpected keyword*'slw'*"),
        (
            "pytest.mark.filterwarnings('default')",
            "*check_instance needs @pytest.mark.quorate(MANIFEST)*",
        ),
    ],
)
def test_a_marker_that_means_no_instance(project: pytest.Pytester, marker: str, told: str) -> None:
    test = f"@{marker}\ndef test_it(check_instance):\n    check_instance()\n"
    project.makepyfile(f"import pytest\n\n{test}")
    result = project.runpytest_inprocess()
    result.assert_outcomes(errors=1)
    result.stdout.fnmatch_lines([told])
    assert "plugin.py" not in result.stdout.str()


@pytest.mark.slow
def test_a_file_without_its_class_is_found_from_the_root(project: pytest.Pytester) -> None:
    project.makepyfile(**{"specs/only": "from lock import Lock\nclass Only(Lock): ..."})
    project.makepyfile(
        """
        import pytest

        @pytest.mark.parametrize("file", ["specs/only.py", "only.py"])
        def test_it(check_spec, monkeypatch, file):
            monkeypatch.chdir("specs")
            check_spec(file)
        """
    )
    project.runpytest_inprocess().assert_outcomes(passed=2)

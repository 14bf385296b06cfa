"""Settings that every test shares."""

from __future__ import annotations

import ast
import functools
import gc
import os
import signal
import sys
from contextlib import nullcontext
from pathlib import Path

import pytest
from _pytest import runner
from hypothesis import settings

from quorate.api.catalog import registry
from quorate.api.catalog.releases import packages
from quorate.harness.servers import leases
from quorate.language import instantiate
from quorate.language.base.stack import on_large_stack
from quorate.language.reference import ReferenceSemantics
from quorate.language.schema.shape import shape_of
from quorate.language.spec import sizes
from quorate.support.errors import UsageError
from quorate.support.system import usable_cores
from quorate.tests import needs, shares
from quorate.tests.clock import ManualClock
from quorate.tests.depth import by_depth, cases_to_run, set_depth
from quorate.tests.forks import no_fork_beside_our_threads, threads_are_noted  # noqa: F401
from quorate.tests.imports import forgetting

# The same examples on every run: a failure in CI is a failure here, and a pass is repeatable.
# Look further, with new examples each time: HYPOTHESIS_PROFILE=explore make test
settings.register_profile("repeatable", derandomize=True, deadline=None, print_blob=True)
settings.register_profile("explore", deadline=None, max_examples=1000, print_blob=True)
settings.load_profile(os.environ.get("HYPOTHESIS_PROFILE", "repeatable"))

# Generated specs are no business of the user's cache. This one survives from run to run, and goes
# with `make clean`.
os.environ.setdefault("QUORATE_CACHE", str(Path(__file__).parent.parent / ".pytest_cache/quorate"))

# Most checks here are about something else, and would each spend up to a second on it.
os.environ.setdefault("QUORATE_CONFIRM", "none")

# The same goes for campaigns on code and reviews, where each larger instance has to be compiled.
os.environ.setdefault("QUORATE_COUNTS", "runs=0,crashes=20,guard_steps=0,review_steps=0")

# The threads of OpenBLAS spin for a while in every process that imports NumPy.
os.environ.setdefault("OPENBLAS_NUM_THREADS", "1")

# Output is fitted to the window, and that of the person who runs the tests must not matter.
for _name in ("COLUMNS", "LINES"):
    os.environ.pop(_name, None)

# A shell starts background jobs with SIGINT ignored. Commands that tests interrupt would inherit
# that, and never end.
if signal.getsignal(signal.SIGINT) is signal.SIG_IGN:
    signal.signal(signal.SIGINT, signal.default_int_handler)


def _without_collections(function):
    @functools.wraps(function)
    def call(*args, **options):
        was_enabled = gc.isenabled()
        gc.disable()
        try:
            return function(*args, **options)
        finally:
            if was_enabled:
                gc.enable()

    return call


# These versions raise a SystemError if a finalizer parses too, as one does that shows a traceback.
# Earlier tests leave such garbage.
if sys.version_info < (3, 11, 8):
    ast.parse = _without_collections(ast.parse)


@pytest.fixture(autouse=True, scope="module")
def imports_of_one_file(tmp_path_factory):
    """Files of tests may run in any order."""
    with forgetting(tmp_path_factory.getbasetemp()):
        yield
    leases.reset_in_place.clear()


@pytest.fixture(autouse=True, scope="session")
def manifests_of_the_checkout():
    """Each search for a model by name reads all manifests of the project. Ours stay the same."""
    root = Path(__file__).resolve().parents[1]
    read = registry.project_of
    ours = functools.cache(read)

    def project_of(folder):
        return ours(folder) if folder == Path() and Path.cwd() == root else read(folder)

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(registry, "project_of", project_of)
        patch.setattr(registry, "manifest_of", functools.cache(registry.manifest_of))
        yield


@pytest.fixture(autouse=True)
def signal_handlers():
    """A command that runs in this process may leave its own behind, as `serve` does."""
    before = {number: signal.getsignal(number) for number in (signal.SIGINT, signal.SIGTERM)}
    yield
    for number, handler in before.items():
        signal.signal(number, handler or signal.SIG_DFL)


_NOTE = ReferenceSemantics._differs


@pytest.fixture(autouse=True)
def cpython_agrees(monkeypatch):
    """Fail where `reference()` finds that CPython differs from the IR, which it only notes."""
    monkeypatch.setattr(
        ReferenceSemantics, "_differs", lambda _, what: pytest.fail(f"{what} differs")
    )


@pytest.fixture
def cpython_may_differ(monkeypatch):
    """For a spec that is known to mean something else when it is compiled."""
    monkeypatch.setattr(ReferenceSemantics, "_differs", _NOTE)


_INSTANCES = {}


@pytest.fixture
def shared_instances():
    """Translate each built-in instance once. Only for tests that leave the language as it is."""

    def shared(model, parameters, flaws, **options):
        spec = model.spec
        properties = model.outside
        if not spec.__module__.startswith("quorate.models."):
            return model._with_roles(instantiate(spec, parameters, flaws, properties, **options))
        bound = shape_of(spec, parameters | dict.fromkeys(flaws, True)).parameters  # with defaults
        key = spec, repr(sizes(bound)), flaws, *properties.items(), *options.items()
        if key not in _INSTANCES:
            _INSTANCES[key] = instantiate(spec, parameters, flaws, properties, **options)
        return _INSTANCES[key]

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr("quorate.api.catalog.registry.ClassModel.prepared", shared)
        yield


@pytest.fixture(autouse=True)
def instances_by_folder(request):
    """Tests of the language and the commands may be about translation, and ask for sharing."""
    if request.path.relative_to(Path(__file__).parent).parts[0] not in ("language", "api", "cli"):
        request.getfixturevalue("shared_instances")


@pytest.fixture(scope="module")
def shared_interception():
    """One for a whole file. In a deep run, each call makes its own."""
    from quorate.harness.event_loop.intercepting import intercepting

    with by_depth(intercepting, nullcontext)():
        yield


@pytest.fixture
def no_lines_are_blamed(monkeypatch):
    """Only a deep run looks for the lines behind a divergence, which takes forks and more runs."""
    suspects = "quorate.checkers.code.places.locating.DivergenceLocator.suspects"
    for name, stub in by_depth({suspects: lambda *_: ()}, {}).items():
        monkeypatch.setattr(name, stub)


@pytest.fixture
def manual_clock(monkeypatch):
    """Put every `Deadline` on a clock that the test moves."""
    monkeypatch.setattr("quorate.support.limits.time", clock := ManualClock())
    return clock


@pytest.fixture
def unhurried_start(monkeypatch):
    """Apply a check's time limit to its search alone, however long reading and compiling take."""
    monkeypatch.setattr("quorate.support.limits._SEARCHES_END", 600)
    monkeypatch.setattr("quorate.support.limits._ALL_ENDS", 600)


@pytest.fixture(scope="session")
def package_index():
    """For tests that install releases of other projects. Lists the versions of a package."""
    versions = functools.cache(packages.versions)
    try:
        versions("pysyncobj")
    except UsageError as error:
        pytest.skip(f"the package index is not reached: {error}")
    return versions


def pytest_make_collect_report(collector):
    return on_large_stack(runner.pytest_make_collect_report, collector)


@pytest.hookimpl(wrapper=True)
def pytest_pycollect_makeitem(obj):
    """Apply `shallow_cases` and `quick_cases`."""
    items = yield
    if not isinstance(items, list):
        return items
    return cases_to_run(obj, items)


def pytest_collection_finish() -> None:
    """Spare the garbage collector the collected tests, and most scans of other old objects."""
    gc.freeze()
    gc.set_threshold(*by_depth((5_000, 1_000), (20_000, 10)))


def pytest_runtest_protocol(item, nextitem):
    return on_large_stack(runner.pytest_runtest_protocol, item, nextitem)


def pytest_configure(config):
    set_depth(deep=config.getoption("--deep"))
    gc.set_threshold(200_000)  # until the tests are collected
    config.pluginmanager.register(needs)


@pytest.hookimpl(optionalhook=True)
def pytest_xdist_auto_num_workers():
    """Each worker collects all tests, and so takes most of a gigabyte."""
    return min(usable_cores(), 8)


def pytest_addoption(parser: pytest.Parser, pluginmanager: pytest.PytestPluginManager) -> None:
    # Before pytest is configured, it loads the `conftest.py` of each folder that it is given.
    given = pluginmanager.get_plugin("pytestconfig").invocation_params.args
    set_depth(deep="--deep" in (*given, *os.environ.get("PYTEST_ADDOPTS", "").split()))
    pluginmanager.register(shares)
    parser.addoption("--deep", action="store_true", help="all seeds, cases and sizes of each test")
    parser.addoption("--update", action="store_true", help="record golden files anew")

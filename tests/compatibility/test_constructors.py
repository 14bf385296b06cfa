"""Public classes accept the constructor arguments of earlier releases, with their meaning."""

import inspect
import pickle
import pkgutil
from dataclasses import dataclass, make_dataclass, replace

import pytest

from quorate.checkers.code.interleaving import Interleaving
from quorate.checkers.result import CheckResult, Verdict
from quorate.harness.event_loop.scheduler import AbortKind, AbortReason
from quorate.tests.compatibility.test_names import listed

EARLIER = {
    "assumed": {"ends": ("no fairness",)},
    "calm": 7,
    "hindrances": ("a run was lost",),
    "is_doubtful": True,
    "not_checked": ("deadlock", "liveness"),
    "notes": ("a run was lost", "a thread starts"),
    "unreduced": ("nodes are compared",),
}
CHECK = CheckResult("explore", Verdict.HOLDS, "", 1, 0.0, 0, {}, ())


def example(name):
    """A value that no other field has, and that `convert_texts` can look into."""
    return EARLIER.get(name, {name.encode(): ()})


def test_every_earlier_call_is_accepted():
    for place, *parameters in listed("constructors.txt"):
        cls = pkgutil.resolve_name(f"quorate.{place}")
        signature = inspect.signature(cls)
        names = [parameter.rstrip("=") for parameter in parameters if parameter != "*"]
        positional = names[: [*parameters, "*"].index("*")]
        required = dict.fromkeys(filter(str.isidentifier, parameters))
        if set(names) <= signature.parameters.keys():
            signature.bind(**required)
            assert list(signature.bind_partial(*positional).arguments) == positional, place
        else:
            cls(**required)
            assert_arguments_are_read_back(cls, names, positional)


def assert_arguments_are_read_back(cls, names, positional):
    arguments = {name: example(name) for name in names}
    if cls is Interleaving:
        arguments["obstacle"] = None
    elif "notes" in arguments:
        arguments["notes"] = list(arguments["notes"])
    keywords = {name: arguments[name] for name in names if name not in positional}
    for made in cls(**arguments), cls(*map(arguments.get, positional), **keywords):
        assert {name: getattr(made, name) for name in names} == arguments
        assert replace(made) == made


@pytest.fixture(params=["checkers.result:CheckResult", "checkers.code.conformance:Conformance"])
def flat(request):
    """A class that has parts, and a value for each field that it had without them."""
    latest = {place: parameters for place, *parameters in listed("constructors.txt")}
    names = [name.rstrip("=") for name in latest[request.param] if name != "*"]
    return pkgutil.resolve_name(f"quorate.{request.param}"), {name: example(name) for name in names}


def test_replacing_an_earlier_field_changes_no_other(flat):
    cls, arguments = flat
    result = cls(**arguments)
    for changed in arguments:
        made = replace(result, **{changed: ()})
        assert {name: getattr(made, name) for name in arguments} == arguments | {changed: ()}


def test_a_result_is_unpickled_with_or_without_parts(flat):
    cls, arguments = flat
    earlier = object.__new__(cls)
    vars(earlier).update(arguments)
    for result in earlier, cls(**arguments):
        assert vars(pickle.loads(pickle.dumps(result))) == vars(cls(**arguments))


def test_texts_become_what_the_fields_hold_today():
    result = replace(CHECK, not_checked=("a",), unreduced=("b",), assumed={"ends": ("c",)})
    assert [(item.subject, item.is_doubt) for item in result.omissions] == [("a", False)]
    assert result.symmetry_obstacles[0].text == "b"
    assert result.progress_assumptions["ends"][0].title == "c"


def test_a_search_is_as_doubtful_as_it_was_said_to_be():
    assert Interleaving(is_doubtful=True).is_doubtful
    assert Interleaving(notes=("slow",)).hindrances == ()
    hindered = Interleaving(hindrances=("cut off",))
    assert hindered.hindrances == ("cut off",)
    assert not hindered.is_doubtful
    obstacle = AbortReason(AbortKind.OUT_OF_TIME, "late")
    blocked = Interleaving(obstacle=obstacle, hindrances=("late",), is_doubtful=True)
    assert blocked.hindrances == ("late",)
    assert blocked.notes == ()


@pytest.mark.parametrize(
    ("positional", "keywords"),
    [(1, {"failure": None}), (9, {"notes": ()}), (99, {}), (0, {"x": 1})],
)
def test_a_wrong_call_is_still_refused(positional, keywords):
    with pytest.raises(TypeError, match="argument"):
        Interleaving(*[()] * positional, **keywords)


@pytest.mark.parametrize("slots", [False, True])
def test_a_dataclass_that_extends_a_result_takes_the_earlier_arguments(flat, slots):
    cls, arguments = flat
    mine = make_dataclass("Mine", [("own", int, 0)], bases=(cls,), frozen=True, slots=slots)
    arguments = {name: example(name) for name in cls.__match_args__} | {"own": 3}
    for made in mine(**arguments), mine(*arguments.values()):
        assert {name: getattr(made, name) for name in arguments} == arguments
        changed = replace(made, seconds=7, not_checked=("a",))
        assert (changed.seconds, changed.not_checked, changed.own) == (7, ("a",), 3)


def test_a_subclass_keeps_its_own_constructor_and_its_own_fields():
    @dataclass(frozen=True)
    class Busy(CheckResult):
        workers: int = 4

    @dataclass(frozen=True)
    class Passed(CheckResult):
        def __init__(self, deep):
            super().__init__("explore", Verdict.HOLDS, "", deep, 0.0, 0, {}, (), levels=(1,))

    assert Busy("explore", Verdict.HOLDS, "", 1, 0.0, 0, {}, (), workers=8).workers == 8
    assert (Passed(5).depth, Passed(5).levels) == (5, (1,))

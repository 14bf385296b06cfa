"""An adapter that does not fit its spec is refused before any of its code runs."""

import pytest

from quorate import api
from quorate.harness.system import Network, System, host
from quorate.language import Node, Nodes, Spec, action, choose, crash
from quorate.support.errors import UsageError
from quorate.tests.harness.system.outcomes import reason, varied
from quorate.tests.harness.system.services import Receiver


class Lamp(Spec):
    users: Nodes
    level: int = 0

    @action
    def turn_up(self, user: Node) -> None:
        self.level = choose({1, 2})

    @action
    def setup(self) -> None:
        self.level = 0

    @crash
    def blackout(self) -> None:
        self.level = 0


class Fitting(System):
    @host
    def lamp(self):
        return Receiver()

    def turn_up(self, user, choices):
        assert user == "user1"
        self.lamp.handle({"number": choices[0], "secret": "known"})

    def setup_(self):
        self.lamp.handle({"number": 0, "secret": "known"})

    def project(self):
        return {"level": self.lamp.last}


def never(*_):
    raise AssertionError("it has been started")


class Dim(Fitting):
    def turn_up(self, user):
        self.lamp.handle({"number": 0, "secret": "known"})


@pytest.mark.slow
@pytest.mark.parametrize(("adapter", "status"), [(Fitting, 3), (Dim, 1)])
def test_the_random_runs_of_a_check_drive_a_system(adapter, status):
    options = {"parameters": {"users": 1}, "engine": "stateful", "runs": 5, "seed": 1}
    assert api.check(Lamp, against=adapter, **options).status == status


@pytest.mark.slow
def test_methods_get_names_and_choices(tested):
    assert reason(tested(Lamp, Fitting, users=1)) == ""


@pytest.mark.parametrize(
    ("changes", "problem"),
    [
        (
            {"turn_up": None, "turn_upp": lambda self: None},
            "`turn_up` has no method: add `def turn_up(self, user)`; did you mean 'turn_upp'?",
        ),
        ({"setup_": None}, "`setup` has no method: add `def setup_(self)`"),
        ({"turn_up": lambda self, usr: None}, "parameter `usr`, but can get only user, payload"),
        ({"fuse": host(never)}, 'or `crash="blackout"` to a `@host`'),
        ({"lamp": host(crash="black_out")(never)}, "did you mean 'blackout'?"),
        ({"fuse": host(each="user")(never)}, "no set of the spec; did you mean 'users'?"),
        ({"fuse": host(each="users")(lambda self, nmae: 0)}, "`nmae`, but can get only name"),
        ({"wire": Network()}, "no variable of the spec"),
    ],
)
def test_a_mismatch_is_named(tested, changes, problem):
    with pytest.raises(UsageError) as raised:
        tested(Lamp, varied(Fitting, setup=never, **changes), users=1)
    assert problem in str(raised.value)


def test_all_mismatches_are_named_at_once(tested):
    with pytest.raises(
        UsageError, match=r"(?s)`turn_up` has no.*`setup` has no.*`blackout` has no"
    ):
        tested(Lamp, System, users=1)

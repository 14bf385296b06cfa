"""A misspelt option of an adapter is an error, and an attribute of its own is none."""

import pytest

from quorate.harness.lockstep.option_names import require_known_options
from quorate.harness.system import System
from quorate.support.errors import UsageError


class Base(System):
    concurent = True


class Derived(Base):
    threaded = True


class Game(System):
    players = ("ann", "bob")
    threads = 2
    capacity = 3

    def setup(self):
        self.seats = len(self.players) * self.threads

    def play(self): ...


def test_a_near_miss_is_refused_also_in_a_base():
    with pytest.raises(UsageError, match=r"Base has .* `concurent`; did you mean 'concurrent'"):
        require_known_options(Derived)


def test_a_method_and_a_value_that_the_adapter_reads_are_no_options():
    require_known_options(Game)

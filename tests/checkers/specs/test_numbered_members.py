"""Parameters whose members are numbers, too: adapters and traces get the member's name."""

from __future__ import annotations

from collections.abc import Mapping
from enum import IntEnum

import pytest

from quorate.checkers.code.conformance import conform
from quorate.checkers.specs.explorer import explore
from quorate.harness import Control
from quorate.language import Spec, action, instantiate, invariant, parameter
from quorate.traces import Setting


class Speed(IntEnum):
    """The speed of rotation."""

    SLOW = 10
    FAST = 20


class Fan(Spec):
    """It is off until somebody turns it on."""

    speed: Speed = parameter(Speed.SLOW)
    now: Speed | None = None

    @action
    def turn_on(self) -> None:
        """It turns as fast as it is set to."""
        self.now = self.speed

    @invariant
    def off(self) -> bool:
        """It is off."""
        return self.now is None


class Code:
    """An implementation that notes what it is started with."""

    control = Control.IN_PROCESS

    def __init__(self) -> None:
        self.given: Mapping[str, Setting] = {}

    def start(self, parameters: Mapping[str, Setting], flaws: tuple[str, ...]) -> Code:
        self.given = parameters
        return self

    def apply(self, label: object, before: object, after: object) -> None:
        pass

    def project(self) -> Mapping[str, None]:
        return {}

    def close(self) -> None:
        pass


@pytest.mark.slow
def test_a_member_of_an_int_enum_is_stored_by_its_name() -> None:
    fan = instantiate(Fan, {"speed": Speed.FAST})
    code = Code()
    (violation,) = explore(fan).violations
    assert violation.trace is not None
    assert violation.trace.meta.parameters == {"speed": "FAST"}
    conform(fan, code)
    assert code.given == {"speed": "FAST"}

"""The place of an exception is a line of the user's code."""

import pytest

from quorate.harness import coroutines, event_loop, lockstep
from quorate.harness.user_errors import is_users


@pytest.mark.parametrize("package", [coroutines, lockstep, event_loop])
def test_code_that_only_calls_adapters_is_not_blamed(package):
    assert not is_users(package.__file__)
    assert is_users(__file__)

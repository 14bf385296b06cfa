"""Operations on lists and sets give what CPython gives with plain built-in values."""

from __future__ import annotations

import pytest

from quorate.tests.generated.plain_lists import (
    CHANGES,
    SHARING,
    VALUES,
    assert_as_python,
)


@pytest.mark.parametrize("value", VALUES)
def test_a_value_is_that_of_plain_python(value: str) -> None:
    assert_as_python([f"self.out = {value}"])


@pytest.mark.parametrize("change", CHANGES)
def test_a_change_is_the_same_in_the_state_in_a_local_and_by_a_second_name(change: str) -> None:
    name = change.split("$")[1][:2]
    shown = "sorted(t)" if name == "ss" else "list(t)"
    through = f"{change.replace(f'${name}', 't')}; self.out += {shown}"
    forms = [f"t = self.{name}.copy(); {through}", f"t = self.{name}; {through}"]
    assert_as_python([change.replace("$", "self."), *forms])


@pytest.mark.parametrize("body", SHARING)
def test_locals_and_loops_do_what_plain_python_does(body: str) -> None:
    assert_as_python([body])

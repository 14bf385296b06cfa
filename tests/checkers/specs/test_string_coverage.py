"""The strings of a parameter are in doubt, unless a guard takes them from the state."""

from quorate.checkers.specs.string_coverage import untried_in
from quorate.language import Spec, action, instantiate, require


class Rows(Spec):
    rows: dict[str, int] = {"a": 0}  # noqa: RUF012
    names: set[str] = {"a"}  # noqa: RUF012

    @action
    def of_set(self, key: str) -> None:
        require(key in self.names)

    @action
    def of_keys(self, key: str) -> None:
        require(key in self.rows)

    @action
    def of_value(self, key: str) -> None:
        require(self.rows.get(key) == 0)

    @action
    def of_both(self, key: str, other: str) -> None:
        require(key in self.rows and other in self.rows and key != other)

    @action
    def of_first(self, key: str, other: str) -> None:
        require(key in self.rows and key != other)

    @action
    def absent(self, key: str) -> None:
        require(key not in self.rows)

    @action
    def either(self, key: str) -> None:
        require(key in self.rows or key != "b")

    @action
    def no_value(self, key: str) -> None:
        require(self.rows.get(key) is None)


def test_only_strings_that_no_guard_gives_are_in_doubt():
    instance = instantiate(Rows)
    assert instance.compiled
    doubted = {doubt.subject for doubt in untried_in(instance)}
    assert doubted == {"of_first(other)", "absent(key)", "either(key)", "no_value(key)"}

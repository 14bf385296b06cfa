"""The short cuts at the start of a command change nothing but its time."""

import dataclasses
import sys

import pytest
import typer

from quorate.cli import generated_code
from quorate.cli.commands.table import COMMANDS, load_command
from quorate.cli.generated_code import reusing_dataclass_code

CLASS = """
import dataclasses
@dataclasses.dataclass(frozen=True, order=True)
class Point:
    x: int
    y: int = {}
"""


@pytest.fixture
def compiled(tmp_path, monkeypatch):
    """The texts that are compiled, with a cache that is empty at first."""
    monkeypatch.setenv("QUORATE_CACHE", str(tmp_path / "cache"))
    texts = []

    def counting(text, *more, **options):
        texts.append(text)
        return compile(text, *more, **options)

    monkeypatch.setattr(generated_code, "compile", counting, raising=False)
    return texts


def point(default, module="quorate.cli"):
    names = {"__name__": module}
    with reusing_dataclass_code():
        exec(CLASS.format(default), names)
    return names["Point"]


def test_methods_are_compiled_once_and_get_the_values_of_their_own_class(compiled):
    first = point(1)
    assert compiled
    compiled.clear()
    second = point(2)
    assert not compiled
    assert (repr(first(0)), repr(second(0))) == ("Point(x=0, y=1)", "Point(x=0, y=2)")
    assert second(0) < second(1) == second(1, 2) != first(1, 2)
    with pytest.raises(dataclasses.FrozenInstanceError):
        second(0).x = 1
    assert "exec" not in vars(dataclasses)


@pytest.mark.slow
@pytest.mark.skipif(sys.version_info >= (3, 13), reason="Python compiles all methods at once")
def test_the_methods_of_an_engine_are_compiled_when_they_are_called(compiled):
    made = point(1, generated_code.__name__)
    assert not compiled
    assert (made(0).y, made(x=0, y=2).y) == (1, 2)
    assert len(compiled) == 1
    assert repr(made(0)) == "Point(x=0, y=1)"
    assert made(0) < made(1) == made(1, 1)
    assert hash(made(0)) == hash((0, 1))
    with pytest.raises(dataclasses.FrozenInstanceError):
        made(0).x = 1


def test_the_classes_of_users_are_not_kept(compiled, tmp_path):
    assert point(1, "json")(0).y == 1
    assert not (tmp_path / "cache").exists()


@pytest.mark.parametrize("length", [0, 4, 100])
def test_a_damaged_entry_is_made_again(compiled, tmp_path, length):
    point(1)
    (entry,) = (tmp_path / "cache").iterdir()
    whole = entry.read_bytes()
    entry.write_bytes(whole[:length])
    assert point(1)(0).y == 1
    assert len(entry.read_bytes()) > 100


def test_a_cache_that_cannot_be_written_is_not_mentioned(compiled, tmp_path, caplog):
    (tmp_path / "cache").write_text("")
    assert point(1)(0).y == 1
    assert not caplog.records


def outcome(convert, *given):
    try:
        value = convert(*given)
    except typer.BadParameter as error:
        return error.format_message()
    return list(value) if isinstance(value, tuple) else value


@pytest.mark.slow
@pytest.mark.parametrize("name", COMMANDS)
def test_parameters_get_the_values_and_the_errors_that_typer_gives(name):
    command = load_command(name)
    # The command is shared with later tests, and keeps the help option of its first context.
    context = typer.Context(command, **command.context_settings)
    for one in command.get_params(context):
        values = [None, one.default]
        if getattr(one, "is_flag", False):
            values += [False] if one.is_eager else [False, True]
        else:
            texts = ["1", "0", "", " a=b ", "2G", "all", "nan"]
            many = one.multiple or one.nargs == -1
            values += [[], texts, *([text] for text in texts)] if many else texts
        for value in values:
            general = outcome(type(one).process_value, one, context, value)
            assert outcome(one.process_value, context, value) == general, (one.name, value)

"""An output replaces only an earlier one of its form, and none that was edited."""

import os
from pathlib import Path

import pytest

from quorate.support.outputs import forms, objection, write_output, write_outputs

RESULT = '{\n  "verdict": "holds",\n  "doubts": [],\n  "limits": []\n}\n'
MODULE = "---- MODULE M ----\n\\* Written by `quorate export m.py --to tla`.\nA == 1\n====\n"
EXPORT = {Path("M.tla"): MODULE, Path("M.cfg"): "SPECIFICATION Spec\n"}
FORMS = [form for form in vars(forms).values() if isinstance(form, forms.OutputForm)]


@pytest.fixture(autouse=True)
def here(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def files():
    return {path: path.read_text() for path in Path().iterdir()}


@pytest.mark.parametrize(
    "data",
    [
        b"import os\n",
        b'{"verdict": 1}',
        b"[]",
        b'{"process": 0, "type": "invoke", "f": "read", "value": null}\n',
        b"\xff\xfe\x00",
        b"<!doctype html>\n<p>Mine",
        b"\x89P",
    ],
)
def test_no_form_replaces_a_file_of_the_user(data):
    Path("mine").write_bytes(data)
    for form in FORMS:
        with pytest.raises(FileExistsError, match=f"is no {form.name} of Quorate's"):
            write_output(Path("mine"), RESULT, form)
    assert (os.listdir(), Path("mine").read_bytes()) == (["mine"], data)


@pytest.mark.parametrize(
    "value", ['"seen"', "-3", "r1", '<<"x", 1>>', '{"a", "b"}', "[x |-> 1]", "(r1 :> 1)", "1  TRUE"]
)
def test_what_a_module_has_printed_gives_way_to_its_next_prints(value):
    Path("out").write_text(f"{value}\n")
    assert objection(Path("out"), forms.TLC_PRINTS) is None


@pytest.mark.parametrize(
    "earlier", ["", RESULT, RESULT.replace("\n", "\r\n"), RESULT.replace("\n", "")]
)
def test_an_earlier_output_gives_way_only_to_its_own_form(earlier):
    path = Path("out")
    path.write_bytes(earlier.encode())
    assert bool(objection(path, forms.PAGE)) is bool(earlier)
    write_output(path, "new", forms.RESULT)
    assert files() == {path: "new"}


@pytest.mark.parametrize("edited", EXPORT)
def test_one_edited_file_keeps_all_of_an_export(edited):
    write_outputs(EXPORT, forms.EXPORT)
    edited.write_bytes(edited.read_bytes().replace(b"\n", b" \r\n"))
    write_outputs(EXPORT, forms.EXPORT)
    edited.write_text(edited.read_text() + "B == 2\n")
    before = files()
    with pytest.raises(FileExistsError, match="was edited"):
        write_outputs(dict.fromkeys(EXPORT, "new\n"), forms.EXPORT)
    assert files() == before


def test_a_failed_write_keeps_all_too():
    with pytest.raises(FileNotFoundError):
        write_outputs({**EXPORT, Path("missing/N.cfg"): ""}, forms.EXPORT)
    assert files() == {}


def test_an_export_without_checksums_is_replaced_and_what_differs_is_kept():
    Path("M.tla").write_text(MODULE)
    Path("M.cfg").write_text("edited")
    Path("M.cfg.old").write_text("older")
    for _ in range(2):
        write_outputs(EXPORT, forms.EXPORT)
    kept = {path.name: text for path, text in files().items() if path not in EXPORT}
    assert kept == {"M.cfg.old": "older", "M.cfg.2.old": "edited"}


@pytest.mark.skipif(not os.path.exists("/dev/stdout"), reason="needs the devices of Unix")
def test_a_stream_is_continued_even_if_it_leads_to_a_file(capfd):
    os.write(1, b"earlier ")
    write_output(Path("/dev/stdout"), "later", forms.RESULT)
    write_output(Path(os.devnull), "lost", forms.RESULT)
    assert capfd.readouterr().out == "earlier later"

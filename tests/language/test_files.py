"""Text files as people save them."""

from __future__ import annotations

import io
from pathlib import Path
from typing import Any

import pytest

from quorate.support.escaping import plain
from quorate.support.files import (
    decode,
    decoded,
    encode_like,
    lines_of,
    read_python,
    read_text,
    write_whole,
)

TEXT = "größer\n\ttwo → three\n"


@pytest.mark.parametrize("coding", ["utf-8", "utf-8-sig", "utf-16", "utf-32"])
@pytest.mark.parametrize("end", ["\n", "\r\n", "\r"])
def test_a_text_is_read_however_it_was_saved(tmp_path: Path, coding: str, end: str) -> None:
    saved = TEXT.replace("\n", end).encode(coding)
    (tmp_path / "file").write_bytes(saved)
    assert read_text(tmp_path / "file") == TEXT
    stream = io.BytesIO(saved)
    with decoded(stream) as lines:
        assert list(lines) == TEXT.splitlines(keepends=True)
    assert not stream.closed


def test_marks_of_the_other_byte_order(tmp_path: Path) -> None:
    (tmp_path / "file").write_bytes(b"\xfe\xff" + TEXT.encode("utf-16-be"))
    assert read_text(tmp_path / "file") == TEXT


def test_other_bytes_are_no_text(tmp_path: Path) -> None:
    (tmp_path / "file").write_bytes("größer".encode("latin-1"))
    with pytest.raises(UnicodeDecodeError):
        read_text(tmp_path / "file")
    with pytest.raises(UnicodeDecodeError):
        read_python(tmp_path / "file")


@pytest.mark.parametrize("mark", [b"", b"\xef\xbb\xbf"], ids=["plain", "marked"])
@pytest.mark.parametrize("before", [5, 50_000])
def test_a_stray_byte_is_counted_from_the_start_of_the_file(
    tmp_path: Path, mark: bytes, before: int
) -> None:
    saved = mark + b"a" * before + b"\xe9\n"
    (tmp_path / "file").write_bytes(saved)
    for read in (lambda: read_text(tmp_path / "file"), lambda: decode(saved)):
        with pytest.raises(UnicodeDecodeError) as caught:
            read()
        assert caught.value.start == saved.index(b"\xe9")


@pytest.mark.parametrize(
    "saved",
    [b"\xe9\r\n\xe8", b"\xef\xbb\xbf\xe9", b"\xfe\xff\0a", "é\r".encode("utf-32"), b""],
)
def test_a_text_is_written_back_as_it_was_saved(saved: bytes) -> None:
    text = decode(saved, keep_stray=True)
    assert "\ufeff" not in text
    assert encode_like(text, saved) == saved


def test_python_is_read_as_python_reads_it(tmp_path: Path) -> None:
    file = tmp_path / "file.py"
    file.write_bytes("# coding: latin-1\nname = 'größer'\n".encode("latin-1"))
    assert read_python(file).endswith("'größer'\n")
    file.write_bytes("name = 1\r\n".encode("utf-8-sig"))
    assert read_python(file) == "name = 1\n"
    file.write_bytes("name = 1\n".encode("utf-16"))
    with pytest.raises(SyntaxError, match="UTF-16"):
        read_python(file)


def test_only_ends_of_lines_end_lines() -> None:
    assert lines_of("a\fb\x1cc\u2028d\r\ne\rf\n\ng") == ["a\fb\x1cc\u2028d", "e", "f", "", "g"]
    assert lines_of("a\n") == ["a"]
    assert lines_of("") == []


def test_a_file_is_written_whole_or_left(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    file = tmp_path / "file"
    link = tmp_path / "link"
    file.write_text("old")
    file.chmod(0o640)
    link.symlink_to(file)
    write_whole(link, "new")
    assert (file.read_text(), link.is_symlink()) == ("new", True)
    assert file.stat().st_mode & 0o777 == 0o640

    def full(*_: Any) -> None:
        raise OSError(28, "No space left on device")

    monkeypatch.setattr("os.replace", full)
    with pytest.raises(OSError, match="No space"):
        write_whole(file, "newer")
    assert file.read_text() == "new"
    assert sorted(tmp_path.iterdir()) == [file, link]


def test_a_new_file_obeys_the_umask_without_changing_it(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "usual").touch()
    monkeypatch.setattr("os.umask", lambda _: pytest.fail("other threads would see this mask"))
    write_whole(tmp_path / "file", "new")
    assert (tmp_path / "file").stat().st_mode == (tmp_path / "usual").stat().st_mode


def test_control_characters_are_shown_as_signs() -> None:
    assert plain("a\x1b[31mred\x07\r\x9b2J\u202eb\ud800") == "a␛[31mred␇␍\ufffd2J\ufffdb\ufffd"
    assert plain("\udce8 \udce9") == r"\udce8 \udce9"
    assert plain("größer\t→\n[red] 👩‍🚀") == "größer\t→\n[red] 👩‍🚀"


def test_a_file_beyond_all_measure_is_refused_before_it_is_read(tmp_path: Path) -> None:
    file = tmp_path / "file"
    with open(file, "w") as new:
        new.truncate(1_000_000_000)  # takes no room on the disk
    with pytest.raises(OSError, match="larger than 100 MB"):
        read_text(file)
    with pytest.raises(OSError, match="larger than 10 MB"):
        read_python(file)


def test_a_pipe_beyond_all_measure_is_not_read_to_its_end() -> None:
    if not Path("/dev/zero").exists():
        pytest.skip("this machine has no /dev/zero")
    with pytest.raises(OSError, match="larger than 1 MB"):
        read_text("/dev/zero", 1_000_000)

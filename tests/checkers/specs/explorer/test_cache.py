"""The folder of compiled code stays within its bound, whoever else uses it."""

from __future__ import annotations

import errno
import os
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from types import SimpleNamespace

import pytest

from quorate.api.catalog.releases.packages import installed
from quorate.support import cache
from quorate.support.errors import UsageError
from quorate.support.installation import RELEASES

SIZE = 1000


def name(number: int) -> str:
    return f"{number:040x}.obj"


def put(folder: Path, number: int, *, age: float = 0.0) -> Path:
    path = folder / name(number)
    cache.write(path, bytes(SIZE))
    if age:
        os.utime(path, (time.time() - age,) * 2)
    return path


@pytest.fixture(autouse=True)
def room_for_three(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(cache, "LIMIT", 3 * SIZE)


def test_what_was_not_used_for_longest_goes(tmp_path: Path) -> None:
    old = [put(tmp_path, number, age=100 - number) for number in range(3)]
    assert cache.read(old[0]) == bytes(SIZE), "which is a use"
    assert all(path.exists() for path in old)
    new = put(tmp_path, 3)
    assert set(tmp_path.iterdir()) == {old[0], old[2], new}


def test_looks_at_the_cache_follow_the_bytes_that_are_written(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    looks: list[Path] = []
    monkeypatch.setattr(cache, "LIMIT", 640 * SIZE)
    monkeypatch.setattr(cache, "_shrink", looks.append)
    for number in range(320):
        put(tmp_path / str(number), number)  # as new to this process as to each job of `ci`
    assert 16 < len(looks) < 48


def test_kernels_are_entries_too(tmp_path: Path) -> None:
    kernels = tmp_path / f"kernels-wide-{'a' * 24}.o"
    cache.write(kernels, bytes(SIZE))
    os.utime(kernels, (0, 0))
    for number in range(3):
        put(tmp_path, number)
    assert not kernels.exists()


def test_files_of_others_are_left_alone(tmp_path: Path) -> None:
    others = [tmp_path / "thesis.obj", tmp_path / "kernels-of-truth.o", tmp_path / "notes"]
    for path in others:
        path.write_bytes(bytes(10 * SIZE))
        os.utime(path, (0, 0))
    (tmp_path / name(77)).mkdir()
    mine = [put(tmp_path, number) for number in range(3)]
    assert all(path.exists() for path in (*others, *mine))


def test_what_was_left_unfinished_goes_after_a_while(tmp_path: Path) -> None:
    young = tmp_path / ".new-a"
    old = tmp_path / ".new-b"
    young.write_text("")
    old.write_text("")
    os.utime(old, (time.time() - 2 * 3600,) * 2)
    entry = put(tmp_path, 1)
    assert set(tmp_path.iterdir()) == {young, entry}


def test_an_interrupt_leaves_nothing_behind(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def interrupted(*_: object) -> None:
        raise KeyboardInterrupt

    monkeypatch.setattr(os, "replace", interrupted)
    with pytest.raises(KeyboardInterrupt):
        put(tmp_path, 1)
    assert list(tmp_path.iterdir()) == []


@pytest.mark.slow
def test_many_at_once(tmp_path: Path) -> None:
    with ThreadPoolExecutor(8) as pool:
        for _ in pool.map(lambda number: put(tmp_path, number % 20), range(400)):
            pass
        for content in pool.map(lambda number: cache.read(tmp_path / name(number)), range(20)):
            assert content in (None, bytes(SIZE))
    put(tmp_path, 1)
    assert sum(path.stat().st_size for path in tmp_path.iterdir()) <= 3 * SIZE


def test_no_folder_is_no_error_and_said_once(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    (tmp_path / "file").write_text("")
    monkeypatch.setenv("QUORATE_CACHE", str(tmp_path / "file"))
    for number in range(3):
        cache.write(tmp_path / "file" / name(number), b"")
        assert cache.read(tmp_path / "file" / name(number)) is None
        cache.say_if_closed()
    assert len(caplog.messages) == 1
    assert f"not kept ({tmp_path / 'file'}: " in caplog.messages[0]


def test_a_full_disk_is_said_too(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    def full(*_: object) -> None:
        raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))

    monkeypatch.setattr(os, "replace", full)
    put(tmp_path, 1)
    assert list(tmp_path.iterdir()) == []
    assert "No space left on device" in caplog.text


def test_a_user_without_a_home_has_no_cache(
    monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    def unknown() -> Path:
        raise RuntimeError("Could not determine home directory.")

    for variable in ("QUORATE_CACHE", "XDG_CACHE_HOME"):
        monkeypatch.delenv(variable, raising=False)
    monkeypatch.setattr(Path, "home", unknown)
    cache.write(cache.cache_directory() / name(1), b"")
    assert cache.read(cache.cache_directory() / name(1)) is None
    assert "there is no home folder" in caplog.text


@pytest.mark.parametrize("opened", ["entry", "folder"])
def test_an_entry_that_others_could_have_written_is_ignored(tmp_path: Path, opened: str) -> None:
    entry = put(tmp_path, 1)
    place = entry if opened == "entry" else tmp_path
    place.chmod(0o755)
    assert cache.read(entry) == bytes(SIZE)
    place.chmod(0o757)
    assert cache.read(entry) is None


def test_an_entry_of_another_user_is_ignored(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    entry = put(tmp_path, 1)
    if os.geteuid() == 0:  # Everybody has to trust the files of root.
        os.chown(entry, 4321, -1)
    else:
        monkeypatch.setattr(os, "geteuid", lambda: 4321)
    assert cache.read(entry) is None


@pytest.mark.parametrize(
    ("group", "members", "is_used"),
    [("ada", [], True), ("ada", ["bob"], False), ("staff", [], False)],
)
def test_a_group_may_write_if_it_is_the_users_own(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, group: str, members: list[str], is_used: bool
) -> None:
    entry = put(tmp_path, 1)
    tmp_path.chmod(0o775)
    monkeypatch.setattr("pwd.getpwuid", lambda _: SimpleNamespace(pw_name="ada"))
    monkeypatch.setattr("grp.getgrgid", lambda _: SimpleNamespace(gr_name=group, gr_mem=members))
    assert (cache.read(entry) is not None) is is_used


def test_nothing_is_kept_in_a_folder_that_others_can_write(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    tmp_path.chmod(0o777)
    monkeypatch.setenv("QUORATE_CACHE", str(tmp_path))
    assert not put(tmp_path, 1).exists()
    assert "other users can write" in caplog.text
    (tmp_path / "packages" / RELEASES / "planted-1.0").mkdir(parents=True)
    with pytest.raises(UsageError, match="other users can write"):
        installed("planted", "1.0")


def test_a_new_folder_is_private_under_any_umask(tmp_path: Path) -> None:
    before = os.umask(0)
    try:
        entry = put(tmp_path / "new", 1)
    finally:
        os.umask(before)
    assert entry.parent.stat().st_mode & 0o777 == 0o700

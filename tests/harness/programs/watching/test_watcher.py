"""The watcher of a real process loses the same writes as the disk of Python code."""

import json
import os
import sys
from contextlib import closing
from functools import partial
from itertools import count
from pathlib import Path

import pytest

from quorate.language.base.kinds import Kind
from quorate.language.values.labels import Label
from quorate.tests.checkers.code.interleaving.conftest import intercepted_once
from quorate.tests.checkers.code.interleaving.test_disks import Forgetful, after_a_crash, tree
from quorate.tests.depth import by_depth
from quorate.tests.harness.programs.driving import puppet
from quorate.tests.harness.programs.watching.operations import answers, perform, submit

__all__ = ["intercepted_once"]
pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="only Linux has seccomp")

HELLO = f"""
answer["mode"] = "steps"
sys.path.append({str(Path(__file__).parent)!r})
import ctypes, json, mmap, shutil, struct
from operations import answers, perform, submit

def pwritev2(flags):  # Some builds of Python lack these flags.
    data = ctypes.create_string_buffer(b"x")
    vector = struct.pack("PN", ctypes.addressof(data), 1)
    ctypes.CDLL(None).pwritev2(old, vector, 1, ctypes.c_long(1), flags)
"""
START = """
os.mkdir(event["folder"] + "/data")
os.chdir(event["folder"] + "/data")
old = os.open("old", os.O_RDWR | os.O_CREAT)
os.write(old, b"0123")
os.sync()
answer = {}
"""


@pytest.fixture(scope="module")
def program():
    apply = "exec(event['action']); answer = {}"
    with puppet(hello=HELLO, start=START, apply=apply, close="answer = {}") as started:
        yield started


def watched_session(program):
    session = program.new_session(None, None, watched=True)
    session.start({}, ())
    return session


def after_a_cut(program, code, lost=None):
    """The files that are left, the number of unsynced changes, and the doubts."""
    with closing(watched_session(program)) as session:
        session.apply(Label(code, Kind.REQUEST, ()), {}, {})
        session.watcher.cut()
        files = session.watcher.files
        exposed = files.exposed([])
        chosen = exposed if lost is None else exposed[lost : lost + 1]
        files.lose([], {change.key: 0 for change in chosen})
        (folder,) = (path for x, path in files.disk.paths().items() if x.name == "data")
        return tree(folder), len(exposed), session.watcher.doubts()


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(by_depth(6, 300)))
def test_generated_calls_leave_what_they_leave_in_python(program, seed):
    code = f"perform({seed}, '.')"
    work = partial(perform, seed)
    left, changes, doubts = after_a_cut(program, code)
    assert (left, doubts) == (after_a_crash(work, Forgetful())[0], [])
    ours = {str(after_a_cut(program, code, lost)[0]) for lost in range(changes + 1)}
    theirs = set()
    for lost in count():
        files, run = after_a_crash(work, Forgetful(lambda at, _, x=lost: 0 if at == x else None))
        theirs.add(str(files))
        if not run.told[1:]:
            break
    assert ours == theirs


@pytest.mark.parametrize(
    ("code", "left"),
    [
        ("os.write(old, b'45')", b"0123"),
        ("os.write(old, b'45'); os.fdatasync(old)", b"012345"),
        ("os.write(old, b'45'); os.sync()", b"012345"),
        ("os.write(old, b'45'); os.fsync(os.open('.', 0))", b"0123"),
        ("os.write(old, b'45'); ctypes.CDLL(None).fsync(os.open('old', os.O_PATH))", b"0123"),
        ("os.write(old, b'45'); ctypes.CDLL(None).syncfs(os.open('..', 0))", b"012345"),
        ("os.write(old, b'45'); ctypes.CDLL(None).syncfs(os.open('/proc', 0))", b"0123"),
        ("os.write(os.open('old', os.O_WRONLY | os.O_SYNC), b'x')", b"x123"),
        ("pwritev2(flags=2)", b"0x23"),
        ("pwritev2(flags=0)", b"0123"),
        ("os.writev(old, [b'4', b'5'])", b"0123"),
        ("os.ftruncate(old, 1)", b"0123"),
        ("os.posix_fallocate(old, 0, 9)", b"0123"),
        ("os.link('old', 'link'); os.symlink('old', 'other')", b"0123"),
        ("shutil.copy('old', 'copy')", b"0123"),
        ("os.system('echo new | tee next >&2; mv next old')", b"0123"),
        ("os.system('echo new | tee next >&2; sync next; mv next old; sync .')", b"new\n"),
    ],
)
def test_each_way_to_write_is_followed(program, code, left):
    files, _, doubts = after_a_cut(program, code)
    assert (files, doubts) == ({"old": left}, [])


@pytest.mark.parametrize(("header", "lasts"), [(b"SQLite format 3\0", True), (b"another", False)])
def test_only_the_removal_of_sqlites_journal_lasts_at_once(program, header, lasts):
    code = f"os.pwrite(old, {header}, 0); open('old-journal', 'w').close(); os.sync()"
    files, _, _ = after_a_cut(program, f"{code}; os.remove('old-journal')")
    assert ("old-journal" not in files) == lasts


def test_a_mapped_file_is_named_and_stays(program):
    files, _, (doubt,) = after_a_cut(program, "mmap.mmap(old, 0)[0] = ord('m')")
    assert files == {"old": b"m123"}
    assert doubt.is_doubt
    assert "data/old is mapped into memory" in str(doubt)


def test_a_write_through_a_standard_stream_is_named(program):
    (doubt,) = after_a_cut(program, "os.system('echo 45 >> old')")[2]
    assert "data/old changed without a call that is watched" in str(doubt)


def test_a_synced_file_outside_is_a_doubt_and_a_log_is_not(program, tmp_path):
    code = f"""
os.write(old, b'45')
for name in 'log', 'state':
    os.write(outside := os.open('{tmp_path}/' + name, os.O_WRONLY | os.O_CREAT), b'x')
os.fsync(outside)"""
    log, state = after_a_cut(program, code)[2]
    assert (log.is_doubt, state.is_doubt) == (False, True)
    assert "it writes state outside its folder" in str(state)


NOTHING = 0  # opcodes of io_uring
SYNC = 3


@pytest.mark.slow
@pytest.mark.parametrize(("opcode", "left"), [(NOTHING, b"0123"), (SYNC, b"01234567")])
def test_only_a_ring_that_carries_a_file_call_is_named_and_loses_nothing(opcode, left):
    if not submit(NOTHING):
        pytest.skip("the kernel gives no io_uring")
    apply = f"os.write(old, b'45'); submit({opcode}, old); os.write(old, b'67'); answer = {{}}"
    with puppet(hello=HELLO, start=START, apply=apply, close="answer = {}") as program:
        files, _, doubts = after_a_cut(program, "")
    assert files == {"old": left}
    assert ["io_uring" in str(doubt) for doubt in doubts] == [True] * (opcode == SYNC)


@pytest.mark.parametrize("seed", range(by_depth(4, 200)))
@pytest.mark.parametrize("is_cut", [False, True])
def test_each_call_gets_the_kernels_own_answer(program, tmp_path, seed, is_cut):
    report = tmp_path / "answers.json"
    found = f"answers({seed}, '.', {str(tmp_path)!r})"
    code = f"with open({str(report)!r}, 'w') as out: json.dump({found}, out)"
    with closing(watched_session(program)) as session:
        if is_cut:
            session.watcher.cut()
        session.apply(Label(code, Kind.REQUEST, ()), {}, {})
    assert json.loads(report.read_text()) == answers(seed, tmp_path, tmp_path)


def after_the_crash(program, code, read):
    """The result of reading the file `old`, once all that is unsynced is lost."""
    with closing(watched_session(program)) as session:
        session.apply(Label(code, Kind.REQUEST, ()), {}, {})
        session.watcher.cut()
        files = session.watcher.files
        files.lose([], {change.key: 0 for change in files.exposed([])})
        (path,) = (path for x, path in files.disk.paths().items() if x.name == "old")
        return read(path)


def test_permissions_and_times_survive_a_crash(program):
    code = "os.chmod('old', 0o640); os.utime('old', (5, 7)); os.sync(); os.remove('old')"
    status = after_the_crash(program, code, os.stat)
    assert (status.st_mode & 0o777, status.st_atime, status.st_mtime) == (0o640, 5, 7)


@pytest.mark.parametrize(
    ("later", "left"),
    [
        ("", b"1"),
        ("os.setxattr('old', 'user.n', b'2')", b"1"),
        ("os.removexattr(old, 'user.n')", b"1"),
        ("os.setxattr('old', 'user.n', b'2'); os.fsync(old)", b"2"),
    ],
)
def test_an_attribute_lasts_once_it_is_synced(program, tmp_path, later, left):
    try:
        os.setxattr(tmp_path, "user.n", b"0")
    except OSError:
        pytest.skip("the file system has no extended attributes")
    code = f"os.setxattr(old, 'user.n', b'1'); os.fsync(old); {later}"
    assert after_the_crash(program, code, lambda path: os.getxattr(path, "user.n")) == left


def test_a_preallocated_segment_is_neither_held_nor_written_out(program):
    code = "os.ftruncate(old, 64 << 30); os.pwrite(old, b'x', 1 << 30); os.fsync(old)"

    def read(path):
        with open(path, "rb") as file:
            return os.path.getsize(path), os.pread(file.fileno(), 3, (1 << 30) - 1)

    assert after_the_crash(program, code, read) == (64 << 30, b"\0x\0")

"""The process that cleans up once its lifeline, a socket, has a byte or closes; see `programs.py`.

It runs under `python -I -S` and imports little, to start quickly. On Linux it inherits orphans, so
neither a double fork nor a new session escapes it. Elsewhere an orphan with a new group does.
"""

import os
import select
import signal
import sys

_LINUX = sys.platform == "linux"
# Options of prctl.
_SET_DEATH_SIGNAL = 1
_SET_DUMPABLE = 4
_SET_SUBREAPER = 36
_ENDINGS = [it for it in signal.Signals if it.name in ("SIGTERM", "SIGINT", "SIGHUP", "SIGALRM")]
_REMOVALS = 100


def descendants(root: int) -> list[int]:
    """The processes below one, parents first."""
    if _LINUX:
        pairs = [(one, stat.rpartition(b")")[2].split()[1]) for one, stat in _of_each("stat")]
    else:
        with os.popen("/bin/ps -A -o pid= -o ppid=") as listing:
            pairs = [(int(one), parent.encode()) for one, parent in map(str.split, listing)]
    children: dict[int, list[int]] = {}
    for one, parent in pairs:
        children.setdefault(int(parent), []).append(one)
    found = [root]
    for one in found:
        found += children.pop(one, ())
    return found[1:]


def send(processes: list[int], number: int) -> None:
    """Send a signal to those of the processes that still exist."""
    for one in processes:
        try:
            os.kill(one, number)
        except (ProcessLookupError, PermissionError):
            continue


def _of_each(file: str) -> list[tuple[int, bytes]]:
    """Each process with its file in /proc."""
    found = []
    for name in filter(str.isdigit, os.listdir("/proc") if _LINUX else ()):
        try:
            with open(f"/proc/{name}/{file}", "rb", buffering=0) as stream:
                found.append((int(name), stream.read()))
        except OSError:  # it has ended
            continue
    return [one for one in found if one[1]]


def _prctl(option: int, value: int) -> None:
    if _LINUX:
        import ctypes

        ctypes.CDLL(None).prctl(option, value, 0, 0, 0)


def die_with_parent() -> None:
    """On Linux, have the system kill this process when the thread that has forked it ends."""
    _prctl(_SET_DEATH_SIGNAL, signal.SIGKILL)


def _is_asked(lifeline: int) -> bool:
    """Wait. True if the parent asks for the end, False if it has died."""
    try:
        return bool(os.read(lifeline, 1))
    except ConnectionError:
        return False


def _become(command: tuple[str, ...], user: str) -> None:
    try:
        os.setpgid(0, 0)  # so that the command's `kill 0` spares the supervisor
        if user and os.getuid() == 0:
            import pwd

            account = pwd.getpwnam(user)
            os.setgroups([])
            os.setgid(account.pw_gid)
            os.setuid(account.pw_uid)
        die_with_parent()
        for number in (signal.SIGPIPE, signal.SIGXFSZ):  # which Python ignores
            signal.signal(number, signal.SIG_DFL)
        os.execvp(command[0], command)
    except (OSError, KeyError) as error:
        os.write(2, f"cannot run {command[0]}: {error}\n".encode(errors="replace"))
    finally:
        os._exit(127)


def _wait(child: int, lifeline: int, grace: int) -> int:
    """Wait until the child ends, or has to be killed. Return its status, as `Popen` would."""
    woken, wake = os.pipe()
    os.set_blocking(wake, False)
    signal.set_wakeup_fd(wake, warn_on_full_buffer=False)
    for number in (signal.SIGCHLD, *_ENDINGS):
        signal.signal(number, lambda *_: None)
    waiting = select.poll()
    for descriptor in (lifeline, woken):
        waiting.register(descriptor, select.POLLIN)
    while True:
        ended, status = os.waitpid(-1, os.WNOHANG)
        if ended == child:
            return os.waitstatus_to_exitcode(status)
        if not ended and lifeline in dict(waiting.poll()):
            if _is_asked(lifeline) or not grace:
                break
            waiting.unregister(lifeline)
            signal.alarm(grace)
        elif not ended and set(os.read(woken, 512)) != {signal.SIGCHLD}:
            break
    send([child] if _LINUX else descendants(os.getpid()), signal.SIGKILL)
    return -signal.SIGKILL


def _run(lifeline: int, held: str, grace: str, user: str, *command: str) -> None:
    """Run a command, tell its process id, kill all that it leaves, and end as it did."""
    _prctl(_SET_SUBREAPER, 1)
    for descriptor in (lifeline, *map(int, held.split())):
        os.set_inheritable(descriptor, False)
    signal.pthread_sigmask(signal.SIG_SETMASK, ())
    if not (child := os.fork()):
        _become(command, user)
    try:  # noqa: SIM105 - contextlib is slow to import
        os.write(lifeline, b"%d" % child)
    except ConnectionError:
        pass
    status = _wait(child, lifeline, int(grace))
    send([-child], signal.SIGKILL)
    try:
        while True:
            while os.waitpid(-1, os.WNOHANG)[0]:
                pass
            send(descendants(os.getpid()), signal.SIGKILL)
            os.wait()
    except ChildProcessError:
        if status < 0:
            _prctl(_SET_DUMPABLE, 0)  # our core must not replace the command's
            if status != -signal.SIGKILL:
                signal.signal(-status, signal.SIG_DFL)
            signal.raise_signal(-status)
        os._exit(status)


def _remove(lifeline: int, folder: str, variable: str) -> None:
    """In the end, kill the processes whose variable names the folder, and remove the folder."""
    import shutil
    import time

    for number in _ENDINGS:
        signal.signal(number, signal.SIG_IGN)
    _is_asked(lifeline)
    mark = os.fsencode(f"{variable}={folder}")
    for _ in range(_REMOVALS):  # Processes that are still dying may add files.
        environments = _of_each("environ") if variable else []
        marked = [one for one, text in environments if mark in text.split(b"\0")]
        send(marked, signal.SIGKILL)
        shutil.rmtree(folder, ignore_errors=True)
        if not (marked or os.path.exists(folder)):
            return
        time.sleep(0.05)


if __name__ == "__main__":
    (_run if sys.argv[2] == "run" else _remove)(int(sys.argv[1]), *sys.argv[3:])

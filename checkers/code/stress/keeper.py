"""Runs a command, and kills all that it has started once a pipe closes or the command ends.

Usage: `python -I -S keeper.py DESCRIPTOR USER COMMAND...`. As a subreaper it inherits orphans, so
neither a double fork nor a new session escapes it. It imports little, to start quickly.
"""

import ctypes
import os
import select
import signal
import sys

_SET_DEATH_SIGNAL, _SET_SUBREAPER = 1, 36  # of prctl


def descendants(root: int) -> list[int]:
    """The processes below one, parents first."""
    children: dict[int, list[int]] = {}
    for name in filter(str.isdigit, os.listdir("/proc")):
        try:
            with open(f"/proc/{name}/stat", "rb", buffering=0) as stat:
                parent = int(stat.read().rpartition(b")")[2].split()[1])
        except (OSError, IndexError):  # it has ended
            continue
        children.setdefault(parent, []).append(int(name))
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


def die_with_parent() -> None:
    """Have this process killed when the thread that has forked it ends."""
    ctypes.CDLL(None).prctl(_SET_DEATH_SIGNAL, signal.SIGKILL, 0, 0, 0)


def _become(command: list[str], user: str) -> None:
    try:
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


def _keep(lifeline: int, user: str, command: list[str]) -> int:
    ctypes.CDLL(None).prctl(_SET_SUBREAPER, 1, 0, 0, 0)
    os.set_inheritable(lifeline, False)
    signal.pthread_sigmask(signal.SIG_SETMASK, ())
    if not (child := os.fork()):
        os.setpgid(0, 0)  # so that the command's `kill 0` spares this process
        _become(command, user)
    woken, wake = os.pipe2(os.O_NONBLOCK)
    signal.set_wakeup_fd(wake, warn_on_full_buffer=False)
    for number in (signal.SIGCHLD, signal.SIGTERM, signal.SIGINT, signal.SIGHUP):
        signal.signal(number, lambda *_: None)
    status, waiting = int(signal.SIGKILL), select.poll()
    for descriptor in (lifeline, woken):
        waiting.register(descriptor, select.POLLIN)
    while True:
        ended, how = os.waitpid(-1, os.WNOHANG)
        if ended == child:
            status = how
            break
        if not ended and (
            lifeline in dict(waiting.poll()) or set(os.read(woken, 512)) != {signal.SIGCHLD}
        ):
            send([child], signal.SIGKILL)
            break
    try:
        while True:
            send(descendants(os.getpid()), signal.SIGKILL)
            os.wait()
            while os.waitpid(-1, os.WNOHANG)[0]:
                pass
    except ChildProcessError:
        code = os.waitstatus_to_exitcode(status)
        return code if code >= 0 else 128 - code


if __name__ == "__main__":
    os._exit(_keep(int(sys.argv[1]), sys.argv[2], sys.argv[3:]))

"""The program behind `bin/java`: serves the tools of TLA+, and hands all else to a real Java.

A call with `-debugger` or `-loadTrace` also goes to a real Java, if there is one. The scripts name
the Python that has written them, so they have to be written again if that moves.

Parsing, checking and the smoke test were tried with the TLA+ extension in code-server 4.114. Its
symbols, REPL, debugger and export to PDF need a real Java, and it cannot load a trace again. The
smoke test opens no panel, so its verdict is in the output channel `TLC`.

`quint verify --backend tlc` needs a real Java for Apalache. Its call of TLC was tested, but Quint
itself was not.
"""

from __future__ import annotations

import os
import sys

from quorate.support.launch import PROGRAM_SUFFIX, become, python_program

from .java import PCAL, SANY, SERVED, TLC, java_call

_MARK = "# Written by `quorate tlc --launcher`."
_VERSION = 'java version "21.0.0" (Quorate stands in for the tools of TLA+; this is no Java)'
_NEEDS_JAVA = "-debugger", "-loadtrace"
_NOT_FOUND = 127
_JAVA = f"java{PROGRAM_SUFFIX}"
_LONGEST = 1 << 18  # bytes of a launcher


def scripts() -> dict[str, str | bytes]:
    """The content of each program in `bin/`."""
    programs = {"java": "", "tlc": TLC, "sany": SANY, "pcal": PCAL}
    return {
        name + PROGRAM_SUFFIX: python_program(__spec__.name, main, _MARK)
        for name, main in programs.items()
    }


def is_launcher(file: str) -> bool:
    """True if a file is one of `scripts`."""
    try:
        with open(file, "rb") as opened:
            return _MARK.encode() in opened.read(_LONGEST)
    except OSError:
        return False


def main() -> None:
    """Serve the call in `sys.argv`, or become a real Java."""
    words = sys.argv[1:]
    call = java_call(words)
    if not call.main and call.arguments[:1] in (["-version"], ["--version"]):
        (sys.stderr if call.arguments[0] == "-version" else sys.stdout).write(f"{_VERSION}\n")
        return
    is_served = call.main in SERVED
    if not is_served or any(word.lower() in _NEEDS_JAVA for word in call.arguments):
        _become_java(words)
    if not is_served:
        asked = call.main or next(iter(call.arguments), "this call")
        tools = ", ".join(dict.fromkeys(SERVED.values()))
        sys.stderr.write(
            f"Error: {asked} needs Java, and there is none on the PATH or in JAVA_HOME.\n"
            f"This is Quorate's launcher, which serves {tools}.\n"
        )
        sys.exit(_NOT_FOUND)
    command = [sys.executable, "-P", "-m", "quorate.cli.main", "tlc", *words]
    become(sys.executable, command, os.environ)


def _become_java(words: list[str]) -> None:
    """Replace this process, if there is a Java.

    It gets an environment without launchers, since it may be a script that looks for `java` again.
    """
    environment = dict(os.environ)
    folders = [it for it in os.get_exec_path() if not is_launcher(os.path.join(it, _JAVA))]
    environment["PATH"] = os.pathsep.join(folders)
    if home := environment.get("JAVA_HOME"):
        if is_launcher(os.path.join(home, "bin", _JAVA)):
            del environment["JAVA_HOME"]
        else:
            folders.append(os.path.join(home, "bin"))
    for folder in folders:
        java = os.path.join(folder, _JAVA)
        if os.path.isfile(java) and os.access(java, os.X_OK):
            become(java, [java, *words], environment)


if __name__ == "__main__":
    main()

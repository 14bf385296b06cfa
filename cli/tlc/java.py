"""Reads a command line that is meant for Java. The launcher loads this first, so it is light."""

from __future__ import annotations

import os
import shlex
from collections.abc import Sequence
from typing import NamedTuple

TLC = "tlc2.TLC"
SANY = "tla2sany.SANY"
PCAL = "pcal.trans"
SERVED = {TLC: TLC, SANY: SANY, "tla2sany.drivers.SANY": SANY, PCAL: PCAL}
"""The tool for each main class."""

_CLASS_PATH = "-cp", "-classpath", "--class-path"
_WITH_VALUE = (
    *("--add-opens", "--add-exports", "--add-modules", "--add-reads", "--enable-native-access"),
    *("-p", "--module-path", "--limit-modules", "--patch-module", "--upgrade-module-path"),
)
_PREFIXES = "-X", "-ea:", "-da:", "-verbose", "-javaagent:", "-agentlib:", "-agentpath:"
_SWITCHES = (
    *("-ea", "-da", "-esa", "-dsa", "-enableassertions", "-disableassertions", "-server"),
    *("-client", "-d64", "-showversion", "--show-version", "--enable-preview"),
)
_VARIABLES = "JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS"


class JavaCall(NamedTuple):
    """The `main` class with its `arguments`. It is empty if the line names none."""

    main: str
    arguments: list[str]
    properties: dict[str, str]
    class_path: list[str]


def java_call(words: Sequence[str]) -> JavaCall:
    """Take the options of the JVM from the front of a line."""
    rest = list(words)
    options = [word for name in _VARIABLES for word in _split(os.environ.get(name, ""))]
    class_path = os.environ.get("CLASSPATH", "")
    main = ""
    while rest and not main:
        word = rest.pop(0)
        name, has_value, value = word.partition("=")
        if word.startswith("@") and os.path.isfile(word[1:]):
            from quorate.support.files import read_text

            rest[:0] = _split(read_text(word[1:], keep_stray=True))
        elif word in _CLASS_PATH and rest:
            class_path = rest.pop(0)
        elif name == "--class-path" and has_value:
            class_path = value
        elif word == "-jar" and rest:
            class_path = rest.pop(0)
            main = _main_class_of(class_path)
        elif word in _WITH_VALUE and rest:
            rest.pop(0)
        elif word.startswith(("-D", *_PREFIXES)) or word in _SWITCHES or name in _WITH_VALUE:
            options.append(word)
        elif word.replace("/", ".") in SERVED:
            main = word.replace("/", ".")
        else:
            rest.insert(0, word)
            break
    options += _split(os.environ.get("_JAVA_OPTIONS", ""))
    settings = (option[2:].partition("=") for option in options if option.startswith("-D"))
    properties = {name: value for name, _, value in settings}
    return JavaCall(main, rest, properties, list(filter(None, class_path.split(os.pathsep))))


def _split(text: str) -> list[str]:
    try:
        return shlex.split(text.replace(os.sep, "/"), comments=True)
    except ValueError:
        return text.split()


def _main_class_of(jar: str) -> str:
    """The class that a jar starts, or else its name. The jar of the tools need not exist."""
    import zipfile

    try:
        with zipfile.ZipFile(jar) as archive:
            manifest = archive.read("META-INF/MANIFEST.MF").decode(errors="replace")
    except (OSError, KeyError, zipfile.BadZipFile):
        manifest = ""
    for line in manifest.splitlines():
        name, _, value = line.partition(":")
        if name.lower() == "main-class":
            return value.strip()
    return TLC if "tla2tools" in os.path.basename(jar).lower() else jar

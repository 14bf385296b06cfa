"""The languages of `quorate init --nodes`, whose sources are in `template/nodes/`."""

from __future__ import annotations

import json
from collections.abc import Mapping
from dataclasses import dataclass, field

from quorate.support.suggestions import unknown

_PROTOCOL = "talks to Quorate; keep it as it is"
_LINES = "carries the lines of JSON; keep it as it is"
_JSON = "reads and writes JSON; keep it as it is"


@dataclass(frozen=True, kw_only=True)
class NodeLanguage:
    """The files of a Raft in one language, and the way to run it."""

    raft: str
    glue: str
    others: Mapping[str, str] = field(default_factory=dict)
    """The purpose of each further file."""
    lines: str = ""
    """The file that carries the lines, which native tests have too."""
    implementation: Mapping[str, str | list[str]]
    """The keys of the manifest that attach the code."""
    toolchain: str
    """The oldest version that builds the project, which needs only its standard library."""
    tools: tuple[str, ...] = ()
    """The commands of the toolchain that must be on the PATH."""
    commands: Mapping[str, str] = field(default_factory=dict)
    """The purpose of each further campaign."""

    def things_to_try(self) -> list[tuple[str, str]]:
        """The commands of the project, with their purposes. The commands have one width."""
        whole = "all of that" if self.commands else "the same"
        commands = {
            "quorate conform my-raft": "the nodes keep Raft's claims under faults",
            **self.commands,
            "quorate ci": f"{whole}, as the workflow runs it",
        }
        width = max(map(len, commands))
        return [(command.ljust(width), about) for command, about in commands.items()]

    def sources(self) -> dict[str, str]:
        """The purpose of each file."""
        return {
            self.raft: "a small Raft, to be replaced with yours",
            self.glue: "starts a node, hands it requests, reads its state",
            **self.others,
            **({self.lines: _LINES} if self.lines else {}),
        }

    def placeholders(self) -> dict[str, str]:
        """The texts for the templates that all languages share."""
        rows = [f"| `{name}` | {about} |" for name, about in self.sources().items()]
        keys = [f"{key} = {json.dumps(value)}" for key, value in self.implementation.items()]
        return {
            "raft": self.raft,
            "glue": self.glue,
            "toolchain": self.toolchain,
            "commands": "\n".join(f"{words}  # {about}" for words, about in self.things_to_try()),
            "sources": "\n".join(rows),
            "implementation": "\n".join(keys),
        }


LANGUAGES = {
    "python": NodeLanguage(
        raft="raft.py",
        glue="glue.py",
        implementation={"adapter": "glue:Server"},
        toolchain="Python 3.11",
    ),
    "python-full": NodeLanguage(
        raft="raft.py",
        glue="glue.py",
        others={"members.manifest.toml": "tests changes of members; delete it if yours has none"},
        implementation={"adapter": "glue:Server"},
        toolchain="Python 3.11",
        commands={
            "quorate conform my-raft-members --against single": "single servers join and leave",
            "quorate conform my-raft-members --against joint": "members change by joint consensus",
        },
    ),
    "go": NodeLanguage(
        raft="raft.go",
        glue="glue.go",
        others={"quorate/quorate.go": _PROTOCOL, "go.mod": "names the module"},
        lines="quorate/lines.go",
        implementation={
            "build": ["go", "build", "-o", "build/my-raft", "."],
            "command": ["build/my-raft"],
        },
        toolchain="Go 1.19",
        tools=("go",),
    ),
    "rust": NodeLanguage(
        raft="src/raft.rs",
        glue="src/main.rs",
        others={"src/quorate.rs": _PROTOCOL, "src/json.rs": _JSON, "Cargo.toml": "names the crate"},
        lines="src/lines.rs",
        implementation={
            "build": ["cargo", "build", "--target-dir", "build"],
            "command": ["build/debug/my-raft"],
        },
        toolchain="Rust 1.63",
        tools=("cargo",),
    ),
    "java": NodeLanguage(
        raft="Raft.java",
        glue="Glue.java",
        others={"Quorate.java": _PROTOCOL, "Json.java": _JSON},
        lines="quorate/Lines.java",
        implementation={
            "build": ["javac", "-cp", ".", "-d", "build", "Glue.java"],
            "command": ["java", "-ea", "-cp", "build", "Glue"],
        },
        toolchain="JDK 17",
        tools=("javac", "java"),
    ),
    "javascript": NodeLanguage(
        raft="raft.mjs",
        glue="glue.mjs",
        others={"quorate.mjs": _PROTOCOL},
        lines="lines.mjs",
        implementation={"command": ["node", "glue.mjs"]},
        toolchain="Node.js 18",
        tools=("node",),
    ),
}


def language_named(name: str) -> NodeLanguage:
    """Look up a language. Raises UsageError."""
    if name not in LANGUAGES:
        raise unknown("language", name, list(LANGUAGES))
    return LANGUAGES[name]

"""Writes a case as the files of a project, as a user would have them."""

from __future__ import annotations

import json
import sys
from pathlib import Path

from .cases import PROGRAM, SCHEDULED, Case
from .designs import Design
from .drawing import Subject
from .search import RESULTS
from .servers import server_text
from .specs import FLAW, class_text, configuration_text, module_text

IMPLEMENTATION = "server"

_CLASS_VALUES = """
from {spec} import Note
from quorate.language import Node


def item_of(label):
    (value,) = dict(label.parameters).values()
    return value if isinstance(value, Node) else value.to


def message_to(item):
    return Note(item)
"""
_MODULE_VALUES = """
from quorate.harness import plain


def item_of(label):
    (value,) = plain(dict(label.parameters)).values()
    return value if isinstance(value, str) else value["to"]


def message_to(item):
    return {{"to": item}}
"""
_ADAPTER = """\
from {server} import Refused, Server
from quorate.harness import IGNORE, Control, Host, StepRefused
{values}

class Session:
    def __init__(self):
        self.server = Server()

    {async_}def apply(self, label, before, after):
        if not label.parameters:
            Host("server").crash()
            with Host("server"):
                return self.server.reboot()
        try:
            with Host("server"):
                result = {await_}getattr(self.server, label.action)(item_of(label))
        except Refused:
            raise StepRefused("a condition is false") from None
        return {result}

    def project(self):
        state = {{name: getattr(self.server, name) for name in {variables}}}
        if "network" in state:
            state["network"] = {collection}(map(message_to, state["network"]))
        return state

    def close(self):
        pass


class Adapter:
    control = Control.{control}
    concurrent = {concurrent}

    def start(self, parameters, flaws):
        return Session()
"""
_PROGRAM = """\
import json
import sys

from {server} import Refused, Server


def apply(server, line):
    values = line["arguments"].values()
    items = [value if isinstance(value, str) else value["to"] for value in values]
    try:
        result = getattr(server, line["action"])(*items)
    except Refused:
        return {{"refuse": "a condition is false"}}
    return {{"result": {result}}}


def project(server):
    state = {{name: getattr(server, name) for name in {variables}}}
    if "network" in state:
        state["network"] = [{{"to": item}} for item in sorted(state["network"])]
    return {{"state": state}}


for line in map(json.loads, sys.stdin):
    answer = {{}}
    match line["type"]:
        case "hello":
            answer = {{"version": 1, "mode": "steps"}}
        case "start":
            server = Server()
        case "apply":
            answer = apply(server, line)
        case "project":
            answer = project(server)
    print(json.dumps(answer, default=sorted), flush=True)
"""


def model_name(subject: Subject) -> str:
    return f"design{subject.seed}"


def write_spec(folder: Path, subject: Subject, design: Design) -> None:
    """Write a design of a subject, with a manifest that has no code yet."""
    name = model_name(subject)
    claims = [claim.name for claim in design.claims]
    if subject.is_module:
        picks_messages = subject.seed % 2 == 0
        files = {
            f"{name}.tla": module_text(name, design, subject.flaw, picks_messages=picks_messages),
            f"{name}.cfg": configuration_text(design, claims, is_flawed=False),
            f"{FLAW}.cfg": configuration_text(design, claims[:1], is_flawed=True),
        }
    else:
        files = {f"{name}.py": class_text(design, subject.flaw)}
    files["manifest.toml"] = _manifest(subject)
    files["pyproject.toml"] = _settings(is_strict=False)
    _write(folder, files)


def write_code(folder: Path, case: Case) -> None:
    """Attach a case's code. Its modules have names of their own, as in separate projects."""
    server = f"server{case.seed}"
    adapter = f"adapter{case.seed}"
    variables = [name for name in case.reported if name != RESULTS]
    if case.attachment == PROGRAM:
        result = "result" if RESULTS in case.reported else '{"#ignore": True}'
        text = _PROGRAM.format(server=server, variables=variables, result=result)
        entry = f"command = {json.dumps([sys.executable, '-S', f'{adapter}.py'])}"
    else:
        text = _adapter(case, server, variables)
        entry = f'adapter = "{adapter}:Adapter"'
    implementation = f'\n[[implementations]]\nname = "{IMPLEMENTATION}"\n{entry}\n'
    files = {
        f"{server}.py": server_text(case.code, case.style),
        f"{adapter}.py": text,
        "manifest.toml": _manifest(case.subject) + implementation,
        "pyproject.toml": _settings(is_strict=case.is_strict),
    }
    _write(folder, files)


def _adapter(case: Case, server: str, variables: list[str]) -> str:
    is_module = case.subject.is_module
    is_async = case.attachment == SCHEDULED
    values = _MODULE_VALUES if is_module else _CLASS_VALUES
    return _ADAPTER.format(
        server=server,
        values=values.format(spec=model_name(case.subject)),
        async_="async " if is_async else "",
        await_="await " if is_async else "",
        result="result" if RESULTS in case.reported else "IGNORE",
        variables=variables,
        collection="list" if is_module else "frozenset",
        control=case.attachment,
        concurrent=is_async,
    )


def _settings(*, is_strict: bool) -> str:
    text = '[tool.quorate]\nmanifests = ["manifest.toml"]\nworkers = 1\ncode_time = 0\n'
    return f"{text}strict = true\n" if is_strict else text


def _manifest(subject: Subject) -> str:
    name = model_name(subject)
    design = subject.design
    claim = design.claims[0].name
    spec = f"{name}.tla" if subject.is_module else f"{name}:Generated"
    lines = ["[model]", f'name = "{name}"', f'spec = "{spec}"', 'title = "A generated design"']
    if subject.is_module:
        unmarked = ("action", "deliver") if subject.seed % 4 > 1 else ("action",)
        kinds = [step for step in design.steps if step.kind not in unmarked]
        lines += ["", "[kinds]", *(f'{step.name} = "{step.kind}"' for step in kinds)]
        sizes = []
        switches = [f'cfg = "{FLAW}.cfg"']
    else:
        sizes = [f"parameters = {{ items = {len(design.items)} }}"]
        switches = [f'flaws = ["{FLAW}"]', f'properties = ["{claim}"]']
    lines += ["", "[[instances]]", 'name = "small"', *sizes]
    lines += [f"distinct = {subject.states}", 'provenance = "a plain search"']
    if subject.lists_flaw:
        lines += ["", "[[instances]]", f'name = "{FLAW}"', *sizes, *switches]
        lines += ['expected = "violated"', f'violates = "{claim}"']
    return "\n".join([*lines, ""])


def _write(folder: Path, files: dict[str, str]) -> None:
    for name, text in files.items():
        (folder / name).write_text(text, encoding="utf-8")

"""Writes the code of a case with its adapter, which may be wrong, or right in an unusual way."""

from __future__ import annotations

import re
from textwrap import indent

from .cases import PROGRAM, SCHEDULED, AdapterMistake, AdapterStyle, Case, Restart
from .designs import CRASH, LOSE, NETWORK, Step
from .logs import with_logging
from .networks import LOSSY, QUEUE
from .search import RESULTS
from .servers import END_OF_STEP, block, condition_text, server_text, statements_of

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
        state["network"] = [{{"to": item}} for item in {order}(state["network"])]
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


_ADAPTER = """\
{code}
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from copy import deepcopy
from types import SimpleNamespace

from quorate.harness import IGNORE, Control, Host, StepRefused
{values}

class Session{base}:
{methods}


class Adapter:
    control = Control.{control}
    concurrent = {concurrent}
{network}
    def start(self, parameters, flaws):
        return Session()
"""
_SYSTEM = """\
from collections import Counter
from types import SimpleNamespace

from quorate.harness.system import IGNORE, System, host
from {server} import Refused, Server
{values}

class Adapter(System):
    concurrent = True
    refusals = (Refused,)
{network}
    def setup(self):
        self.disk = SimpleNamespace()
        self.empty = self.initial.get("network")

    @host
    def server(self):
        server = Server(self.disk)
        if self.crashes:
            server.reboot()
        return server

{methods}
"""
_SERVING = """
if __name__ == "__main__":
    import collections, json, sys

    servers = collections.defaultdict(Server)
    for session, action, items in map(json.loads, sys.stdin):
        server = servers[session]
        try:
            result = action and getattr(server, action)(*items)
        except Refused:
            result = "refused"
        state = {name: value for name, value in vars(server).items() if name != "lock"}
        print(json.dumps([result, state], default=sorted), flush=True)
"""
_CONNECTING = """\
import functools, itertools, json, os, socket, subprocess, sys

import {server}
from {server} import Refused

numbers = itertools.count()


@functools.cache
def connection(process):
    ours, theirs = socket.socketpair()
    with theirs:
        command = [sys.executable, "-S", {server}.__file__]
        return ours.makefile("rw"), subprocess.Popen(command, stdin=theirs, stdout=theirs)

"""
_ASKING = """\
def ask(self, action, *items):
    self.items.update(zip(map(str, items), items))
    stream, _ = connection(os.getpid())
    print(json.dumps([self.number, action, list(map(str, items))]), file=stream, flush=True)
    result, state = json.loads(stream.readline())
    for name, value in state.items():
        if isinstance(value, list):
            kind = type({empty}) if name == "network" else frozenset
            state[name] = kind(map(self.items.get, value))
    self.server = SimpleNamespace(**state)
    if result == "refused":
        raise Refused
    return result"""
_TAKEN_MESSAGE = """\
if label.action == "{step}":
    for message in set(before["network"]) - set(after["network"]):
        item = {receiver}"""
_ON_HOST = 'with Host("server"):'


def code_file(case: Case) -> str:
    is_shared = case.adapter in (AdapterStyle.SAME_FILE, AdapterStyle.SUBCLASS)
    return f"{'adapter' if is_shared else 'server'}{case.seed}.py"


def sources_of(case: Case, spec: str) -> dict[str, str]:
    """The files of the code and the adapter. `spec` is the name of the spec's module."""
    server = f"server{case.seed}"
    adapter = f"adapter{case.seed}.py"
    code = _server(case)
    if code_file(case) == adapter:
        return {adapter: _adapter(case, spec, code)}
    if case.attachment == PROGRAM:
        text = _PROGRAM.format(
            server=server,
            variables=_variables(case),
            result="result" if RESULTS in case.reported else '{"#ignore": True}',
            order="list" if case.code.network is QUEUE else "sorted",
        )
    elif case.adapter is AdapterStyle.SYSTEM:
        text = _system(case, spec, server)
    elif case.adapter is AdapterStyle.SOCKET:
        code += _SERVING
        text = _adapter(case, spec, _CONNECTING.format(server=server))
    else:
        text = _adapter(case, spec, f"from {server} import Refused, Server")
    return {code_file(case): code, adapter: text}


def _variables(case: Case) -> list[str]:
    return [name for name in case.reported if name != RESULTS]


def _server(case: Case) -> str:
    failing = case.target if case.adapter is AdapterMistake.SWALLOWS else ""
    text = server_text(case.code, case.style, failing)
    if not case.style.is_async:  # A program would spend most of its time on importing asyncio.
        text = re.sub(r"from asyncio import .*", "Lock = object", text)
    if case.attachment == PROGRAM:
        text = _silent_past_a_forbidden_crash(text)
    if case.restart is not Restart.SHARED_DISK:
        return with_logging(text, case.subject.design)
    head = "disk):\n        self.disk = disk\n        stored = vars(disk)"
    text = with_logging(text.replace("**stored):", head), case.subject.design)
    return _moved(case, text, "self.disk")


def _silent_past_a_forbidden_crash(text: str) -> str:
    """A program takes further steps after one crash too many. No claim covers those either."""
    marking = r"\g<0>\n\1is_allowed or setattr(self, 'is_past', True)"
    text = re.sub(r"( +)is_allowed = .*", marking, text)
    return text.replace(END_OF_STEP, f"hasattr(self, 'is_past') or {END_OF_STEP}")


def _moved(case: Case, text: str, owner: str) -> str:
    """Statements of a server, for variables that are attributes of `owner`."""
    return re.sub(rf"self(?=\.({'|'.join(case.code.variables)})\b)", owner, text)


def _owner(case: Case) -> str:
    return "self.disk" if case.restart is Restart.SHARED_DISK else "self.server"


def _adapter(case: Case, spec: str, code: str) -> str:
    is_async = case.attachment == SCHEDULED
    apply = f"{'async ' if is_async else ''}def apply(self, label, before, after):"
    closing = "self.pool.shutdown()" if case.adapter is AdapterStyle.THREAD else "pass"
    methods = [
        block("def __init__(self):", _start(case)),
        block(apply, _apply(case)),
        block("def project(self):", _project(case)),
        block("def close(self):", [closing]),
    ]
    if not case.code.network.is_set:
        methods.append(block("def begin(self, initial):", ['self.empty = initial["network"]']))
    if case.adapter is AdapterStyle.FORKS:
        methods.append(block("def fork(self):", ["return deepcopy(self)"]))
    if case.adapter is AdapterStyle.SOCKET:
        methods.append(_ASKING.format(empty=case.code.network.in_server.empty))
    values = _MODULE_VALUES if case.subject.is_module else _CLASS_VALUES
    return _ADAPTER.format(
        code=code,
        values=values.format(spec=spec),
        base="(Server)" if case.adapter is AdapterStyle.SUBCLASS else "",
        methods=indent("\n\n".join(methods), "    "),
        control=case.attachment,
        concurrent=is_async,
        network=_network_line(case),
    )


def _system(case: Case, spec: str, server: str) -> str:
    steps = (step for step in case.subject.design.steps if step.name != CRASH)
    methods = [
        *(_method(case, step) for step in steps),
        block("def project(self):", _project(case)),
    ]
    values = _MODULE_VALUES if case.subject.is_module else _CLASS_VALUES
    return _SYSTEM.format(
        server=server,
        values=values.format(spec=spec),
        network=_network_line(case),
        methods=indent("\n\n".join(methods), "    "),
    )


def _method(case: Case, step: Step) -> str:
    """The method of a `System` for a step."""
    subject = case.subject
    lines = []
    if step.takes_message and not subject.is_module:
        lines = ["item = message.to"]
    elif step.takes_message and subject.picks_messages and subject.design.network.is_set:
        lines = ['item = message["to"]']
    head = f"async def {step.name}(self, {'message' if lines else 'item'}):"
    if step.name == LOSE:
        return block(head, [*lines, *_played(case, step)])
    lines.append(f"result = await self.server.{step.name}(item)")
    return block(head, [*lines, _returning(case)])


def _network_line(case: Case) -> str:
    return '    message_variables = ("network",)\n' if case.names_network else ""


def _returning(case: Case) -> str:
    return "return result" if RESULTS in case.reported else "return IGNORE"


def _start(case: Case) -> list[str]:
    lines = []
    match case.adapter:
        case AdapterStyle.SUBCLASS:
            return ["super().__init__()", "self.server = self"]
        case AdapterStyle.SOCKET:
            return ["self.number = next(numbers)", "self.items = {}", "self.ask(None)"]
        case AdapterStyle.THREAD:
            lines.append("self.pool = ThreadPoolExecutor(1)")
        case AdapterMistake.ECHOES:
            lines.append("self.expected = {}")
    match case.restart:
        case Restart.IN_PLACE:
            return [*lines, "self.server = Server()"]
        case Restart.NEW_OBJECT:
            return [*lines, block(_ON_HOST, ["self.server = Server()"])]
        case Restart.SHARED_DISK:
            lines.append("self.disk = SimpleNamespace()")
            return [*lines, block(_ON_HOST, ["self.server = Server(self.disk)"])]


def _apply(case: Case) -> list[str]:
    lines = []
    match case.adapter:
        case AdapterMistake.ECHOES:
            lines.append(f'self.expected = {{"{case.target}": after["{case.target}"]}}')
        case AdapterMistake.LACKS_CASE:
            lines.append(block(f'if label.action == "{case.target}":', ["return IGNORE"]))
        case AdapterStyle.READS_AFTER:
            lines.append("self.last_step = label, dict(before), dict(after)")
    if case.code.has_crash:
        lines.append(block("if not label.parameters:", [*_restart(case), "return None"]))
    is_quiet = case.adapter is AdapterStyle.IGNORES_REFUSALS
    refusal = "result = None" if is_quiet else 'raise StepRefused("a condition is false") from None'
    lines += [
        "item = item_of(label)",
        block("try:", [*_before_call(case), block(_ON_HOST, [f"result = {_call(case)}"])]),
        block("except Refused:", [refusal]),
    ]
    if case.adapter is AdapterMistake.SWALLOWS:
        lines.append(block("except Exception:", ["result = None"]))
    return [*lines, _returning(case)]


def _call(case: Case) -> str:
    if case.adapter is AdapterStyle.SOCKET:
        return "self.ask(label.action, item)"
    if case.adapter is AdapterStyle.THREAD:
        return "self.pool.submit(getattr(self.server, label.action), item).result()"
    return f"{'await ' if case.style.is_async else ''}getattr(self.server, label.action)(item)"


def _before_call(case: Case) -> list[str]:
    design = case.subject.design
    played = [step for step in design.own_steps if _is_played(case, step.name)]
    if design.network is LOSSY and case.adapter is not AdapterStyle.SOCKET:
        played.append(design.step(LOSE))  # That is the network's doing, so the adapter is right.
    lines = [
        block(f'if label.action == "{step.name}":', [*_played(case, step), "return None"])
        for step in played
    ]
    if case.adapter is AdapterMistake.HAS_GUARD:
        guard = _moved(case, condition_text(case.subject.unrepaired.old), _owner(case))
        head = f'if label.action == "{case.target}" and not ({guard}):'
        lines.append(block(head, ['raise StepRefused("not now")']))
    if case.adapter is AdapterStyle.READS_AFTER and design.network.is_set:
        receiver = 'plain(message)["to"]' if case.subject.is_module else "message.to"
        deliveries = [step.name for step in design.own_steps if step.takes_message]
        lines += [_TAKEN_MESSAGE.format(step=name, receiver=receiver) for name in deliveries]
    return lines


def _is_played(case: Case, step: str) -> bool:
    is_target = case.adapter is AdapterMistake.PLAYS_STEP and step == case.target
    return is_target or case.adapter is AdapterMistake.NEVER_CALLS


def _played(case: Case, step: Step) -> list[str]:
    """Statements with which the adapter takes a step of the spec in place of the code."""
    lines = statements_of(step, case.style, case.code.network.in_server)
    return [_moved(case, line, _owner(case)) for line in lines]


def _restart(case: Case) -> list[str]:
    crash = 'Host("server").crash()'
    played = _played(case, case.subject.design.step(CRASH))
    if case.adapter is AdapterStyle.SOCKET:
        return ["self.ask(label.action)"]
    if case.adapter is AdapterMistake.KEEPS_OBJECT or _is_played(case, CRASH):
        return [crash, *played]
    stored = f"stored = {{name: getattr(self.server, name) for name in {case.code.variables}}}"
    if case.adapter is AdapterMistake.DROPS_NEW_OBJECT:
        return [crash, stored, block(_ON_HOST, ["Server(**stored).reboot()"]), *played]
    renewal = {
        Restart.IN_PLACE: [],
        Restart.NEW_OBJECT: [stored, "self.server = Server(**stored)"],
        Restart.SHARED_DISK: ["self.server = Server(self.disk)"],
    }
    return [crash, block(_ON_HOST, [*renewal[case.restart], "self.server.reboot()"])]


def _project(case: Case) -> list[str]:
    lines = [f"state = {{name: getattr({_owner(case)}, name) for name in {_variables(case)}}}"]
    if NETWORK in case.reported:
        network = case.code.network
        spelling = network.in_module if case.subject.is_module else network.in_class
        lines += ['sent = state["network"]', f'state["network"] = {spelling.report}']
    if case.adapter is AdapterMistake.ECHOES:
        lines.append("state.update(self.expected)")
    return [*lines, "return state"]

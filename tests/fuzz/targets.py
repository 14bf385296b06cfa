"""The parsers written here, each with texts to begin from and the error that it documents.

Whatever a text is, a target reads it or raises `refuses`, with a message of a few lines. Anything
else is a finding. `test_targets.py` tries a few thousand texts, the same ones each time; `python -m
quorate.tests.fuzz` looks further, with atheris.
"""

from __future__ import annotations

import json
import random
import tempfile
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from quorate.api.catalog import manifest
from quorate.checkers.code.histories import check_history
from quorate.checkers.code.validation import ValidationLimits, read_log, validate
from quorate.language import instantiate
from quorate.language.base.diagnostics import SpecErrors
from quorate.language.ir.text.printer import print_ir
from quorate.language.ir.verifier import verify
from quorate.language.tlaplus.modules.finding import ModuleFinder
from quorate.language.tlaplus.modules.reading import Amendments, read_module
from quorate.language.tlaplus.pluscal.writing import translated_file
from quorate.language.values.labels import Label, Trap
from quorate.support.errors import UsageError
from quorate.tests.fuzz.everything import Everything
from quorate.tests.language.ir.parser import IRSyntaxError, parse_ir
from quorate.traces import Trace, TraceMeta, itf
from quorate.traces.interchange.matching import match_trace
from quorate.traces.interchange.reading import read_foreign
from quorate.traces.itf.document import parse_document

ROOT = Path(__file__).parents[2]
TOUR = ROOT / "tests" / "language" / "tlaplus" / "modules" / "tour"
ALGORITHMS = ROOT / "tests" / "language" / "tlaplus" / "pluscal" / "algorithms"
INSTANCE = instantiate(Everything, {"nodes": 2})
LONGEST = 2000
"""Characters of a message: one that repeats a whole file helps nobody."""


@dataclass(frozen=True)
class Target:
    """A parser; `seeds` are texts that it reads."""

    read: Callable[[str], object]
    refuses: type[Exception]
    seeds: Callable[[], Sequence[str]]

    def try_it(self, text: str) -> bool:
        """Read a text; whether it was refused. Raises what is a finding."""
        try:
            self.read(text)
        except self.refuses as error:
            message = str(error)
            assert message.strip(), "the message is empty"
            longest = max(map(len, message.split("\n\nerror[")))  # A module may have several.
            assert longest < LONGEST, f"a message of {longest} characters"
            return True
        return False


def _walk(seed: int, steps: int) -> Trace:
    """A random run of `Everything`."""
    chance = random.Random(seed)
    semantics = INSTANCE.evaluator()
    states: list[Any] = [semantics.initial_states()[0]]
    labels: list[Label] = []
    for _ in range(steps):
        taken = [t for t in semantics.successors(states[-1]) if not isinstance(t.target, Trap)]
        one = chance.choice(taken)
        labels.append(one.label)
        states.append(one.target)
    names = tuple(variable.name for variable in INSTANCE.ir.variables)
    meta = TraceMeta("everything.py:Everything", parameters={"nodes": 2})
    return Trace(names, tuple(states), tuple(labels), meta)


def _documents() -> list[dict[str, Any]]:
    runs = [_walk(seed, 3) for seed in range(6)]
    return [itf.encode(run, INSTANCE.ir, INSTANCE.universe) for run in runs]


def _read_trace(text: str) -> None:
    itf.decode(parse_document(text, "trace"), INSTANCE.ir, INSTANCE.universe)


def _as_file(read: Callable[[Path], object], suffix: str = ".txt") -> Callable[[str], None]:
    """A parser of files, for texts."""

    def run(text: str) -> None:
        with tempfile.NamedTemporaryFile("w", encoding="utf-8", suffix=suffix, newline="") as file:
            file.write(text)
            file.flush()
            read(Path(file.name))

    return run


def _read_foreign(path: Path) -> None:
    match_trace(read_foreign(path), INSTANCE, TraceMeta("everything"))


def _foreign() -> list[str]:
    files = (ROOT / "tests" / "traces" / "foreign").iterdir()
    return _traces() + [path.read_text(encoding="utf-8") for path in sorted(files)]


def _traces() -> list[str]:
    return [json.dumps(document) for document in _documents()]


def _read_log(text: str) -> None:
    events = read_log(text.splitlines(), "log", INSTANCE)
    validate(
        INSTANCE, events[:20], limits=ValidationLimits(states=20, unlogged=2, effort=200, window=3)
    )


def _logs() -> list[str]:
    logs = []
    for document in _documents():
        lines = [
            {
                "event": state["#meta"]["action"],
                "parameters": state["#meta"]["parameters"],
                "global": {name: state[name] for name in document["vars"]},
                "clock": {"node1": number},
                "time": [number, number + 1],
                "node": "node1",
            }
            for number, state in enumerate(document["states"][1:], 1)
        ]
        logs.append("\n".join(map(json.dumps, lines)))
    parts = (
        {"last": {"any_of": [None, {"tag": "Cut", "value": {"by": "node1"}}]}},
        {"bag": {"includes": [{"number": 1}]}, "numbers": {"length": 1, "last": 2}},
        {"bag": {"adds": [{"number": 1, "colour": "RED"}]}, "flags": {"true": 1}},
        {"seen": ["r"], "log": {"node1": {"last": {"tag": "Put", "value": {"number": 1}}}}},
    )
    return [*logs, *(json.dumps({"event": "put", "node": "node1", "global": p}) for p in parts)]


def _manifests() -> list[str]:
    found = sorted((ROOT / "models").glob("*/*manifest.toml"))
    texts = [path.read_text(encoding="utf-8") for path in found]
    return sorted(texts, key=len)[:12]


def _read_ir(text: str) -> None:
    spec = parse_ir(text)
    if not verify(spec):
        assert parse_ir(print_ir(spec)) == spec


def _irs() -> list[str]:
    golden = ROOT / "tests" / "language" / "golden"
    texts = [path.read_text(encoding="utf-8") for path in sorted(golden.glob("*.ir"))]
    return [print_ir(INSTANCE.ir), *texts]


def _read_history(path: Path) -> None:
    str(check_history(path, "key-value"))


def _histories() -> list[str]:
    return [
        (
            ';\n[{:process 0, :type :invoke, :f :put, :key "a", :value #{1 2.5 [nil]}, :time 3}\n'
            ' #a.Op{:process 0 :type :ok :f :put :value {:a "x\\n\ny"} #_ \\a :time 4}\n'
            ' {:process 1, :type :invoke, :f :get, :key "a", :value nil, :time 2}\n'
            ' {:process 1, :type :ok, :f :get, :key "a", :value "b", :time 5}]\n'
        ),
        (
            "INFO  jepsen.util - 0\t:invoke\t:cas\t[nil 2]\n:nemesis :info :start nil\n"
            '0 :ok :cas [nil 2]\n1 :invoke :append "a"\n1 :info :append :timed-out\n'
        ),
        (
            '{"process": 0, "type": "invoke", "f": "txn", "value": [["r", 1, null]], "time": 1}\n'
            '{"process": 0, "type": "ok", "f": "txn", "value": [["r", 1, [2]]], "time": 2}\n'
        ),
        (
            '[{"ClientId": 0, "Input": {"Op": "put", "Key": "a", "Value": 1},\n'
            '  "Call": "1.5s", "Output": {"Value": null}, "Return": "1m2s"},\n'
            ' {"ClientId": 0, "Input": {"Op": "get", "Key": "a"}, "Call": 62, "Return": 62}]\n'
        ),
        (
            "client,op,k,value,result,status,start,end,host\n"
            '1,cas,a,"[null, 2]",true,ok,2024-05-01 12:00:00.5 +0000 UTC,2024/05/01 12:00:01,n1\n'
            "2,get,a,,2,ok,1714564801,1714564801.25,n2\n"
            "2,put,b,[:x 1],,timeout,1714564801.25,,n2\n"
        ),
    ]


def _read_module(path: Path) -> None:
    read_module(path, TOUR / "Tour.cfg", search_path=[TOUR])


def _modules() -> list[str]:
    return [(TOUR / "Tour.tla").read_text(encoding="utf-8")]


def _read_algorithm(path: Path) -> None:
    """Read a module, and again with its translation, which must parse and be current."""
    data = path.read_bytes()
    is_missing = ModuleFinder(path).root.translation.is_missing
    try:
        path.write_bytes(translated_file(data, str(path), ()).data)
    except UsageError:
        return
    if is_missing:
        try:
            staleness = ModuleFinder(path).root.translation.staleness
        except SpecErrors as errors:
            raise AssertionError(f"the translation does not parse: {errors}") from None
        assert staleness is None, staleness


def _algorithms() -> list[str]:
    return [path.read_text(encoding="utf-8") for path in sorted(ALGORITHMS.glob("*.tla"))]


def _read_configuration(path: Path) -> None:
    read_module(TOUR / "Tour.tla", path)


def _configurations() -> list[str]:
    text = (TOUR / "Tour.cfg").read_text(encoding="utf-8")
    return [text, f"{text}INVARIANTS Chain One!Bound VIEW x CONSTANT Bound = [Scaled] {{{{-1}}}}"]


def _read_toolbox_model(path: Path) -> None:
    spec = path.with_name("Empty.tla")
    read_module(spec, path, amendments=Amendments(texts={spec: "---- MODULE Empty ----\n===="}))


def _toolbox_models() -> list[str]:
    settings = {
        "modelParameterNewDefinitions": "CONSTANT S&#10;N == 1&#10;F(a) == a",
        "modelParameterConstants": "S;;{a1, a2};1;1",
        "modelParameterDefinitions": "F;b:;{b};0;0",
        "modelCorrectnessInvariants": "1F(N) = S",
    }
    lines = [f'<setting key="{key}" value="{value}"/>' for key, value in settings.items()]
    return ["\n".join(["<model>", *lines, "</model>"])]


TARGETS = {
    "module": Target(_as_file(_read_module), SpecErrors, _modules),
    "pluscal": Target(_as_file(_read_algorithm), SpecErrors, _algorithms),
    "cfg": Target(_as_file(_read_configuration), SpecErrors, _configurations),
    "launch": Target(_as_file(_read_toolbox_model, ".launch"), SpecErrors, _toolbox_models),
    "history": Target(_as_file(_read_history), UsageError, _histories),
    "trace": Target(_read_trace, UsageError, _traces),
    "foreign": Target(_as_file(_read_foreign), UsageError, _foreign),
    "log": Target(_read_log, UsageError, _logs),
    "manifest": Target(_as_file(manifest.load), UsageError, _manifests),
    "ir": Target(_read_ir, IRSyntaxError, _irs),
}

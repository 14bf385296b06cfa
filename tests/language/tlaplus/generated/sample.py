"""Records TLC's answers to a sample of cases, for runs without Java.

    QUORATE_TLC=tla2tools.jar python -m quorate.tests.language.tlaplus.generated.sample

The jar has to contain CommunityModules. The cases are recorded too, so the generators may change.
"""

import json
import re
from pathlib import Path

from quorate.benchmarks.tlaplus.models import Answer, Outcome
from quorate.tests.language.tlaplus.generated import oracle
from quorate.tests.language.tlaplus.generated.expressions import expressions, module_of
from quorate.tests.language.tlaplus.generated.grammar import Source, lines_of
from quorate.tests.language.tlaplus.generated.specs import FEATURES, corner_specs, spec

FILE = Path(__file__).with_suffix(".json")


def recorded_values():
    """TLC's value of each expression."""
    return json.loads(FILE.read_text(encoding="utf-8"))["values"]


def recorded_answers():
    """TLC's answer about each spec."""
    cases = json.loads(FILE.read_text(encoding="utf-8"))["specs"]
    return {
        Source(*case["source"]): Answer(Outcome(case["outcome"]), case["states"]) for case in cases
    }


def record():
    texts = [
        *lines_of("corners.txt"),
        *expressions(0, 0, community=True),
        *expressions(1, 0, community=True),
    ]
    values = oracle.values_by_tlc(module_of("Values", texts, community=True))
    sources = [*corner_specs(), *map(spec, range(len(FEATURES)))]
    cases = [
        {"source": source, "outcome": answer.outcome, "states": answer.states}
        for source, answer in zip(sources, oracle.answers_by_tlc(sources), strict=True)
    ]
    (banner,) = oracle.outputs([], ["check Missing"])
    sample = {
        "provenance": "Recorded by sample.py from " + re.search(r"TLC2 Version.*", banner)[0],
        "values": dict(zip(texts, values, strict=True)),
        "specs": cases,
    }
    FILE.write_text(json.dumps(sample, indent=1) + "\n", encoding="utf-8")


if __name__ == "__main__":
    record()

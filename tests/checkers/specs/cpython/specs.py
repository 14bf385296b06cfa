"""Small specs as text, and their checks."""

import textwrap

from quorate.checkers.specs.second_opinion.verdict import under_python
from quorate.language.cpython_fallback import under_cpython
from quorate.tests.generated.sources import loaded

HEAD = """import copy, functools, heapq, itertools, threading
from collections import Counter, OrderedDict, defaultdict, deque
from dataclasses import dataclass, field
from typing import Annotated, Literal, NamedTuple, TypedDict
from quorate.language import *
"""


def source(body, before=""):
    """A module. A line `step name(...): a; b` or `claim: test` stands for a method."""
    lines = []
    for line in textwrap.dedent(body).strip().splitlines():
        if line.startswith("step "):
            head, _, rest = line.removeprefix("step ").partition("):")
            lines += ["@action", f"def {head.replace('(', '(self, ', 1)}):{rest}"]
        elif line.startswith("claim:"):
            lines += ["@invariant", f"def claim(self): return {line.removeprefix('claim:')}"]
        else:
            lines.append(line)
    inside = textwrap.indent("\n".join(["nodes: Nodes", *lines]), "    ")
    return f"{HEAD}{textwrap.dedent(before)}\nclass Generated(Spec):\n{inside}\n"


def checked(text, nodes=2, *, remembering=True, **options):
    with loaded(text) as spec:
        instance = under_cpython(spec, {"nodes": nodes})
        instance.ir.semantics.machine.remembering = remembering
        return under_python(instance, **options)


def outcome(result):
    """The verdict, with the length of the counterexample or else the number of states."""
    traces = [len(one.trace) for one in result.violations if one.trace]
    return result.verdict.value, min(traces) if traces else result.distinct_states

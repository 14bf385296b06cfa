"""Code in any language, attached by lines of JSON on its standard input and output.

`channel.py` exchanges the lines with one process, and `launcher.py` builds, starts and keeps such
processes. `cluster.py` speaks to nodes that run freely, and `session.py` to a step-by-step adapter.

A panic, an exit with an error status, and a step that gets no answer in time are findings. In a
step that the spec forbids, a hang is only a doubt, a death is a failure, and a `panic` on the
standard output counts as a refusal. Other faults are errors of use, with status 2, unless free
nodes have a finding already: a wrong answer, a node's late answer, or a failure before the first
node has started.

Outside Linux, an orphan that has left the program's process group survives Quorate.
"""

from .program import Program

__all__ = ["Program"]

"""Runs code that is named by a path or a name in a process of its own.

Code that is given by name runs in a fork, whose parent only watches it (`supervision.py`). The
parent passes on interrupts, and gives up a call that keeps the interpreter's lock. A command forks
before its work, and the fork prints the result. A function with `@apart_if` forks for one call: the
fork forgets the user's modules, and `pickling.py` carries the result back. A spec's classes travel
by name, an `Instance` by its arguments, and what cannot be pickled as a stand-in, so keep the
evidence of these functions plain data. `ci` needs no such fork, since each of its workers starts
afresh in the same way.

So patches of the user's modules, and a debugger of the caller's process, do not reach such code,
and a crash of its interpreter raises `LimitReached`. If the spec is given as a class, the fork
keeps that class's module and all that it imports. Keep such a spec in a module that does not import
the code.
"""

"""The meaning of a spec: its class, unmodified, under CPython. Nothing here uses the compiler.

`program` reads the class, `snapshots` stores its objects, and `machine` takes its steps.

The plain engine runs a method only where it would read something new (`memo.py`). It notes the
variables that a run reads, and within them the elements of a `Set` and the plain instances that it
uses. A state with a shared object is never looked up.

A class has no meaning as a spec if it uses the outside world, finalizers, or `id` and `hash`
outside methods such as `__hash__`. Its state cannot hold a generator. A step must not change an
object outside the spec's variables, change the hash of a key, or leave only weak references to an
object.

A search here can count more states than a compiled one, since it tells apart dicts that differ only
in their order. Compiled code covers every order of a set, whereas `instrumented.py` tries all
orders only for up to four elements.
"""

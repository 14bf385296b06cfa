"""The meaning of a spec: its class, unmodified, under CPython. Nothing here uses the compiler.

`program` reads the class, `snapshots` stores its objects, and `machine` takes its steps.
"""

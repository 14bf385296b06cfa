"""The plain engine: a breadth-first search of the author's class under CPython.

It judges what the explorer judges, and shares no code with it or with the compiler.
"""

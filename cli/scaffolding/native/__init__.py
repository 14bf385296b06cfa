"""`quorate init SPEC --language`: a test in the language of the code, with the spec's types.

`shapes.py` infers those types from a sample of steps, and `runs.py` writes the runs that replay
without Python. `plan.py` puts the files together. Each language has a module that knows its syntax
and its build tool, and its library is in `template/native/`.
"""

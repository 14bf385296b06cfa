"""Tries orders of threads only once if they differ only in independent steps.

`orders` chooses the runs, from the `races` between their `steps`. These three know nothing of
Python. `recorder` makes the steps of a real run: it follows the calls by the `roles` of their
functions, and looks up the `effects` of the `instructions` on their `operands`.

Each instruction is watched, also in libraries, so data that is shared without a lock is seen. The
reduction helps little with files, SQLite, `random`, asyncio or native code.
"""

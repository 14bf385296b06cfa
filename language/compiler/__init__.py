"""The compiler: a spec class to typed IR, with diagnostics.

Start reading at `translation.py`, then `driver.py`, `core/builder.py` and `dispatch/tables.py`.
"""

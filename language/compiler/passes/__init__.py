"""Passes over the IR of a translated unit or loop. `driver.py` lists those of a unit."""

"""The IR run in Python: its evaluator, and a translation to Python source."""

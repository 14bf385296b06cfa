"""The IR as text: a canonical printer. Its parser is `tests/language/ir/parser.py`."""

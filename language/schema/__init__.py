"""The declarations of a spec, resolved to IR types. Start reading at `shape.py`."""

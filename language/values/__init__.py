"""The immutable values that states, labels and traces consist of. Start reading at `core.py`."""

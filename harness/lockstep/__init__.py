"""The parts of a replay on an implementation. Start reading at `harness/replay.py`."""

"""The types of TLA+ values, and their encodings in the IR."""

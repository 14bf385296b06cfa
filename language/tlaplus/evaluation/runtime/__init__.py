"""The operations on values that generated code calls."""

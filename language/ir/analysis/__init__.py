"""Static analyses of the IR."""

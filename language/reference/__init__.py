"""The reference interpreter, which confirms the counterexamples of compiled specs."""

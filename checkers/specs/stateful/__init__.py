"""Random runs of a spec: as an engine, and as Hypothesis state machines for test suites."""

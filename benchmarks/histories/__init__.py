"""Times the checkers of histories: linearizability, and the isolation of transactions."""

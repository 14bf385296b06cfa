"""The states that a search has found: as keys in a table or in sorted runs, and in checkpoints."""

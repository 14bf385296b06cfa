"""Further work that only some checks need: for their reductions, their advice or their counts."""

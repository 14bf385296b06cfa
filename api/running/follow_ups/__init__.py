"""Further work that only some runs need: for reductions, advice, counts or the clock."""

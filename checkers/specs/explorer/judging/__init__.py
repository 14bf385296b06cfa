"""From the findings of a search to verdicts, and from these to the result of a check."""

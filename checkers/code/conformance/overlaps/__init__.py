"""The stage `overlaps`: `search` looks for races, and `lanes` has the steps of one run."""

"""Places in an implementation: the functions that never ran, and the lines behind a divergence."""

"""Two-phase commit in which participants and coordinator forget a finished transaction."""

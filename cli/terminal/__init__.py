"""The command's surface: shared options, exit statuses, interrupts, progress and output files."""

"""One module for each command, listed in `table.py`. Each declares its options."""

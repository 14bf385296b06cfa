"""One module for each command, listed in `app.py`. Each declares its options."""

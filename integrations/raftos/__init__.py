"""The raftos library, run freely with its own UDP sockets and files."""

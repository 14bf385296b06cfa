"""The threads of a search on one machine, and their memory."""

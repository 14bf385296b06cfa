"""The speed of campaigns on code."""

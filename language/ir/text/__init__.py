"""The IR as text: a canonical printer, and its parser."""

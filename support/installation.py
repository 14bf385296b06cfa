"""The folders of this installation of Quorate."""

from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
PROTOCOL_PACKAGES = ("implementations", "integrations", "invariants", "models")
"""The folders that are judged."""
TOOL_PACKAGES = (
    "api",
    "checkers",
    "cli",
    "harness",
    "language",
    "reports",
    "runtime",
    "support",
    "tools",
    "traces",
)
PACKAGES = (*PROTOCOL_PACKAGES, *TOOL_PACKAGES)

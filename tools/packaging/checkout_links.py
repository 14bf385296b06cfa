"""The links through which type checkers find the checkout as `quorate`: see `pyproject.toml`."""

from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
TYPING = ROOT / ".typing"
EDITABLE = TYPING / "editable"
"""The folder that an editable install puts on the path, for the type checkers of other projects."""


def make_links() -> None:
    """Make the links that are missing. They are relative, so the checkout may move."""
    _link(TYPING / "checkout" / "quorate")
    _link(EDITABLE / "quorate-stubs")  # Python would import through a link called `quorate`.
    # Pyright takes a linked file for a second module, so it gets a link only if it needs one.
    if ROOT.name != "quorate":
        _link(TYPING / "renamed" / "quorate")


def _link(link: Path) -> None:
    link.parent.mkdir(parents=True, exist_ok=True)
    if not link.is_symlink():
        link.symlink_to(Path("..", ".."), target_is_directory=True)

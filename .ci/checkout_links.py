"""The links through which type checkers find the checkout as `quorate`: see `pyproject.toml`."""

from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
TYPING = ROOT / ".typing"


def make_links() -> None:
    """Make the links that are missing. They are relative, so the checkout may move."""
    _link(TYPING / "checkout" / "quorate", Path("..", ".."))
    # Pyright takes a linked file for a second module, so it gets a link only if it needs one.
    if ROOT.name != "quorate":
        _link(TYPING / "renamed" / "quorate", Path("..", ".."))


def _link(link: Path, target: Path) -> None:
    link.parent.mkdir(parents=True, exist_ok=True)
    if not link.is_symlink():
        link.symlink_to(target, target_is_directory=True)

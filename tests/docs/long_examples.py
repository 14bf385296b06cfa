"""The examples in `projects/`, of which the manual shows at most a part."""

from pathlib import Path


def project_files(name: str) -> list[tuple[str, str]]:
    """The names and texts of the files of an example that is too long for its page."""
    places = sorted((Path(__file__).parent / "projects" / name).glob("[!.]*.*"))
    return [(place.name, place.read_text(encoding="utf-8")) for place in places]

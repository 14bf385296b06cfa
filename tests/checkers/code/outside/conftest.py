import pytest


@pytest.fixture
def row(tmp_path):
    """A file to lock."""
    (tmp_path / "row").touch()
    return tmp_path / "row"

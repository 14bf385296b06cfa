"""The copy of an earlier revision."""

import os

from quorate.api.judging.revisions import RevisionCheckout


def test_the_earlier_revision_keeps_the_folders_on_pythonpath(tmp_path, monkeypatch):
    original = tmp_path / "project"
    library = tmp_path / "library"
    monkeypatch.setenv("PYTHONPATH", os.pathsep.join([str(library), str(original / "lib")]))
    copy = RevisionCheckout(original, tmp_path / "copy")
    folders = copy.search_path([]).split(os.pathsep)
    assert folders[-2:] == [str(library), str(copy.root / "lib")]

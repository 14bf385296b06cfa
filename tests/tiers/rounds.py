"""A round of the deep suite: what has passed in its sittings, and what has changed since."""

import hashlib
import json
import shutil

from quorate.tests.tiers import timing


def digest(path):
    """A hash of the files of a unit. A project's mistakes are units of their own."""
    inner = [file.relative_to(path) for file in sorted(path.rglob("*"))] if path.is_dir() else []
    own = [path / file for file in inner if not file.parts[0].startswith(("mistakes", "."))]
    files = [file for file in (path, *own) if file.is_file() and file.suffix != ".pyc"]
    return hashlib.sha256(b"\0".join(file.read_bytes() for file in files)).hexdigest()


class Round:
    """The journals of the sittings so far. Each is named by its number and its commit.

    Beside each lie the `digests` that the units had then.
    """

    def __init__(self, folder, digests):
        self.folder = folder
        self.digests = digests

    def new_journal(self, commit):
        self.folder.mkdir(parents=True, exist_ok=True)
        journal = self.folder / f"{len(self._journals()) + 1:04}-{commit}.jsonl"
        journal.with_suffix(".digests").write_text(json.dumps(self.digests))
        journal.touch()
        return journal

    def _journals(self):
        return sorted(self.folder.glob("*.jsonl"))

    def entries(self):
        return {entry.name: entry for entry, _ in self.history()}

    def history(self):
        """Each entry with its commit, oldest first. It is void once its unit has changed."""
        found = []
        for journal in self._journals():
            commit = journal.stem.partition("-")[2]
            beside = journal.with_suffix(".digests")
            then = json.loads(beside.read_text()) if beside.exists() else {}
            for name, entry in timing.read(journal).items():
                if name in then and then[name] == self.digests.get(name):
                    found.append((entry, commit))
        return found

    def passed(self):
        """The commit at which each unit has passed."""
        last = {entry.name: (entry, commit) for entry, commit in self.history()}
        return {name: commit for name, (entry, commit) in last.items() if entry.has_passed}

    def forget(self):
        if self.folder.exists():
            shutil.rmtree(self.folder)

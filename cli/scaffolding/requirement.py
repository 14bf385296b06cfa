"""Finds the address from which a project can install the Quorate that is running."""

from __future__ import annotations

import importlib.metadata
import json
import re
import string
import subprocess
from urllib.parse import quote, urlsplit

from quorate.support.installation import ROOT

DISTRIBUTION = "quorate-protocol-checker"
UNKNOWN = "git+https://HOST/PATH.git@COMMIT"


def address() -> str:
    """The URL of the clone's origin, or else the one that the installer recorded, or `UNKNOWN`."""
    try:
        record = importlib.metadata.distribution(DISTRIBUTION).read_text("direct_url.json")
    except importlib.metadata.PackageNotFoundError:
        record = None
    installed = json.loads(record or "{}")
    url: str = installed.get("url", UNKNOWN)
    if control := installed.get("vcs_info"):
        url = _at_commit(control["vcs"], url, control["commit_id"])
    elif origin := _origin():
        return origin
    else:
        url = _without_secrets(url)
    if folder := installed.get("subdirectory"):
        url += f"#subdirectory={quote(folder)}"
    return url


def is_remote(url: str) -> bool:
    """Return True if another machine can install from the address."""
    return url != UNKNOWN and not urlsplit(url).scheme.endswith("file")


def _origin() -> str | None:
    """The repository that the running clone came from, at the last commit that both have."""
    if not (ROOT / ".git").exists():
        return None
    try:
        url = _git("remote", "get-url", "origin")
        commit = _git("merge-base", "HEAD", "origin/HEAD")
    except (OSError, subprocess.SubprocessError):
        return None
    url = re.sub(r"^([\w.-]+@[\w.-]+):/?", r"ssh://\1/", url)
    return _at_commit("git", url, commit) if urlsplit(url).netloc else None


def _at_commit(system: str, url: str, commit: str) -> str:
    """Write the address of a commit in a form that old and new installers accept.

    pip 23.0 refuses a repository without a host. A space ends the address in a requirement, yet
    pip and git record it unquoted.
    """
    url = re.sub(r"^file:///", "file://localhost/", _without_secrets(url))
    return f"{system}+{quote(url, safe=string.punctuation)}@{commit}"


def _git(*words: str) -> str:
    command = ["git", "-C", str(ROOT), *words]
    return subprocess.check_output(command, text=True, stderr=subprocess.DEVNULL, timeout=5).strip()


def _without_secrets(url: str) -> str:
    """Drop a password or token: the address goes into a file that is committed."""
    return re.sub(r"^(https?://)[^/]*@", r"\1", url)

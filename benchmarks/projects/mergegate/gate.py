"""The handlers of a merge bot. Each returns an HTTP status and a body."""

from dataclasses import dataclass, field
from http import HTTPStatus


@dataclass
class Review:
    """A verdict on one revision."""

    user: str
    approved: bool
    revision: int


@dataclass
class Build:
    """A run of the tests on a revision, merged into a commit of main."""

    revision: int
    base: int
    state: str = "pending"


@dataclass
class PullRequest:
    """A branch, and all that was said about it."""

    pushers: list[str] = field(default_factory=list)
    reviews: list[Review] = field(default_factory=list)
    build: Build | None = None
    merged_into: int | None = None

    @property
    def revision(self):
        return len(self.pushers)

    def standing_reviews(self):
        """Everybody's last word."""
        latest = {}
        for review in self.reviews:
            latest[review.user] = review
        return list(latest.values())

    def approvals(self):
        return [r for r in self.standing_reviews() if r.approved and r.revision == self.revision]

    def objections(self):
        return [r for r in self.standing_reviews() if not r.approved]


def error(status, message):
    """The response to a request that is turned down."""
    return status, {"error": message}


class Gate:
    """Guards the main branch of one repository."""

    def __init__(self, required_approvals):
        self.required_approvals = required_approvals
        self.pulls = {}
        self.main = 0

    def _open_pull(self, branch):
        pull = self.pulls.get(branch)
        return pull if pull and pull.merged_into is None else None

    def _missing_approvals(self, pull):
        return max(0, self.required_approvals - len(pull.approvals()))

    def post_push(self, branch, user):
        pull = self.pulls.setdefault(branch, PullRequest())
        if pull.merged_into is not None:
            return error(HTTPStatus.GONE, "already merged")
        pull.pushers.append(user)
        pull.reviews = [r for r in pull.reviews if r.user != user]
        return HTTPStatus.CREATED, {"revision": pull.revision}

    def post_review(self, branch, user, approved):
        if not (pull := self._open_pull(branch)):
            return error(HTTPStatus.NOT_FOUND, "no open pull request")
        if user in pull.pushers:
            return error(HTTPStatus.FORBIDDEN, "you cannot review your own work")
        pull.reviews.append(Review(user, approved, pull.revision))
        return HTTPStatus.CREATED, {"missing": self._missing_approvals(pull)}

    def post_build(self, branch):
        if not (pull := self._open_pull(branch)):
            return error(HTTPStatus.NOT_FOUND, "no open pull request")
        if pull.build and pull.build.state == "pending":
            return error(HTTPStatus.CONFLICT, "a build is running")
        pull.build = Build(pull.revision, self.main)
        return HTTPStatus.ACCEPTED, {}

    def put_build_result(self, branch, success):
        pull = self._open_pull(branch)
        if not pull or not pull.build or pull.build.state != "pending":
            return error(HTTPStatus.CONFLICT, "no build is running")
        pull.build.state = "success" if success else "failure"
        return HTTPStatus.OK, {}

    def post_hotfix(self):
        self.main += 1
        return HTTPStatus.CREATED, {"main": self.main}

    def put_merge(self, branch):
        if not (pull := self._open_pull(branch)):
            return error(HTTPStatus.NOT_FOUND, "no open pull request")
        if pull.objections():
            return error(HTTPStatus.CONFLICT, "changes were requested")
        if self._missing_approvals(pull):
            return error(HTTPStatus.CONFLICT, "approvals are missing")
        build = pull.build
        if not build or build.state != "success":
            return error(HTTPStatus.CONFLICT, "no successful build")
        if build.revision != pull.revision or build.base != self.main:
            return error(HTTPStatus.CONFLICT, "the build is out of date")
        pull.merged_into = self.main
        self.main += 1
        return HTTPStatus.OK, {"main": self.main}

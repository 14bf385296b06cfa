"""Branch protection: only what others have approved, and what was built on this main, is merged."""

# ruff: noqa: RUF012

from quorate.language import Node, Nodes, Spec, invariant, parameter, request, require, within


class Person(Node):
    """Pushes or reviews."""


class Pull(Node):
    """A pull request."""


class Protection(Spec):
    """Commits of main and revisions of a pull request are counted."""

    people: Nodes[Person]
    pulls: Nodes[Pull]
    needed: int = parameter(2)
    max_revisions: int = parameter(2)
    max_hotfixes: int = parameter(1)

    main: int = 0
    head: dict[Pull, int] = {}
    authors: set[tuple[Pull, Person]] = set()
    approvals: dict[tuple[Pull, Person], int] = {}  # the revision that was approved
    objections: set[tuple[Pull, Person]] = set()
    building: dict[Pull, tuple[int, int]] = {}  # revision and main
    green: dict[Pull, tuple[int, int]] = {}
    merged: dict[Pull, int] = {}  # the main that it was merged into

    def is_open(self, pull: Pull) -> bool:
        return pull in self.head and pull not in self.merged

    def approvers(self, pull: Pull) -> int:
        return sum(1 for person in self.people if (pull, person) in self.approvals)

    @request
    def push(self, pull: Pull, person: Person) -> int:
        require(pull not in self.merged)
        revision = self.head.get(pull, 0) + 1
        within(revision <= self.max_revisions, "more revisions")
        self.head[pull] = revision
        self.authors.add((pull, person))
        self.objections.discard((pull, person))
        for other in self.people:
            if (pull, other) in self.approvals:
                del self.approvals[pull, other]
        return revision

    @request
    def approve(self, pull: Pull, person: Person) -> int:
        """The answer is how many approvals are still missing."""
        require(self.is_open(pull) and (pull, person) not in self.authors)
        self.objections.discard((pull, person))
        self.approvals[pull, person] = self.head[pull]
        return max(0, self.needed - self.approvers(pull))

    @request
    def request_changes(self, pull: Pull, person: Person) -> None:
        require(self.is_open(pull) and (pull, person) not in self.authors)
        self.objections.add((pull, person))
        if (pull, person) in self.approvals:
            del self.approvals[pull, person]

    @request
    def start_build(self, pull: Pull) -> None:
        require(self.is_open(pull) and pull not in self.building)
        self.building[pull] = (self.head[pull], self.main)
        if pull in self.green:
            del self.green[pull]

    @request
    def build_passes(self, pull: Pull) -> None:
        require(pull in self.building)
        self.green[pull] = self.building.pop(pull)

    @request
    def build_fails(self, pull: Pull) -> None:
        require(pull in self.building)
        del self.building[pull]

    @request
    def hotfix(self) -> int:
        within(self.main - len(self.merged) < self.max_hotfixes, "more hotfixes")
        self.main += 1
        return self.main

    @request
    def merge(self, pull: Pull) -> int:
        require(self.is_open(pull) and self.approvers(pull) >= self.needed)
        require(all((pull, person) not in self.objections for person in self.people))
        require(pull in self.green and self.green[pull] == (self.head[pull], self.main))
        self.merged[pull] = self.main
        self.main += 1
        return self.main

    @invariant
    def merged_as_built(self) -> bool:
        return all(
            pull in self.green and self.green[pull] == (self.head[pull], self.merged[pull])
            for pull in self.merged
        )

    @invariant
    def merged_as_approved_by_others(self) -> bool:
        return all(
            sum(
                1
                for person in self.people
                if self.approvals.get((pull, person), 0) == self.head[pull]
                and (pull, person) not in self.authors
            )
            >= self.needed
            for pull in self.merged
        )

    @invariant
    def never_merged_over_an_objection(self) -> bool:
        return all(
            (pull, person) not in self.objections for pull in self.merged for person in self.people
        )

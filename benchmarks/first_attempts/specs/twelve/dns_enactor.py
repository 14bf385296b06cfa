"""DynamoDB's DNS planner and enactors, after the outage of October 2025."""
from typing import TypedDict

from quorate.language import Node, Nodes, Spec
from quorate.language import action, crash, invariant, request, witness
from quorate.language import each, flaw, parameter, require, within

ENDPOINT = "regional"


class Job(TypedDict):
    stage: str
    plan: int


def idle() -> Job:
    return {"stage": "idle", "plan": 0}


class Dns(Spec):
    enactors: Nodes
    max_plans: int = parameter(3)
    keep: int = parameter(1)
    stale_check: bool = flaw("a plan's age is checked only when it is picked up")

    plans: dict[int, list[str]] = {0: ["lb-0"]}
    alias: dict[str, int] = {ENDPOINT: 0}
    jobs: dict[Node, Job] = each(idle())

    def lookup(self, name: str = ENDPOINT) -> list[str]:
        try:
            return self.plans[self.alias[name]]
        except KeyError:
            return []

    @request
    def make_plan(self) -> None:
        """The planner publishes a new set of load balancers."""
        generation = max(self.plans) + 1
        within(generation <= self.max_plans, "more plans")
        self.plans[generation] = [f"lb-{generation}"]

    @action
    def pick_up(self, e: Node) -> None:
        require(self.jobs[e]["stage"] == "idle")
        newest = max(self.plans)
        require(newest > self.alias[ENDPOINT])
        self.jobs[e].update(stage="apply", plan=newest)

    @action
    def enact(self, e: Node) -> None:
        """One Route 53 transaction, which may come much later."""
        job = self.jobs[e]
        require(job["stage"] == "apply")
        if not self.stale_check and job["plan"] <= self.alias[ENDPOINT]:
            self.jobs[e] = idle()
            return
        self.alias[ENDPOINT] = job["plan"]
        job["stage"] = "clean"

    @action
    def clean_up(self, e: Node) -> None:
        """Delete the plans that are much older than the one just applied."""
        job = self.jobs[e]
        require(job["stage"] == "clean")
        for generation in list(self.plans):
            if generation < job["plan"] - self.keep:
                del self.plans[generation]
        self.jobs[e] = idle()

    @crash
    def reboot(self, e: Node) -> None:
        require(self.jobs[e] != idle())
        self.jobs[e] = idle()

    @invariant
    def resolves(self) -> bool:
        return len(self.lookup()) > 0

    @witness
    def rolled_out(self) -> bool:
        return self.alias[ENDPOINT] == self.max_plans and 0 not in self.plans

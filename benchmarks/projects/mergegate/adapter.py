"""Calls the bot's handlers. A status of 400 or more is a refusal."""

from gate import Gate

from quorate.harness import Control, StepRefused


class Session:
    """One fresh copy of the system."""

    def __init__(self, needed):
        self.gate = Gate(needed)
        self.nodes = {}

    def apply(self, label, before, after):
        self.nodes.update({node.name: node for _, node in label.parameters})
        names = [node.name for _, node in label.parameters]
        handler, more, answer = {
            "push": (self.gate.post_push, [], "revision"),
            "approve": (self.gate.post_review, [True], "missing"),
            "request_changes": (self.gate.post_review, [False], None),
            "start_build": (self.gate.post_build, [], None),
            "build_passes": (self.gate.put_build_result, [True], None),
            "build_fails": (self.gate.put_build_result, [False], None),
            "hotfix": (self.gate.post_hotfix, [], "main"),
            "merge": (self.gate.put_merge, [], "main"),
        }[label.action]
        status, body = handler(*names, *more)
        if status >= 400:
            raise StepRefused(body["error"])
        return body.get(answer)

    def project(self):
        nodes = self.nodes
        pulls = [(nodes[branch], pull) for branch, pull in self.gate.pulls.items()]

        def builds(state):
            return {
                n: (p.build.revision, p.build.base)
                for n, p in pulls
                if p.build and p.build.state == state
            }

        return {
            "main": self.gate.main,
            "head": {n: p.revision for n, p in pulls},
            "authors": {(n, nodes[user]) for n, p in pulls for user in p.pushers},
            "approvals": {(n, nodes[r.user]): r.revision for n, p in pulls for r in p.approvals()},
            "objections": {(n, nodes[r.user]) for n, p in pulls for r in p.objections()},
            "building": builds("pending"),
            "green": builds("success"),
            "merged": {n: p.merged_into for n, p in pulls if p.merged_into is not None},
        }

    def close(self):
        pass


class Adapter:
    """Starts sessions."""

    control = Control.IN_PROCESS

    def start(self, parameters, flaws):
        return Session(parameters["needed"])

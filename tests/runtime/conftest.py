"""The nodes of these tests are forks."""

from quorate.tests.runtime.node.forking import fork_servers, forked_nodes

__all__ = ["fork_servers", "forked_nodes"]

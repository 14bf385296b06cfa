"""Replays `zab-zookeeper` on replicas that synchronize by DIFF and TRUNC."""

from dataclasses import replace

from quorate.harness import sessions
from quorate.models.zab.zookeeper import ZooKeeper

from ..adapter import ASSUMED, ZabSession
from .cluster import ZabCluster


class DiffSession(ZabSession):
    """Replicas with the layer's parameter `diff`."""

    vocabulary = replace(ZabSession.vocabulary, spec=ZooKeeper)


class DiffCluster(ZabCluster):
    """Servers with the layer's parameter `diff`."""

    vocabulary = replace(ZabCluster.vocabulary, spec=ZooKeeper)


adapter = sessions.InProcess(DiffSession, simulated=DiffCluster, assumed=ASSUMED)

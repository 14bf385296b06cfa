"""Three ZooKeeper servers on free loopback ports, and a run with writes and killed servers."""

from __future__ import annotations

import os
import shutil
import signal
import subprocess
import time
from collections.abc import Callable, Mapping
from contextlib import closing
from pathlib import Path

from quorate.runtime.node.cluster import free_ports
from quorate.support.limits import Deadline
from quorate.support.programs import SupervisedProcess

from .client import HOST, ZooKeeperClient, mode

SERVERS = (1, 2, 3)
_DEBIAN = "/usr/share/java/zookeeper.jar:/usr/share/java/slf4j-simple.jar"
_PATIENCE = 120
_LOGGING = {
    "showDateTime": "true",
    "dateTimeFormat": "yyyy-MM-dd'T'HH:mm:ss.SSSXXX",
    "showShortLogName": "true",
    "log.org.apache.zookeeper.server": "trace",
}


def class_path() -> str:
    """The jars of ZooKeeper and slf4j-simple: `QUORATE_ZOOKEEPER`, or those of Debian."""
    return os.environ.get("QUORATE_ZOOKEEPER", _DEBIAN)


def missing() -> str:
    """The reason why ZooKeeper cannot be started; empty if it can."""
    absent = [one for one in class_path().split(":") if not Path(one.rstrip("*")).exists()]
    if not shutil.which("java"):
        absent.append("java")
    advice = "install Debian's `zookeeper`, or set QUORATE_ZOOKEEPER to a class path"
    return f"{absent[0]} is missing: {advice}" if absent else ""


def configure(
    data: Path, server: int, port: int, members: Mapping[int, tuple[int, int]], *settings: str
) -> None:
    """Make a server's folder, and its settings beside it. A member has two ports."""
    data.mkdir()
    (data / "myid").write_text(f"{server}\n")
    lines = [
        *settings,
        *("admin.enableServer=false", "preAllocSize=64", f"dataDir={data}"),
        *(f"clientPortAddress={HOST}", f"clientPort={port}"),
        *(f"server.{one}={HOST}:{quorum}:{votes}" for one, (quorum, votes) in members.items()),
    ]
    data.with_suffix(".cfg").write_text("\n".join(lines) + "\n")


def command_of(data: Path, logging: Mapping[str, str]) -> list[str]:
    """The command of a server whose folder has been configured."""
    return [
        *("java", "-Xmx128m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"),
        *("-XX:-UsePerfData", "-cp", class_path()),
        *(f"-Dorg.slf4j.simpleLogger.{key}={value}" for key, value in logging.items()),
        "org.apache.zookeeper.server.quorum.QuorumPeerMain",
        str(data.with_suffix(".cfg")),
    ]


class ZooKeeperEnsemble:
    """Servers that keep their data, and their logs `serverN.log`, in a folder."""

    def __init__(self, folder: Path) -> None:
        self._folder = folder
        self._running: dict[int, SupervisedProcess] = {}
        ports = free_ports(3 * len(SERVERS))
        self.ports = {server: ports.pop() for server in SERVERS}
        members = {one: (ports.pop(), ports.pop()) for one in SERVERS}
        times = "tickTime=1000", "initLimit=30", "syncLimit=30", "maxSessionTimeout=600000"
        for server in SERVERS:
            configure(folder / f"server{server}", server, self.ports[server], members, *times)

    def log(self, server: int) -> Path:
        """The file with all that a server has logged."""
        return self._folder / f"server{server}.log"

    def start(self, *servers: int) -> None:
        """Start servers, without waiting for them."""
        for server in servers:
            command = command_of(self.log(server).with_suffix(""), _LOGGING)
            with self.log(server).open("ab") as log:
                self._running[server] = SupervisedProcess(
                    command, stdin=subprocess.DEVNULL, stdout=log, stderr=log
                )

    def freeze(self, *servers: int) -> None:
        """Suspend servers. Their connections stay open."""
        for server in servers:
            self._running[server].send_signal(signal.SIGSTOP)

    def kill(self, *servers: int) -> None:
        """End servers with SIGKILL."""
        for server in servers:
            self._running[server].kill()
        for server in servers:
            self._running.pop(server).wait()

    def close(self) -> None:
        """Kill all servers."""
        self.kill(*self._running)

    def roles(self) -> list[int]:
        """Wait until all running servers serve clients; return them, the leader first."""
        modes: dict[int, str] = {}

        def serving() -> bool:
            modes.update({server: mode(self.ports[server]) for server in self._running})
            return all(modes.values()) and "leader" in modes.values()

        self.wait(serving, "a leader and its followers")
        return sorted(modes, key=lambda server: modes[server] != "leader")

    def wait(self, done: Callable[[], bool], what: str) -> None:
        """Wait for a condition. Raises OSError if a server ends, or if it takes too long."""
        deadline = Deadline(_PATIENCE)
        while not done():
            for server, process in self._running.items():
                if process.poll() is not None:
                    raise OSError(f"server {server} ended: {self.log(server).read_text()[-500:]}")
            if deadline.is_over:
                raise TimeoutError(f"waited {_PATIENCE} s for {what}")
            time.sleep(0.2)


def exercise(ensemble: ZooKeeperEnsemble, writes: int) -> None:
    """Kill a follower, then the leader, then twice all servers, and write in between."""

    def write(stage: str) -> list[int]:
        roles = ensemble.roles()
        with closing(ZooKeeperClient(ensemble.ports[roles[-1]])) as client:
            for number in range(writes):
                client.create(f"/{stage}-{number}")
        return roles

    ensemble.start(*SERVERS)
    follower = write("all")[1]
    ensemble.kill(follower)
    write("without-a-follower")
    ensemble.start(follower)
    leader = ensemble.roles()[0]
    ensemble.kill(leader)
    write("without-the-leader")
    ensemble.start(leader)
    # A server loses a stranded proposal by TRUNC; by SNAP if the new epoch has transactions.
    for way in ("trunc", "snap"):
        leader, *followers = ensemble.roles()
        _strand(ensemble, leader, followers, f"/stranded-{way}")
        ensemble.start(*followers)
        ensemble.roles()
        if way == "snap":
            write("before-snap")
        ensemble.start(leader)
        write(f"after-{way}")


def _strand(ensemble: ZooKeeperEnsemble, leader: int, followers: list[int], path: str) -> None:
    """Kill all servers when the leader alone has logged a proposal."""
    files = ensemble.log(leader).with_suffix("") / "version-2"
    with closing(ZooKeeperClient(ensemble.ports[leader])) as client:
        ensemble.freeze(*followers)
        client.ask(path)
        ensemble.wait(
            lambda: any(path.encode() in one.read_bytes() for one in files.glob("log.*")),
            "the leader to log a proposal",
        )
        ensemble.kill(leader, *followers)

"""A node's metrics, for Prometheus."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping

import prometheus_client as prometheus
from prometheus_client.core import CounterMetricFamily, GaugeMetricFamily

_COUNTERS = {
    "messages_sent": "Messages sent to peers.",
    "frames_sent": "Frames in which they were sent.",
    "messages_dropped": "Messages for absent or slow peers.",
    "messages_refused": "Malformed or impossible messages.",
}
_SECONDS = (0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5)


class NodeMetrics:
    """Counters that the runtime keeps, and a gauge for each number in the node's status."""

    def __init__(self) -> None:
        self.status: Callable[[], Mapping[str, object]] = dict
        self.registry = prometheus.CollectorRegistry()
        """The place for a service's own metrics."""
        # Plain numbers, since Prometheus's counters take a lock.
        self.messages_sent = self.frames_sent = self.messages_dropped = self.messages_refused = 0
        prometheus.ProcessCollector(registry=self.registry)
        self.registry.register(self)
        self._requests = self._histogram("request_seconds", "Time to answer a client.", "status")
        self._by_status: dict[int, prometheus.Histogram] = {}
        self.syncs = self._histogram("sync_seconds", "Time to make a group of records durable.")

    def answered(self, status: int, seconds: float) -> None:
        """Count an answer to a client."""
        if status not in self._by_status:
            self._by_status[status] = self._requests.labels(status)
        self._by_status[status].observe(seconds)

    def text(self) -> bytes:
        """All metrics in Prometheus's text format."""
        return prometheus.generate_latest(self.registry)

    def collect(self) -> Iterator[prometheus.Metric]:
        """The counters and gauges, when Prometheus asks."""
        for name, text in _COUNTERS.items():
            yield CounterMetricFamily(f"quorate_{name}", text, getattr(self, name))
        for name, value in self.status().items():
            if isinstance(value, int | float) and name.isidentifier():
                yield GaugeMetricFamily(f"quorate_{name}", f"`{name}` of /health.", value)

    def _histogram(self, name: str, text: str, *labels: str) -> prometheus.Histogram:
        return prometheus.Histogram(
            f"quorate_{name}", text, labels, registry=self.registry, buckets=_SECONDS
        )

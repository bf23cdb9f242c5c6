"""Reads a worker's Prometheus samples."""

from __future__ import annotations

from prometheus_client.parser import text_string_to_metric_families

from tests.support.server.worker import Worker


def samples(worker: Worker) -> dict[str, float]:
    response = worker.client.get("/metrics")
    assert response.headers["content-type"] == "text/plain; version=0.0.4; charset=utf-8"
    return {
        sample.name + "".join(f",{value}" for value in sample.labels.values()): sample.value
        for family in text_string_to_metric_families(response.text)
        for sample in family.samples
    }

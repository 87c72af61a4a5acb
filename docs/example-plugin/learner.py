# SPDX-License-Identifier: Apache-2.0
"""A router that predicts each node's latency with the weights that train.py has fitted."""

import json
from pathlib import Path

from rhizome_sim import Node, Request

WEIGHTS = Path(__file__).with_name("weights.json")


def features(node: Node) -> list[float]:
    """Scales each feature to about 1, so that one learning rate suits all."""
    return [1, node.rtt_ms / 100, node.queue_ms / 100, node.in_flight / node.limit]


class Router:
    def __init__(self) -> None:
        self.weights: list[float] = json.loads(WEIGHTS.read_text())

    def predict_ms(self, node: Node) -> float:
        return sum(weight * value for weight, value in zip(self.weights, features(node), strict=True))

    def route(self, request: Request, nodes: list[Node]) -> Node:
        return min(nodes, key=self.predict_ms)

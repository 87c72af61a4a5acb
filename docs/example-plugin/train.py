# SPDX-License-Identifier: Apache-2.0
"""Fits the weights of learner.py: an epsilon-greedy contextual bandit, with normalised least mean squares."""

import json
import random

from learner import WEIGHTS, Router, features
from rhizome_sim import Node, Outcome, Request, Simulator

EXPLORATION = 0.05
LEARNING_RATE = 0.005
SETTINGS = {"Placement/digits.replicas.min": 4, "workload.rate": 120, "workload.warmUp": "0s", "duration": "20s"}


class Trainee(Router):
    def __init__(self) -> None:
        self.weights = [0.0] * 4

    def route(self, request: Request, nodes: list[Node]) -> Node:
        return random.choice(nodes) if random.random() < EXPLORATION else super().route(request, nodes)

    def on_outcome(self, outcome: Outcome) -> None:
        if outcome.failure is None:
            values = features(outcome.node)
            error_ms = outcome.latency_ms - self.predict_ms(outcome.node)
            step = LEARNING_RATE * error_ms / sum(value * value for value in values)
            self.weights = [weight + step * value for weight, value in zip(self.weights, values, strict=True)]


if __name__ == "__main__":
    trainee = Trainee()  # All nodes share it during the training.
    with Simulator("scenario.yaml", SETTINGS) as simulator:
        for seed in range(101, 106):
            results = simulator.run(lambda: trainee, seed)
            print(f"seed {seed}: mean {results['mean_ms']:.0f} ms, p99 {results['p99_ms']:.0f} ms")
    WEIGHTS.write_text(json.dumps(trainee.weights))

# SPDX-License-Identifier: Apache-2.0
"""Tests the simulator's module with real Gymnasium. PythonRouterTest prepares the folder, and runs this file."""

import os
import random
import unittest
import warnings

import gymnasium
from gymnasium.utils.env_checker import check_env
from rhizome_sim import Node, Outcome, Request, RoutingEnv, Simulator, SimulatorError, default_reward


class RandomRouter:
    def __init__(self) -> None:
        self.chosen: dict[Request, Node] = {}

    def route(self, request: Request, nodes: list[Node]) -> Node:
        return self.chosen.setdefault(request, random.choice(nodes))

    def on_outcome(self, outcome: Outcome) -> None:
        assert self.chosen.pop(outcome.request) == outcome.node


class ForbiddenRouter:
    def route(self, request: Request, nodes: list[Node]) -> str:
        return "far-1"


class EnvironmentTest(unittest.TestCase):
    env: RoutingEnv

    @classmethod
    def setUpClass(cls) -> None:
        cls.env = RoutingEnv("scenario.yaml")
        cls.addClassCleanup(cls.env.close)

    def play(self, seed: int, action: int) -> str:
        """Checks a whole episode, and returns its hash."""
        _, info = self.env.reset(seed=seed)
        chosen, outcomes, total, ended = [], [], 0.0, False
        while not ended:
            self.assertLessEqual({node.name for node in info["nodes"]}, {"a-1", "b-1"})
            chosen.append(info["nodes"][action])
            observation, reward, ended, _, info = self.env.step(action)
            self.assertIn(observation, self.env.observation_space)
            outcomes += info["outcomes"]
            total += reward
        self.assertEqual([each.node for each in outcomes], [chosen[each.request.decision] for each in outcomes])
        results = info["results"]
        self.assertEqual(sum(each.failure is None for each in outcomes), results["requests"])
        self.assertAlmostEqual(-1000 * total / results["requests"] / results["mean_ms"], 1, delta=0.1)
        return results["hash"]

    def test_passes_the_checker_without_a_warning(self) -> None:
        with warnings.catch_warnings():
            warnings.simplefilter("error", UserWarning)
            check_env(self.env, skip_render_check=True)

    def test_the_seed_and_the_actions_determine_an_episode(self) -> None:
        first = self.play(1, 0)
        self.assertNotIn(first, [self.play(1, 3), self.play(2, 0)])
        self.env.reset()
        self.assertEqual(self.play(1, 0), first)
        self.assertRaises(gymnasium.error.ResetNeeded, self.env.step, 0)

    def test_a_rejection_earns_less_than_the_slowest_answer(self) -> None:
        _, info = self.env.reset(seed=1)
        request, node = info["request"], info["nodes"][0]
        slowest = default_reward(Outcome(request, node, 10_000, None))
        self.assertLess(default_reward(Outcome(request, node, 0, "overloaded")), slowest)
        overloaded = {"tiers.edge.queue": 4, "tiers.edge.speed": 0.1, "workload.rate": 100, "workload.via": "far"}
        with RoutingEnv("scenario.yaml", overloaded) as env:
            env.reset(seed=1)
            refusals, ended = 0, False
            while not ended:
                _, reward, ended, _, info = env.step(0)
                refusals += len(info["refusals"])
                self.assertLessEqual(reward, slowest * len(info["refusals"]))
            self.assertGreater(refusals, 0)

    def test_refuses_an_action_outside_its_space(self) -> None:
        self.env.reset(seed=1)
        self.assertRaisesRegex(ValueError, "from 0 to 3", self.env.step, -1)


class SimulatorTest(unittest.TestCase):
    def tearDown(self) -> None:
        self.assertRaises(ChildProcessError, os.waitpid, -1, os.WNOHANG)

    def test_repeats_the_command_line_and_refuses_a_forbidden_node(self) -> None:
        with Simulator("scenario.yaml") as simulator:
            self.assertEqual(simulator.run(RandomRouter, 1)["hash"], os.environ["RANDOM_ROUTER_HASH"])
            self.assertRaisesRegex(SimulatorError, "'far-1', which may not run", simulator.run, ForbiddenRouter, 1)

    def test_names_a_missing_program(self) -> None:
        self.assertRaisesRegex(SimulatorError, "no program", Simulator, "scenario.yaml", program="./absent")


if __name__ == "__main__":
    unittest.main()

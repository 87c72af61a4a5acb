# SPDX-License-Identifier: Apache-2.0
"""Routers in Python for Rhizome's simulator. `rhizome sim python` prints this file.

`rhizome sim run --router FILE.py` runs a class like `Router`. To train one, use `Simulator` or `RoutingEnv`.
Only the latter needs more than Python 3.14. See docs/reference/python-routers.md.
"""

import contextlib
import difflib
import functools
import json
import math
import os
import random
import re
import shutil
import subprocess
import sys
import threading
import time
import traceback
import types
import weakref
from collections import defaultdict
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Protocol

if sys.version_info < (3, 14):  # noqa: UP036
    raise ImportError(f"rhizome_sim needs Python 3.14 or newer, but {sys.executable} is {sys.version.split()[0]}")

_Env: Any = object
with contextlib.suppress(ImportError):
    import numpy
with contextlib.suppress(ImportError):
    import gymnasium

    _Env = gymnasium.Env

_PROTOCOL = 1  # The simulator's class Messages describes it.
_MAX_TRACEBACK_CHARS = 5_000
_MAX_FEATURE = 1e6
_FEATURES = 9
_MIN_ABBREVIATION = 3  # letters, as in ack for acknowledge
_HOOKS = {
    "Router": ("route", "inquire", "on_outcome", "on_load", "on_refusal"),
    "NextHopRouter": ("route", "next_packet", "acknowledge", "on_acknowledged", "advertise", "on_advert"),
}


@dataclass(frozen=True)
class Request:
    """A request that needs a node."""

    decision: int  # counts the decisions of a run, from 0
    router: int  # identifies the instance of the router that decides
    time_ms: float  # the virtual clock of the deciding node; use only differences
    entry: str  # the name of the deciding node
    model: str
    bytes: int
    key: str  # the affinity key; empty if there is none
    retry: bool  # true for a retry or a hedge that must avoid a node
    deadline_ms: float = 0  # the whole time for which its client waits


@dataclass(frozen=True)
class Node:
    """A node that may run the request, as the deciding node sees it."""

    name: str
    site: str
    tier: str
    local: bool  # true for the deciding node
    rtt_ms: float  # 1 until it is measured
    in_flight: int  # the running and queued requests at its last report, plus those sent since
    limit: int  # the requests that it runs at once
    outstanding: int  # the deciding node's unfinished requests there
    queue_ms: float
    service_ms: float  # 0 until it is reported
    estimate_ms: float  # the sum of round trip, transfer, queue and service
    load_age_ms: float | None  # the age of its last report, if there is one
    cached_share: float  # the share of the prompt that it has cached
    price_per_gb: float
    token_ms: float | None = None  # its engine's time for a token, once an answer has run there alone
    answer_tokens: int | None = None  # the usual length of such answers
    answered: bool = field(default=False, compare=False)  # in `route`: it has answered the inquiry in time


_NO_NODE = Node("", "", "", False, 0, 0, 1, 0, 0, 0, 0, None, 0, 0)


@dataclass(frozen=True)
class Outcome:
    """The end of an attempt, with the request and the chosen node as they were at the decision."""

    request: Request
    node: Node
    latency_ms: float
    failure: str | None  # overloaded, refused, broken, silent, final, expired, or cancelled if another attempt won
    first_token_ms: float | None = None  # from the sending to the start of a streamed answer


@dataclass(frozen=True)
class Report:
    """A load that the deciding node has heard of, from a probe or with an answer."""

    router: int
    time_ms: float  # the time of its arrival
    model: str
    node: str
    in_flight: int
    limit: int
    queue_ms: float
    service_ms: float


@dataclass(frozen=True)
class Choice:
    """A decision that asks for more than a node."""

    node: Node | str
    backup: Node | str | None = None  # may run the request too; the first answer wins
    probe: Sequence[Node | str] = ()  # up to 16 nodes to ask for their load, for later decisions


@dataclass(frozen=True)
class Inquiry:
    """Up to 16 nodes whose load a request waits for, before it is routed."""

    nodes: Sequence[Node | str]
    wait_ms: float = 100


class Router(Protocol):
    """The shape of a router.

    It may also have `on_outcome(outcome)`, `on_load(report)`, `on_refusal(request)`,
    and `inquire(request, nodes) -> Inquiry | None`.
    """

    def route(self, request: Request, nodes: list[Node]) -> Node | str | Choice:
        """Returns one of the nodes, its name, or a `Choice`."""


class SimulatorError(RuntimeError):
    """The simulator refused a scenario or a choice, or has ended."""


class _Step:
    """A message of the simulator. It has no request and no nodes at the end of a run."""

    def __init__(self, message: dict[str, Any]) -> None:
        self.request = Request(**message["request"]) if "request" in message else None
        self.inquires = message["type"] == "inquire"
        answered = message.get("answered") or ()
        self.nodes = [Node(**node, answered=node["name"] in answered) for node in message.get("nodes", ())]
        self.reports = [Report(**each) for each in message.get("reports", ())]
        self.refusals = [Request(**each) for each in message.get("refusals", ())]
        self.outcomes = [
            Outcome(**{**each, "request": Request(**each["request"]), "node": Node(**each["node"])})
            for each in message["outcomes"]
        ]
        self.results: dict[str, Any] = message.get("results", {})


def _seed(seed: int) -> None:
    random.seed(seed)
    if "numpy" in globals():
        numpy.random.seed(seed % 2**32)


def _used_names(code: types.CodeType) -> set[str]:
    inner = [_used_names(each) for each in code.co_consts if isinstance(each, types.CodeType)]
    return set(code.co_names).union(*inner)


def _check_hooks(router: object, class_name: str) -> None:
    """Refuses a method that looks like a hook, but that neither the simulator nor the class would call."""
    router_class = router if isinstance(router, type) else type(router)
    functions = {
        name: function
        for owner in reversed(router_class.__mro__)
        for name, member in vars(owner).items()
        if isinstance(function := getattr(member, "__func__", member), types.FunctionType)
    }
    hooks = _HOOKS[class_name]
    missing = [hook for hook in hooks if not hasattr(router, hook)]
    used = set(hooks).union(*(_used_names(function.__code__) for function in functions.values()))
    for name, function in functions.items():
        if name in used or name.startswith("_"):
            continue
        meant = difflib.get_close_matches(name.lower(), missing, n=1, cutoff=0.8)
        meant = meant or [hook for hook in missing if len(name) >= _MIN_ABBREVIATION and hook.startswith(name)]
        if meant or re.match("on[_A-Z]", name) or any(name in others for others in _HOOKS.values()):
            code = function.__code__
            remedy = f"name it {meant[0]}" if meant else f"the hooks are {', '.join(hooks)}"
            raise TypeError(
                f"{code.co_filename}:{code.co_firstlineno}: {name} is no hook of a {class_name}, so nothing calls it;"
                f" {remedy}; if it is a helper, begin its name with _"
            )


def _create(make_router: Callable[[], Any], class_name: str = "Router") -> tuple[dict[int, Any], list[str]]:
    """Returns the routers, each made at its first use, and their hooks. The simulator calls no others."""
    unused = [make_router()]
    _check_hooks(unused[0], class_name)
    methods = [name for name in _HOOKS[class_name] if hasattr(unused[0], name)]
    return defaultdict(lambda: unused.pop() if unused else make_router()), methods


def _name(node: object, method: str = "route") -> str:
    if not isinstance(node, Node | str):
        raise TypeError(f"{method} returned {node!r}; return one of the nodes that it was given, or its name")
    return node if isinstance(node, str) else node.name


def _answer(routers: Mapping[int, Any], step: _Step) -> dict[str, Any]:
    """Gives each report and outcome to its router, and then asks for the step's inquiry or decision."""
    for report in step.reports:
        routers[report.router].on_load(report)
    for request in step.refusals:
        routers[request.router].on_refusal(request)
    for outcome in step.outcomes:
        if on_outcome := getattr(routers[outcome.request.router], "on_outcome", None):
            on_outcome(outcome)
    if step.request is None:
        return {"type": "done"}
    router = routers[step.request.router]
    if step.inquires:
        asked = router.inquire(step.request, step.nodes) or Inquiry(())
        if not isinstance(asked, Inquiry) or not 0 <= asked.wait_ms < float("inf"):
            raise TypeError(f"inquire returned {asked!r:.200}; return None, or an Inquiry with a finite wait_ms >= 0")
        return {"type": "ask", "nodes": [_name(n, "inquire") for n in asked.nodes], "wait_ms": float(asked.wait_ms)}
    chosen = router.route(step.request, step.nodes)
    choice = chosen if isinstance(chosen, Choice) else Choice(chosen)
    backup = "" if choice.backup is None else _name(choice.backup)
    return {"type": "choice", "node": _name(choice.node), "backup": backup, "probe": list(map(_name, choice.probe))}


def _stop(process: subprocess.Popen[str]) -> None:
    # Leaving the block closes the pipes, and waits for the process.
    with contextlib.suppress(OSError), process:
        process.kill()


class Simulator:
    """A simulator process that runs one scenario many times. Use it in a `with` block.

    `settings` and `plugins` are the options `--set` and `--plugin` of `rhizome sim run`.
    """

    def __init__(
        self,
        scenario: str | Path,
        settings: Mapping[str, object] | None = None,
        *,
        plugins: Sequence[str | Path] = (),
        program: str = "rhizome",
    ) -> None:
        found = shutil.which(program)
        if found is None:
            raise SimulatorError(f"there is no program {program!r}; put it on the PATH, or pass its path as program")
        command = [found, "sim", "episodes", str(scenario), *(f"--plugin={jar}" for jar in plugins)]
        command += [f"--set={name}={value}" for name, value in (settings or {}).items()]
        self._process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, encoding="utf-8")
        self._finalizer = weakref.finalize(self, _stop, self._process)
        if self._exchange(None).get("protocol") != _PROTOCOL:
            self.close()
            raise SimulatorError("this module is of another release; run: rhizome sim python > rhizome_sim.py")

    def run(self, make_router: Callable[[], Router], seed: int) -> dict[str, Any]:
        """Runs one seed with a new router at each node, and returns figures such as `mean_ms`."""
        _seed(seed)
        routers, methods = _create(make_router)
        message = {"type": "reset", "seed": int(seed), "methods": methods}
        while True:
            step = _Step(self._exchange(message))
            message = _answer(routers, step)
            if step.request is None:
                return step.results

    def _exchange(self, message: Mapping[str, Any] | None) -> dict[str, Any]:
        if not self._finalizer.alive:
            raise SimulatorError("the simulator is closed; create another")
        assert self._process.stdin and self._process.stdout
        try:
            if message is not None:
                with contextlib.suppress(BrokenPipeError):  # The read below reports it.
                    print(json.dumps(message), file=self._process.stdin, flush=True)
            line = self._process.stdout.readline()
            if not line:
                raise SimulatorError(f"the simulator exited with status {self._process.wait()}; see standard error")
            if not line.startswith('{"type"'):
                raise SimulatorError(f"the simulator printed {line[:200]!r}; check the plug-ins and Java's options")
            answer = json.loads(line)
            if answer["type"] == "error":
                raise SimulatorError(answer["message"])
            return answer
        except BaseException:
            self.close()  # After an interrupt, the next answer would belong to this message.
            raise

    def close(self) -> None:
        """Ends the process."""
        self._finalizer()

    def __enter__(self) -> Simulator:
        return self

    def __exit__(self, *error: object) -> None:
        self.close()


def shortlist(nodes: Sequence[Node], choices: int = 4) -> list[Node]:
    """Returns the node of each action, by rising estimate. If there are too few nodes, they repeat."""
    ranked = sorted(nodes, key=lambda node: node.estimate_ms)
    return [ranked[action % len(ranked)] for action in range(choices)] if ranked else []


def observe(nodes: Sequence[Node]) -> numpy.ndarray:
    """Returns the observation of a shortlist, with a row for each node."""
    rows = [
        [millis / 1000 for millis in (node.estimate_ms, node.rtt_ms, node.queue_ms, node.service_ms)]
        + [node.in_flight / node.limit, node.outstanding, node.local, node.cached_share]
        + [0 if node.load_age_ms is None else 1000 / (1000 + node.load_age_ms)]
        for node in nodes
    ]
    return numpy.array(rows, dtype=numpy.float32).clip(0, _MAX_FEATURE)


def default_reward(outcome: Outcome) -> float:
    """Charges an attempt its seconds. A failure also costs the whole deadline, so that every answer earns more."""
    failed = outcome.failure not in (None, "cancelled")
    return -(outcome.latency_ms + failed * (outcome.request.deadline_ms + 1000)) / 1000


class RoutingEnv(_Env):
    """A Gymnasium environment. An episode is a run, and a step is one decision of any node.

    An action selects a node of the `shortlist`. A step's reward is the sum of `reward` over the attempts that ended
    before the next decision. The other arguments are those of `Simulator`.
    """

    def __init__(
        self,
        scenario: str | Path,
        settings: Mapping[str, object] | None = None,
        *,
        choices: int = 4,
        reward: Callable[[Outcome], float] = default_reward,
        plugins: Sequence[str | Path] = (),
        program: str = "rhizome",
    ) -> None:
        if _Env is object:
            raise ImportError("RoutingEnv needs Gymnasium; run: pip install gymnasium")
        if choices < 1:
            raise ValueError(f"choices must be at least 1, not {choices}")
        self.action_space = gymnasium.spaces.Discrete(choices)
        self.observation_space = gymnasium.spaces.Box(0, _MAX_FEATURE, (choices, _FEATURES), numpy.float32)
        self._choices = choices
        self._reward = reward
        self._nodes: list[Node] = []
        self._simulator = Simulator(scenario, settings, plugins=plugins, program=program)

    def reset(
        self, *, seed: int | None = None, options: dict[str, Any] | None = None
    ) -> tuple[numpy.ndarray, dict[str, Any]]:
        """Starts the run that `--seeds` gives for the seed. Without one, draws it from `np_random`."""
        super().reset(seed=seed)
        run_seed = int(self.np_random.integers(2**31)) if seed is None else seed
        first = self._advance({"type": "reset", "seed": run_seed, "methods": ["on_refusal"]})
        if not self._nodes:
            raise SimulatorError(f"the run with seed {run_seed} had no decision; check its workload and its Routes")
        return first

    def step(self, action: int) -> tuple[numpy.ndarray, float, bool, bool, dict[str, Any]]:
        """Sends the request to a node, and runs the simulation until the next decision."""
        if not self._nodes:
            raise gymnasium.error.ResetNeeded("no episode is running; call reset")
        if not self.action_space.contains(action):
            raise ValueError(f"the action is {action!r}; use an integer from 0 to {self._choices - 1}")
        observation, info = self._advance({"type": "choice", "node": self._nodes[action].name})
        outcomes = info["outcomes"] + [Outcome(request, _NO_NODE, 0, "refused") for request in info["refusals"]]
        return observation, float(sum(map(self._reward, outcomes))), not self._nodes, False, info

    def _advance(self, message: dict[str, Any]) -> tuple[numpy.ndarray, dict[str, Any]]:
        step = _Step(self._simulator._exchange(message))
        self._nodes = shortlist(step.nodes, self._choices)
        info = {"outcomes": step.outcomes, "refusals": step.refusals}
        if step.request is None:
            nothing = numpy.zeros((self._choices, _FEATURES), numpy.float32)
            return nothing, {**info, "results": step.results}
        return observe(self._nodes), {**info, "request": step.request, "nodes": list(self._nodes)}

    def close(self) -> None:
        """Ends the simulator's process."""
        self._simulator.close()


@dataclass(frozen=True)
class Packet:
    """A message that needs its next hop. See docs/reference/graphs.md."""

    id: int
    source: str
    destination: str
    previous: str  # the site that passed it on; empty at its source
    bytes: int
    hops: int
    age_ms: float


@dataclass(frozen=True)
class Neighbour:
    """A site to which there is a link now."""

    name: str
    rtt_ms: float  # without queues
    loss: float
    backlog_ms: float  # the time until the link has sent its queue
    queued: dict[str, int] = field(default_factory=dict, hash=False)  # the packets in that queue, by destination


@dataclass(frozen=True)
class Site:
    """The local knowledge of a class `NextHopRouter`, which `rhizome sim run --next-hop FILE.py` runs."""

    name: str
    time_ms: float  # as the timeline counts it, so negative in the warm-up
    neighbours: list[Neighbour]
    queued: dict[str, int]  # the packets that wait here for each destination, also in the queues of links


def _finite(method: str, value: Any) -> float:
    if not hasattr(value, "__float__") or not math.isfinite(value):
        raise TypeError(f"{method} returned {value!r}; return finite numbers")
    return float(value)


def _next_packet(router: Any, site: object, neighbour: dict[str, Any], offered: list[dict[str, Any]]) -> int | None:
    """Returns the position of the packet that the router chooses for a free link."""
    packets = [Packet(**each) for each in offered]
    chosen = router.next_packet(Neighbour(**neighbour), list(packets), site)
    if chosen is not None and chosen not in packets:
        raise TypeError(f"next_packet returned {chosen!r:.200}; return one of the packets that it was given, or None")
    return None if chosen is None else packets.index(chosen)


def _answer_hop(router: object, message: dict[str, Any]) -> dict[str, Any]:
    """Calls a method of a next-hop router."""
    method = message["method"]
    arguments: list[object] = [Packet(**message["packet"])] if message["packet"] else []
    if site := message["site"]:
        arguments.append(Site(**site | {"neighbours": [Neighbour(**each) for each in site["neighbours"]]}))
    if method == "next_packet":
        return {"type": "result", "value": _next_packet(router, arguments[0], *message["rest"])}
    value = getattr(router, method)(*arguments, *message["rest"])
    if method == "acknowledge":
        value = _finite(method, value)
    elif method == "advertise":
        value = {name: _finite(method, number) for name, number in (value or {}).items()}
    elif method != "route":
        value = None
    elif isinstance(value, Neighbour):
        value = value.name
    elif not isinstance(value, str | None):
        raise TypeError(f"route returned {value!r}; return a neighbour, its name, or None to wait")
    return {"type": "result", "value": value}


def _parse_parameter(text: str) -> object:
    try:
        return json.loads(text)
    except ValueError:
        return text


def _load(file: str, class_name: str, parameters: dict[str, str]) -> Callable[[], Router]:
    path = Path(file).resolve()
    sys.path.insert(0, str(path.parent))
    module = sys.modules["__router__"] = types.ModuleType("__router__")
    module.__file__ = str(path)
    exec(compile(path.read_bytes(), path, "exec"), vars(module))
    router: Any = getattr(module, class_name, None)
    schedules = class_name == "NextHopRouter" and hasattr(router, "next_packet")
    if router is Router or not (hasattr(router, "route") or schedules):
        if class_name == "Router" and hasattr(module, "NextHopRouter"):
            raise TypeError(f"{file} has a NextHopRouter, but no class Router; pass it with --next-hop")
        if isinstance(router, type):
            _check_hooks(router, class_name)
        wanted = "route(self, request, nodes)"
        if class_name == "NextHopRouter":
            wanted = "route(self, packet, site) or next_packet(self, neighbour, packets, site)"
        raise TypeError(f"{file} has no class {class_name} with a method {wanted}; add one")
    for hook in _HOOKS[class_name]:
        stray = getattr(getattr(module, hook, None), "__code__", None)
        if stray and stray.co_varnames[:1] == ("self",) and not hasattr(router, hook):
            raise TypeError(f"{file}:{stray.co_firstlineno}: {hook} is outside the class {class_name}; indent it")
    return functools.partial(router, **{name: _parse_parameter(text) for name, text in parameters.items()})


def _exit_with_parent(parent: int) -> None:
    """Ends a router that hangs if the simulator was killed, and so could not end it."""
    while os.getppid() == parent:
        time.sleep(1)
    os._exit(1)


def _serve() -> None:
    """Answers the simulator that started this process, for one run."""
    threading.Thread(target=_exit_with_parent, args=(os.getppid(),), daemon=True).start()
    out = sys.stdout  # The router may redirect its own output.

    def send(message: dict[str, Any]) -> None:
        out.write(json.dumps(message) + "\n")

    try:
        start = json.loads(sys.stdin.readline())
        _seed(start["seed"])
        routers, methods = _create(_load(start["file"], start["class"], start["parameters"]), start["class"])
        send({"type": "done", "methods": methods})
        for line in sys.stdin:
            message = json.loads(line)
            if message["type"] == "hop":
                send(_answer_hop(routers[message["router"]], message))
            else:
                send(_answer(routers, _Step(message)))
    except BaseException as error:
        frames = error.__traceback__
        while frames and frames.tb_frame.f_globals is globals():
            frames = frames.tb_next
        text = "".join(traceback.format_exception(type(error), error, frames)).rstrip()
        with contextlib.suppress(BrokenPipeError):
            send({"type": "error", "message": text[-_MAX_TRACEBACK_CHARS:]})
        sys.stdin.read()  # The simulator finds the router's child processes only while this one lives.

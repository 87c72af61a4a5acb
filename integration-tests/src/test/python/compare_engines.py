# SPDX-License-Identifier: Apache-2.0
"""Sends the same calls of the stock clients to an engine and to a node, and compares what they get.

Usage: compare_engines.py ollama|llama.cpp|long ENGINE_URL NODE_URL MODEL [OLLAMA_PROGRAM]

With `long`, the chats have 300 tokens. They must fit the context of the Ollama at ENGINE_URL.
"""

import difflib
import json
import os
import re
import subprocess
import sys
import time
from functools import cached_property

import anthropic
import httpx
import ollama
import openai

HELLO = [{"role": "user", "content": "Say hello."}]
FEW = {"max_tokens": 3, "temperature": 0}
OPTIONS = {"num_predict": 3, "temperature": 0}
# Far beyond the context, also by the node's estimate.
LONG = "The quick brown fox jumps over the lazy dog. " * 100
LONG_CHAT = [{"role": "user", "content": LONG}]
TOOLS = [{"type": "function", "function": {"name": "now", "parameters": {"type": "object", "properties": {}}}}]
IMAGE = [{"role": "user", "content": [{"type": "image_url", "image_url": {"url": "data:image/png;base64,aGk="}}]}]

# Ids, times, and counts that depend on what an earlier call left in the cache. Their presence is still compared.
VARYING = re.compile(
    r"id|item_id|created|(created|completed|expires)_at|.*_duration|timings|cached_tokens|cache_read_input_tokens"
)


class Clients:
    """The stock clients for one address."""

    def __init__(self, url, program):
        self.url = url
        self.program = program

    @cached_property
    def openai(self):
        return openai.OpenAI(base_url=self.url + "/v1", api_key="none", max_retries=0)

    @cached_property
    def anthropic(self):
        return anthropic.Anthropic(base_url=self.url, api_key="none", max_retries=0)

    @cached_property
    def ollama(self):
        return ollama.Client(host=self.url)

    def post(self, path, body):
        """Sends JSON as `curl -d` does."""
        form = {"content-type": "application/x-www-form-urlencoded"}
        answer = httpx.post(self.url + path, content=json.dumps(body), headers=form, timeout=120)
        return {"status": answer.status_code, "body": answer.json()}

    def command(self, *words):
        environment = {**os.environ, "OLLAMA_HOST": self.url}
        done = subprocess.run(
            [self.program, *words],
            env=environment,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            check=True,
        )
        return [re.sub(r"\s+", " ", line) for line in done.stdout.splitlines()]

    def row(self, model, *words):
        """The line of a table about a model, without its time."""
        (line,) = [line for line in self.command(*words) if line.startswith(model + " ")]
        return re.sub(r"(\d+|About an?|Less than a) (second|minute|hour|day|week|month)s?", "some time", line)


def common_calls(model):
    """The calls for every engine, by name. A name that ends with `!` is that of a call which the engine refuses."""
    message = {"model": model, "messages": HELLO, "max_tokens": 3, "extra_body": {"temperature": 0}}
    response = {"model": model, "input": "Say hello.", "max_output_tokens": 3, "temperature": 0}

    def chat(clients, **more):
        return clients.openai.chat.completions.create(**{"model": model, "messages": HELLO, **FEW, **more})

    return {
        "chat": chat,
        "chat stream": lambda c: list(chat(c, stream=True)),
        "chat stream with usage": lambda c: list(chat(c, stream=True, stream_options={"include_usage": True})),
        "completion stream": lambda c: list(c.openai.completions.create(model=model, prompt="One", stream=True, **FEW)),
        "response": lambda c: c.openai.responses.create(**response),
        "response stream": lambda c: list(c.openai.responses.create(stream=True, **response)),
        "message": lambda c: c.anthropic.messages.create(**message),
        "message stream": lambda c: list(c.anthropic.messages.create(stream=True, **message)),
        "form type": lambda c: c.post("/v1/completions", {"model": model, "prompt": "One", **FEW}),
        "no messages!": lambda c: chat(c, messages="none"),
    }, chat


def ollama_calls(model):
    calls, chat = common_calls(model)
    history = [*LONG_CHAT, {"role": "assistant", "content": "Yes."}, *HELLO]

    def own(models):
        (found,) = [each for each in models if each.model == model]
        return found

    return calls | {
        "tools for a model without!": lambda c: chat(c, tools=TOOLS),
        "count of tokens, a path that it lacks!": lambda c: c.anthropic.messages.count_tokens(
            model=model, messages=HELLO
        ),
        "ollama chat": lambda c: list(c.ollama.chat(model, HELLO, stream=True, options=OPTIONS)),
        "ollama generate": lambda c: c.ollama.generate(model, "One", options=OPTIONS),
        "ollama chat beyond the context": lambda c: c.ollama.chat(model, history, options={**OPTIONS, "num_ctx": 256}),
        "ollama name in capitals": lambda c: c.ollama.show(model.upper()).details,
        "ollama bad format!": lambda c: c.ollama.chat(model, HELLO, format={"type": "nonsense"}),
        "ollama show": lambda c: c.ollama.show(model),
        "ollama list": lambda c: own(c.ollama.list().models),
        "ollama ps": lambda c: own(c.ollama.ps().models),
        "command run": lambda c: c.command("run", model, "Say hello."),
        "command show": lambda c: c.command("show", model),
        "command list": lambda c: c.row(model, "list"),
        "command ps": lambda c: c.row(model, "ps"),
        "command version": lambda c: c.command("--version"),
        "ollama embed beyond the context": lambda c: c.ollama.embed(model, LONG, dimensions=4),
    }


def long_calls(model):
    """Chats whose answers and counts of tokens change if their first message is dropped."""
    notes = "My locker code is 4711. " + LONG[:1125]
    history = [{"role": "user", "content": notes}, {"role": "assistant", "content": "Yes."}, *HELLO]
    chat = {"model": model, "messages": history, **FEW}
    message = {"model": model, "messages": history, "max_tokens": 3, "extra_body": {"temperature": 0}}
    response = {"model": model, "input": history, "max_output_tokens": 3, "temperature": 0}
    usage = {"stream": True, "stream_options": {"include_usage": True}}
    return {
        "chat": lambda c: c.openai.chat.completions.create(**chat),
        "chat stream": lambda c: list(c.openai.chat.completions.create(**chat, **usage)),
        "response": lambda c: c.openai.responses.create(**response),
        "response stream": lambda c: list(c.openai.responses.create(stream=True, **response)),
        "message": lambda c: c.anthropic.messages.create(**message),
        # The first event has only Ollama's guess of the prompt's tokens.
        "message stream": lambda c: list(c.anthropic.messages.create(stream=True, **message))[1:],
        "ollama chat": lambda c: list(c.ollama.chat(model, history, stream=True, options=OPTIONS)),
        "completion": lambda c: c.openai.completions.create(model=model, prompt=notes + "My code is", **FEW),
        "ollama generate": lambda c: c.ollama.generate(model, notes + "My code is", options=OPTIONS),
    }


def llama_calls(model):
    calls, chat = common_calls(model)
    return calls | {
        "beyond the context!": lambda c: chat(c, messages=LONG_CHAT),
        "stream beyond the context!": lambda c: list(chat(c, messages=LONG_CHAT, stream=True)),
        "image for a text model!": lambda c: chat(c, messages=IMAGE),
        "bad tools!": lambda c: chat(c, tools=[{"type": "unknown"}]),
        "embedding from a chat model!": lambda c: c.openai.embeddings.create(model=model, input="One"),
        "count of tokens beyond the context": lambda c: c.anthropic.messages.count_tokens(
            model=model, messages=LONG_CHAT
        ),
        "tokenize": lambda c: c.post("/tokenize", {"model": model, "content": "One two"}),
        "own completion": lambda c: c.post("/completion", {"model": model, "prompt": "One", **FEW})["body"]["content"],
        "model": lambda c: [each.meta for each in c.openai.models.list() if each.id == model],
    }


def plain(value):
    if hasattr(value, "model_dump"):
        return plain(value.model_dump(mode="json", warnings=False))
    if isinstance(value, dict):
        return {
            name: "..." if each is not None and VARYING.fullmatch(name) else plain(each) for name, each in value.items()
        }
    return [plain(each) for each in value] if isinstance(value, list) else value


def outcome(call, clients):
    try:
        return {"answer": plain(call(clients))}
    except (openai.APIStatusError, anthropic.APIStatusError) as error:
        is_json = "json" in error.response.headers.get("content-type", "")
        return {"status": error.status_code, "body": error.response.json() if is_json else error.response.text}
    except ollama.ResponseError as error:
        return {"status": error.status_code, "body": error.error}


def differences(name, call, engine, node):
    expected = outcome(call, engine)
    if name.endswith("!") == ("answer" in expected):
        return [f"the engine itself gave {expected}"]
    if expected.get("status", 0) >= 500:
        expected["status"] = 400  # The request is at fault.
    if name.endswith("beyond the context!"):
        expected["body"]["error"]["code"] = "context_length_exceeded"
    lines = [json.dumps(each, indent=1, sort_keys=True).splitlines() for each in (expected, outcome(call, node))]
    return list(difflib.unified_diff(*lines, "engine", "node", lineterm=""))


def await_loaded(node, model):
    """The node learns by its next probe that the engine has loaded the model."""
    deadline = time.monotonic() + 60
    while model not in [each.model for each in node.ollama.ps().models]:
        if time.monotonic() > deadline:
            sys.exit(f"the node does not list {model} as loaded")
        time.sleep(0.1)


def main(kind, engine_url, node_url, model, program=None):
    engine, node = Clients(engine_url, program), Clients(node_url, program)
    calls = {"ollama": ollama_calls, "llama.cpp": llama_calls, "long": long_calls}[kind](model)
    calls["chat"](engine)
    await_loaded(node, model)
    different = 0
    for name, call in calls.items():
        # The first answer to a prompt may differ from later ones, which use the engine's cache.
        found = differences(name, call, engine, node) and differences(name, call, engine, node)
        if found:
            different += 1
            print(name, *found, sep="\n")
    print(f"{len(calls)} calls, {different} different")


if __name__ == "__main__":
    main(*sys.argv[1:])

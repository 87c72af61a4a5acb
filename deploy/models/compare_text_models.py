#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Compare a node's answers with those of sentence-transformers and transformers, for six models of the hub.

    compare_text_models.py export FOLDER      runs the export that `rhizome model pull` advises for each model
    compare_text_models.py reference FOLDER   saves the libraries' answers, from the original weights
    compare_text_models.py compare FOLDER     pushes the exports to a node, and compares its answers

`export` needs `optimum-cli` and `hf` on the PATH, and `reference` needs sentence-transformers. Optimum holds
transformers at an older release, so give these two steps a virtual environment each. `compare` needs a node that
`rhizome` can push to, and exits with 1 if an answer differs.
"""

import argparse
import importlib
import json
import math
import shlex
import subprocess
import sys
import urllib.request
from pathlib import Path
from typing import Any

EMBEDDING, RANKING, CLASSES, ENTITIES = "embedding", "ranking", "classes", "entities"
MODELS = {
    "sentence-transformers/all-MiniLM-L6-v2": EMBEDDING,
    "sentence-transformers/paraphrase-multilingual-MiniLM-L12-v2": EMBEDDING,
    "intfloat/e5-small-v2": EMBEDDING,
    "cross-encoder/ms-marco-MiniLM-L6-v2": RANKING,
    "distilbert/distilbert-base-uncased-finetuned-sst-2-english": CLASSES,
    "dslim/bert-base-NER": ENTITIES,
}
MIN_COSINE = 0.9999
MAX_SCORE_DIFFERENCE = 0.001
QUERY = "Who lived in London?"
SHORT_TEXTS = [
    "",
    "  spaces around, a\ttab and\ntwo lines  ",
    "Ada Lovelace lived in London and worked with Charles Babbage.",
    "Grüße aus Zürich: Frau Müller zahlt 20 £ an die Société Générale.",
    "東京は日本の首都です。",
    "Москва — столица России.",
    "القاهرة هي عاصمة مصر",
    "👍 Loved it 🎉 said Grace Hopper 👩‍💻 in New York",
]
LONG_TEXTS = [
    " ".join(f"In {1800 + i}, Marie Curie sent letter {i} from Paris to Warsaw." for i in range(120)),
    " ".join(f"第{i}章 🎉 Глава {i}, Berlin." for i in range(200)),
]
TEXTS = SHORT_TEXTS + LONG_TEXTS


def name_of(model: str) -> str:
    return model.split("/")[1]


def export(rhizome: str, model: str, folder: Path) -> None:
    """Runs the commands of the remedy between its `pip install` and its push."""
    pull = subprocess.run(
        [rhizome, "model", "pull", f"hf://{model}"], capture_output=True, text=True, check=False
    )
    _, found, remedy = pull.stderr.partition("export it: ")
    if not found:
        sys.exit(f"{model}: the pull printed no remedy: {pull.stderr}")
    for command in remedy.splitlines()[0].split(" && ")[1:-1]:
        print(command, flush=True)
        target = str(folder / name_of(model))
        subprocess.run([target if word == "FOLDER" else word for word in shlex.split(command)], check=True)


def reference(model: str, task: str) -> list[Any]:
    """Returns the library's answer for each text, computed alone."""
    if task == EMBEDDING:
        encoder = importlib.import_module("sentence_transformers").SentenceTransformer(model, device="cpu")
        return [encoder.encode(text).tolist() for text in TEXTS]
    if task == RANKING:
        ranker = importlib.import_module("sentence_transformers").CrossEncoder(model, device="cpu")
        return [float(ranker.predict([(QUERY, text)])[0]) for text in TEXTS]
    pipeline = importlib.import_module("transformers").pipeline
    if task == CLASSES:
        classify = pipeline("text-classification", model, device="cpu", top_k=None, truncation=True)
        return [[[[c["label"]], c["score"]] for c in classify([text])[0]] for text in TEXTS]
    find = pipeline("token-classification", model, device="cpu", aggregation_strategy="first")
    return [[[[e["entity_group"], e["start"], e["end"]], float(e["score"])] for e in find(text)] for text in TEXTS]


def ask(url: str, model: str, task: str) -> tuple[list[Any], str]:
    """Returns the node's answers in the form of `reference`, and the indexes of the texts that it cut."""
    inputs = {"query": [QUERY], "text": TEXTS} if task == RANKING else {"text": TEXTS}
    tensors = [{"name": n, "datatype": "BYTES", "shape": [len(data)], "data": data} for n, data in inputs.items()]
    body = json.dumps({"inputs": tensors, "parameters": {"truncate": True}}).encode()
    with urllib.request.urlopen(f"{url}/v2/models/{name_of(model)}/infer", body, timeout=300) as response:
        answer = json.load(response)
    data = answer["outputs"][0]["data"]
    width = len(data) // len(TEXTS)
    rows = [data[i : i + width] for i in range(0, len(data), width)]
    if task == RANKING:
        rows = data
    elif task == CLASSES:
        rows = [[[[c.split(":", 2)[2]], float(c.split(":")[0])] for c in row] for row in rows]
    elif task == ENTITIES:
        rows = [[[[e["label"], e["start"], e["end"]], e["score"]] for e in json.loads(row)] for row in data]
    return rows, answer["parameters"].get("rhizome_truncated", "")


def cosine(a: list[float], b: list[float]) -> float:
    return sum(x * y for x, y in zip(a, b, strict=True)) / (math.hypot(*a) * math.hypot(*b))


def score_difference(task: str, ours: Any, theirs: Any) -> float:
    """Returns the largest difference of a score, or infinity if labels or offsets differ."""
    if task == RANKING:
        return float(abs(ours - theirs))
    if [found for found, _ in ours] != [found for found, _ in theirs]:
        return math.inf
    return max((float(abs(a[1] - b[1])) for a, b in zip(ours, theirs, strict=True)), default=0.0)


def compare(rhizome: str, url: str, model: str, folder: Path) -> bool:
    name, task = name_of(model), MODELS[model]
    subprocess.run([rhizome, "model", "push", str(folder / name), "--name", name], check=True)
    answers, truncated = ask(url, model, task)
    subprocess.run([rhizome, "model", "unload", name], check=True)
    pairs = list(zip(answers, json.loads((folder / f"{name}.json").read_text()), strict=True))
    if task == EMBEDDING:
        cosines = [cosine(ours, theirs) for ours, theirs in pairs]
        wrong = [i for i, value in enumerate(cosines) if not value >= MIN_COSINE]
        figure = f"lowest cosine {min(cosines):.8f}"
    else:
        differences = [score_difference(task, ours, theirs) for ours, theirs in pairs]
        wrong = [i for i, value in enumerate(differences) if not value <= MAX_SCORE_DIFFERENCE]
        figure = f"largest difference of a score {max(differences):.6f}"
    print(f"{model}: {figure}; texts that differ: {wrong}; texts that were cut: [{truncated}]", flush=True)
    return not wrong and truncated == ",".join(str(i) for i in range(len(SHORT_TEXTS), len(TEXTS)))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("step", choices=["export", "reference", "compare"])
    parser.add_argument("folder", type=Path)
    parser.add_argument("--model", action="append", choices=list(MODELS), help="only this model; may be repeated")
    parser.add_argument("--rhizome", default="rhizome", help="the command")
    parser.add_argument("--url", default="http://127.0.0.1:8000", help="the node's HTTP port")
    options = parser.parse_args()
    options.folder.mkdir(parents=True, exist_ok=True)
    same = True
    for model in options.model or MODELS:
        if options.step == "export":
            export(options.rhizome, model, options.folder)
        elif options.step == "reference":
            (options.folder / f"{name_of(model)}.json").write_text(json.dumps(reference(model, MODELS[model])))
        else:
            same &= compare(options.rhizome, options.url, model, options.folder)
    sys.exit(0 if same else 1)


if __name__ == "__main__":
    main()

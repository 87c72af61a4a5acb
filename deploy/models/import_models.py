# SPDX-License-Identifier: Apache-2.0
"""The originals of `deploy/bench import`. Shares no code with the conversions.

import_models.py make DIR                            trains the small models
import_models.py compare DIR URL ROW[=REPOSITORY]...  prints a line of JSON for each row
"""

import io
import json
import shutil
import sys
import traceback
import urllib.request
import wave
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import joblib
import numpy
from sklearn import datasets

HERE = Path(__file__).parent
TEXTS = [
    "Angela Merkel met engineers of Siemens in Munich on Tuesday.",
    "I loved it 😀",
    "The plot drags, the acting is wooden, and the ending makes no sense at all.",
]
QUESTION = "Where did Merkel meet the engineers?"
TYPES = {"FP32": "float32", "FP64": "float64", "INT64": "int64", "BYTES": "object"}
TRITON_CONFIG = """name: "triton" backend: "onnxruntime" max_batch_size: 8
input [{ name: "pixels" data_type: TYPE_FP32 dims: [1, 8, 8] }]
output [{ name: "logits" data_type: TYPE_FP32 dims: [10] label_filename: "labels.txt" }]
"""

# A comparison yields pairs of the node's answer and the library's.
Pairs = Iterator[tuple[Any, Any]]


def patients() -> tuple[Any, Any]:
    table, target = datasets.load_diabetes(return_X_y=True, as_frame=True, scaled=False)
    return table, target


def with_words(table: Any) -> Any:
    table = table.assign(sex=table.sex.map({1: "female", 2: "male"}))
    table.loc[::11, "bmi"] = numpy.nan
    return table


def make(folder: Path) -> None:
    import lightgbm
    import torch
    import xgboost
    from sklearn import compose, ensemble, impute, pipeline, preprocessing

    table, target = patients()
    train, ill = table[:300], target[:300] > 140
    joblib.dump(ensemble.RandomForestClassifier(51, random_state=1).fit(train, ill), folder / "forest.joblib")
    lightgbm.LGBMRegressor(verbose=-1, n_jobs=1).fit(train, target[:300]).booster_.save_model(folder / "lightgbm.txt")
    early = xgboost.XGBRegressor(n_estimators=200, early_stopping_rounds=20, n_jobs=1)
    early.fit(train, target[:300], eval_set=[(table[300:], target[300:])], verbose=False)
    early.save_model(folder / "xgboost.json")
    numbers = pipeline.make_pipeline(impute.SimpleImputer(), preprocessing.StandardScaler())
    columns = compose.make_column_transformer((numbers, ["age", "bmi", "s5"]), (preprocessing.OneHotEncoder(), ["sex"]))
    whole = pipeline.make_pipeline(columns, ensemble.GradientBoostingClassifier(random_state=1))
    joblib.dump(whole.fit(with_words(train), ill), folder / "pipeline.joblib")

    torch.manual_seed(1)
    layers = [torch.nn.Conv2d(1, 4, 3), torch.nn.ReLU(), torch.nn.Flatten(), torch.nn.Linear(144, 10)]
    program = torch.export.export(torch.nn.Sequential(*layers).eval(), (torch.rand(1, 1, 8, 8),))
    torch.export.save(program, folder / "pt2.pt2")

    (folder / "triton/2").mkdir(parents=True)
    shutil.copy(HERE / "digits.onnx", folder / "triton/2/model.onnx")
    (folder / "triton/config.pbtxt").write_text(TRITON_CONFIG)
    (folder / "triton/labels.txt").write_text("\n".join("zero one two three four five six seven eight nine".split()))


class Served:
    def __init__(self, url: str) -> None:
        self.url = url
        self.types = {one["name"]: one["datatype"] for one in self.fetch("")["inputs"]}

    def fetch(self, path: str, body: bytes | None = None) -> Any:
        with urllib.request.urlopen(self.url + path, body, 600) as response:
            return json.load(response)

    def ask(self, inputs: dict[str, Any], path: str = "/infer", **fields: Any) -> list[Any]:
        arrays = {name: numpy.array(value, TYPES[self.types[name]]) for name, value in inputs.items()}
        tensors = [
            {"name": name, "datatype": self.types[name], "shape": array.shape, "data": array.ravel().tolist()}
            for name, array in arrays.items()
        ]
        body = {"inputs": tensors, "parameters": {"timeout": 600_000_000}, **fields}
        return [
            numpy.reshape(one["data"], one["shape"]) for one in self.fetch(path, json.dumps(body).encode())["outputs"]
        ]

    def ask_about_file(self, file: bytes) -> list[str]:
        header = {
            "inputs": [
                {
                    "name": next(iter(self.types)),
                    "datatype": "BYTES",
                    "shape": [1],
                    "parameters": {"binary_data_size": len(file) + 4},
                }
            ],
            "parameters": {"timeout": 600_000_000},
        }
        head = json.dumps(header).encode()
        body = head + len(file).to_bytes(4, "little") + file
        request = urllib.request.Request(self.url + "/infer", body, {"Inference-Header-Content-Length": str(len(head))})
        with urllib.request.urlopen(request, timeout=600) as response:
            return json.load(response)["outputs"][0]["data"]


def photos() -> Iterator[tuple[Any, bytes]]:
    from PIL import Image

    for file in datasets.load_sample_images().filenames:
        yield Image.open(file).convert("RGB"), Path(file).read_bytes()


def pipe(task: str, repository: str, **options: Any) -> Any:
    import transformers

    return transformers.pipeline(task, repository, device="cpu", **options)


def classes(served: list[str], scores: dict[str, float]) -> Pairs:
    for element in served:
        score, _, label = element.split(":", 2)
        yield float(score), scores[label]
    yield float(served[0].split(":")[0]), max(scores.values())


def compare_text(row: str, node: Served, repository: str) -> Pairs:
    if row == "minilm":
        from sentence_transformers import SentenceTransformer

        yield from zip(node.ask({"text": TEXTS})[0], SentenceTransformer(repository).encode(TEXTS), strict=True)
    elif row == "reranker":
        from sentence_transformers import CrossEncoder

        scores = CrossEncoder(repository).predict([(QUESTION, text) for text in TEXTS])
        yield from zip(node.ask({"query": [QUESTION], "text": TEXTS})[0], scores, strict=True)
    elif row == "sentiment":
        library = pipe("text-classification", repository, top_k=None)
        pairs = [{"text": text, "text_pair": QUESTION} for text in TEXTS]
        served = [*node.ask({"text": TEXTS})[0], *node.ask({"text": [[text, QUESTION] for text in TEXTS]})[0]]
        for own, right in zip(served, library(TEXTS) + library(pairs), strict=True):
            yield from classes(own, {one["label"]: one["score"] for one in right})
    elif row == "ner":
        entities = pipe("token-classification", repository, aggregation_strategy="first")(TEXTS)
        for own, right in zip(map(json.loads, node.ask({"text": TEXTS})[0]), entities, strict=True):
            yield str([(e["label"], e["start"]) for e in own]), str([(e["entity_group"], e["start"]) for e in right])
            yield [e["score"] for e in own], [e["score"] for e in right]
    else:
        yield from compare_answer(node, repository)


def compare_answer(node: Served, repository: str) -> Pairs:
    """transformers 5 has no pipeline for this task, so this takes the likeliest start and end."""
    import transformers

    tokens = transformers.AutoTokenizer.from_pretrained(repository)(QUESTION, TEXTS[0], return_tensors="pt")
    logits = transformers.AutoModelForQuestionAnswering.from_pretrained(repository)(**tokens)
    places = [0] + [place for place, part in enumerate(tokens.sequence_ids()) if part == 1]
    start, end = (side[0, places].softmax(0).max(0) for side in (logits.start_logits, logits.end_logits))
    answer, score = node.ask({"question": [QUESTION], "text": TEXTS[:1]})
    first, last = tokens.token_to_chars(places[start.indices]), tokens.token_to_chars(places[end.indices])
    yield str(answer[0]), TEXTS[0][first.start : last.end]
    yield score[0], (start.values * end.values).item()


def compare_images(row: str, node: Served, repository: str) -> Pairs:
    if row == "timm":
        import timm

        model = timm.create_model("hf-hub:" + repository, pretrained=True).eval()
        transform = timm.data.create_transform(**timm.data.resolve_model_data_config(model))
        names = timm.data.ImageNetInfo()
        for image, file in photos():
            scores = model(transform(image)[None]).softmax(1)[0].tolist()
            yield from classes(
                node.ask_about_file(file), {names.index_to_description(i): s for i, s in enumerate(scores)}
            )
    elif row == "vit":
        library = pipe("image-classification", repository, top_k=20)
        for image, file in photos():
            yield from classes(node.ask_about_file(file), {one["label"]: one["score"] for one in library(image)})
    else:
        library = pipe("object-detection", repository)
        for image, file in photos():
            own = [one for one in json.loads(node.ask_about_file(file)[0]) if one["score"] > 0.5]
            right = sorted(library(image, threshold=0.5), key=lambda one: -one["score"])
            yield str(sorted(one["label"] for one in own)), str(sorted(one["label"] for one in right))
            yield [one["score"] for one in own], [one["score"] for one in right]


def compare_speech(node: Served, repository: str) -> Pairs:
    library = pipe("automatic-speech-recognition", repository)
    time = numpy.arange(24_000) / 16_000
    for pitch in (110, 190):
        vowel = sum(numpy.sin(2 * numpy.pi * k * pitch * time) / (1 + abs(k * pitch - 700) / 90) for k in range(1, 25))
        sound = (5_000 * vowel * numpy.sin(2 * numpy.pi * time) ** 2).astype("<i2")
        file = io.BytesIO()
        with wave.open(file, "wb") as writer:
            writer.setparams((1, 2, 16_000, 0, "NONE", ""))
            writer.writeframes(sound.tobytes())
        yield node.ask_about_file(file.getvalue())[0], library(sound.astype("float32") / 32_768)["text"]


def compare_kokoro(node: Served, repository: str) -> Pairs:
    """Compares every sample. The model amplifies rounding, so this needs the node's release of ONNX Runtime."""
    import huggingface_hub
    import onnxruntime

    style = numpy.random.default_rng(1).normal(0, 0.1, (1, 256)).astype("float32")
    inputs = {
        "input_ids": numpy.array([[0, 50, 83, 54, 156, 57, 0]]),
        "style": style,
        "speed": numpy.ones(1, "float32"),
    }
    session = onnxruntime.InferenceSession(huggingface_hub.hf_hub_download(repository, "onnx/model.onnx"))
    faster = {"input_ids": numpy.array([[0, 65, 156, 87, 123, 54, 46, 4, 0]]), "speed": numpy.full(1, 1.25, "float32")}
    for request in (inputs, inputs | faster):
        yield node.ask(request)[0], session.run(None, request)[0]


def compare_small(row: str, node: Served, folder: Path) -> Pairs:
    digits = (datasets.load_digits().images[:7, None] / 16).astype("float32")
    table = patients()[0][300:]
    if row == "pt2":
        import torch

        module = torch.export.load(folder / "pt2.pt2").module()
        right = [module(torch.from_numpy(one[None]))[0].tolist() for one in digits]
        yield from zip(node.ask({next(iter(node.types)): digits})[0], right, strict=True)
    elif row == "triton":
        import onnxruntime

        logits = onnxruntime.InferenceSession(HERE / "digits.onnx").run(None, {"pixels": digits})[0]
        labels = (folder / "triton/labels.txt").read_text().split()
        wanted = [{"name": "logits", "parameters": {"classification": 2}}]
        for own, scores in zip(
            node.ask({"pixels": digits}, "/versions/2/infer", outputs=wanted)[0], logits, strict=True
        ):
            yield from classes(own, dict(zip(labels, scores, strict=True)))
    elif row == "lightgbm":
        import lightgbm

        booster = lightgbm.Booster(model_file=folder / "lightgbm.txt")
        yield from zip(node.ask({"X": table})[0][:, 0], booster.predict(table), strict=True)
    elif row == "xgboost":
        import xgboost

        regressor = xgboost.XGBRegressor()
        regressor.load_model(folder / "xgboost.json")
        yield from zip(node.ask({"X": table})[0][:, 0], regressor.predict(table), strict=True)
    else:
        table = with_words(table) if row == "pipeline" else table
        inputs = {name: table[[name]] for name in node.types} if row == "pipeline" else {"X": table}
        model = joblib.load(folder / f"{row}.joblib")
        label, probabilities = node.ask(inputs)
        yield from zip(label, model.predict(table), strict=True)
        yield from zip(probabilities, model.predict_proba(table), strict=True)


def distance(own: Any, right: Any) -> float:
    if isinstance(own, str):
        return float(own != right)
    if numpy.shape(own) != numpy.shape(right):
        return 1.0
    return float(numpy.nan_to_num(numpy.abs(numpy.array(own, float) - numpy.array(right, float)), nan=1).max(initial=0))


def compare(folder: Path, url: str, row: str, repository: str) -> None:
    node = Served(f"{url}/v2/models/{row}")
    of_images = row in ("vit", "detr", "timm")
    if not repository:
        pairs = compare_small(row, node, folder)
    elif of_images:
        pairs = compare_images(row, node, repository)
    elif row in ("wav2vec2", "kokoro"):
        pairs = (compare_speech if row == "wav2vec2" else compare_kokoro)(node, repository)
    else:
        pairs = compare_text(row, node, repository)
    try:
        distances = [distance(own, right) for own, right in pairs]
    except Exception:
        # An answer that cannot be had or read is wrong, and the other models are still compared.
        traceback.print_exc()
        distances = [1.0]
    wrong = sum(one > (0.01 if of_images else 0.001) for one in distances)
    print(json.dumps({"model": row, "answers": len(distances), "wrong": wrong, "worst": max(distances)}), flush=True)


if __name__ == "__main__":
    if sys.argv[1] == "make":
        make(Path(sys.argv[2]))
    else:
        for argument in sys.argv[4:]:
            name, _, source = argument.partition("=")
            compare(Path(sys.argv[2]), sys.argv[3], name, source)

# SPDX-License-Identifier: Apache-2.0
"""Converts the models of transformers and sentence-transformers, by the kind of input that they take."""

import inspect
import json
import shutil
from pathlib import Path
from typing import Any

import samples
import text_answers
import text_image_models
import torch
import transformers
from job import IMAGE_TOLERANCE, Job, UnsupportedError
from networks import Network, Tensors, to_classes

# Attention in plain operators exports for any mask, and loads no kernel that a configuration names.
LOADING = {"dtype": torch.float32, "attn_implementation": "eager"}
# The outputs that tasks read. A model with none of them keeps all its tensors.
TASK_OUTPUTS = ["logits", "pred_boxes", "start_logits", "end_logits"]
TOKEN_INPUTS = ["input_ids", "attention_mask", "token_type_ids"]
NODE_MODULES = {"Transformer", "Pooling", "Normalize"}
# The lowest score of an object that a node reports.
MIN_OBJECT_SCORE = 0.3
# The most tokens in which a node looks for an answer at once.
WINDOW_TOKENS = 384
PROCESSOR_FILES = ["preprocessor_config.json", "processor_config.json"]
SENTENCE_FILES = [
    "modules.json",
    "config_sentence_transformers.json",
    "sentence_*_config.json",
    "1_Pooling/config.json",
]


def convert(job: Job) -> None:
    job.library = f"transformers {transformers.__version__}"
    torch.manual_seed(1)
    if "vision_config" in (config := read_json(job.source / "config.json")) and "text_config" in config:
        convert_texts_and_images(job)
        return
    settings = read_json(job.source / "config_sentence_transformers.json")
    if (job.source / "modules.json").exists() and settings.get("model_type") != "CrossEncoder":
        convert_embedder(job, settings.get("model_type", "SentenceTransformer"))
        return
    model = load(job)
    converters = {"input_ids": convert_text, "pixel_values": convert_images, "input_values": convert_sound}
    if model.main_input_name not in converters:
        raise UnsupportedError(f"{type(model).__name__} takes '{model.main_input_name}', which nodes cannot prepare")
    write_config(job, model)
    converters[model.main_input_name](job, model)


def read_json(file: Path) -> dict[str, Any]:
    return json.loads(file.read_text(encoding="utf-8")) if file.exists() else {}


def load(job: Job) -> Any:
    config = read_json(job.source / "config.json")
    name = (config.get("architectures") or ["AutoModel"])[0]
    own = [auto for auto, code in config.get("auto_map", {}).items() if str(code).endswith("." + name)]
    loader = getattr(transformers, own[0] if own else name, None)
    if loader is None:
        raise UnsupportedError(f"{job.library} has no architecture '{name}'")
    model, report = loader.from_pretrained(
        job.source, trust_remote_code=job.trusts_code, output_loading_info=True, **LOADING
    )
    # The library fills these with random numbers, which a comparison with the same model would not show.
    missing = sorted(key for key in report["missing_keys"] if "pooler" not in key or "For" in name)
    missing = [key for key in missing if not key.endswith(("masked_spec_embed", "num_batches_tracked"))]
    if missing:
        raise UnsupportedError(f"the files lack {len(missing)} weights of {name}, such as '{missing[0]}'")
    if model.can_generate():
        raise UnsupportedError(f"{name} writes its answer token by token, which nodes do only for GGUF files")
    if name in ("ViTModel", "DeiTModel") and any("pooler" in key for key in report["missing_keys"]):
        model.pooler = None
    model.config.use_cache = False
    return model.eval()


def write_config(job: Job, model: Any) -> None:
    config = read_json(job.source / "config.json") | json.loads(model.config.to_json_string(use_diff=False))
    config.pop("_name_or_path", None)
    job.write_json("config.json", config | {"architectures": [type(model).__name__]})


def copy_files(job: Job, patterns: list[str]) -> None:
    for file in (file for pattern in patterns for file in job.source.glob(pattern)):
        target = job.folder / file.relative_to(job.source)
        target.parent.mkdir(exist_ok=True)
        shutil.copyfile(file, target)


def call_model(model: Any, tensors: Tensors) -> Tensors:
    outputs = {name: value for name, value in model(**tensors).items() if torch.is_tensor(value)}
    return {name: outputs[name] for name in TASK_OUTPUTS if name in outputs} or outputs


def is_for(model: Any, head: str) -> bool:
    return type(model).__name__.endswith("For" + head)


def labels_of(model: Any) -> list[str]:
    return [str(model.config.id2label[index]) for index in range(model.config.num_labels)]


def token_inputs(model: Any, tokenizer: Any) -> list[str]:
    taken = inspect.signature(model.forward).parameters
    return [name for name in TOKEN_INPUTS if name in tokenizer("a") and name in taken]


def export_text(job: Job, network: Network, tokenizer: Any, pads: bool) -> None:
    """Records the network's own tensors for one text and for a padded batch, and exports it."""
    tokenizer.save_pretrained(job.folder)
    network.record(job, tokenizer(samples.TEXT_BATCHES[0], return_tensors="pt"))
    if tokenizer.pad_token is not None and pads:
        example = tokenizer(["Two words", samples.QUESTION, "a"], padding=True, return_tensors="pt")
        network.record(job, example)
        network.export(job, example, [0, 1])
    else:
        network.export(job, tokenizer([samples.QUESTION], return_tensors="pt"), [1])


def convert_embedder(job: Job, kind: str) -> None:
    import sentence_transformers

    job.library = f"sentence-transformers {sentence_transformers.__version__}"
    if kind != "SentenceTransformer":
        raise UnsupportedError(f"nodes have no task for a {kind}")
    model = sentence_transformers.SentenceTransformer(
        str(job.source), device="cpu", trust_remote_code=job.trusts_code, model_kwargs=dict(LOADING)
    ).eval()
    if not hasattr(model[0], "auto_model"):
        raise UnsupportedError(f"its first module is a {type(model[0]).__name__}, and not a Transformer")
    encoder = model[0].auto_model
    encoder.config.use_cache = False
    write_config(job, encoder)
    copy_files(job, SENTENCE_FILES)
    if not list(job.folder.glob("sentence_*_config.json")):
        job.write_json("sentence_bert_config.json", {"max_seq_length": model.max_seq_length})
    for sample, texts in samples.read_texts(job):
        job.add_case({"text": texts}, {"embedding": model.encode(texts, batch_size=1)}, sample=sample)
    inputs = token_inputs(encoder, model.tokenizer)
    if {type(module).__name__ for module in model} <= NODE_MODULES:
        network = Network(encoder, inputs, lambda net, tensors: {"last_hidden_state": net(**tensors)[0]})
    else:
        network = Network(
            model, inputs, lambda net, tensors: {"sentence_embedding": net(tensors)["sentence_embedding"]}
        )
    export_text(job, network, model.tokenizer, pads=True)


def convert_texts_and_images(job: Job) -> None:
    model = load(job)
    if type(model).__name__ not in text_image_models.ARCHITECTURES:
        raise UnsupportedError(
            f"{type(model).__name__} takes texts and images; of such models, nodes run only "
            + " and ".join(text_image_models.ARCHITECTURES)
        )
    write_config(job, model)
    copy_files(job, PROCESSOR_FILES)
    text_image_models.convert(job, model, load_tokenizer(job))


def load_tokenizer(job: Job) -> Any:
    tokenizer = transformers.AutoTokenizer.from_pretrained(job.source, trust_remote_code=job.trusts_code)
    if len(tokenizer) <= len(tokenizer.all_special_ids):
        raise UnsupportedError("it has no tokenizer; save that into the same folder with tokenizer.save_pretrained")
    return tokenizer


def convert_text(job: Job, model: Any) -> None:
    tokenizer = load_tokenizer(job)
    copy_files(job, SENTENCE_FILES)
    network = Network(model, token_inputs(model, tokenizer), call_model)
    # A decoder's classifier finds the last token of each row by this id.
    export_text(job, network, tokenizer, pads=getattr(model.config, "pad_token_id", None) is not None)
    reader = text_answers.Reader(network, tokenizer, labels_of(model))
    for sample, texts in samples.read_texts(job):
        if is_for(model, "SequenceClassification"):
            record_sequences(job, reader, sample, texts)
        elif is_for(model, "TokenClassification"):
            entities = [json.dumps(reader.find_entities(text)) for text in texts]
            job.add_case({"text": texts}, {"entities": entities}, sample=sample)
        elif is_for(model, "QuestionAnswering"):
            question, texts = samples.split_question(sample, texts)
            # The library cuts a longer text, whereas a node reads it in windows.
            if all(len(tokenizer(question, text)["input_ids"]) <= min(reader.limit, WINDOW_TOKENS) for text in texts):
                job.add_case({"question": [question], "text": texts}, reader.answer(question, texts), sample=sample)


def record_sequences(job: Job, reader: text_answers.Reader, sample: str, texts: list[str]) -> None:
    """A model with one label ranks texts, unless it was trained for regression or for independent labels."""
    config = reader.network.model.config
    saved_as_ranker = (job.source / "modules.json").exists() or hasattr(config, "sentence_transformers")
    saved_as_ranker |= hasattr(config, "sbert_ce_default_activation_function")
    if config.num_labels == 1 and (saved_as_ranker or config.problem_type in (None, "single_label_classification")):
        query, texts = samples.split_question(sample, texts)
        scores = text_answers.load_ranker(job).predict([(query, text) for text in texts], batch_size=1)
        job.add_case({"query": [query], "text": texts}, {"score": scores}, sample=sample)
    else:
        job.add_case({"text": texts}, reader.classify(texts, config.problem_type), sample=sample)


def convert_images(job: Job, model: Any) -> None:
    # Nodes resize as Pillow does.
    processor = transformers.AutoImageProcessor.from_pretrained(
        job.source, trust_remote_code=job.trusts_code, backend="pil"
    )
    copy_files(job, PROCESSOR_FILES)
    network = Network(model, ["pixel_values"], call_model)
    images = [samples.draw_image(size) for size in samples.IMAGE_SIZES]
    prepared = [processor(images=image, return_tensors="pt") for image in images]
    if is_for(model, "ImageClassification"):
        for sample, file, image in samples.read_images(job):
            pixels = processor(images=image, return_tensors="pt")
            classes = to_classes(network.answer(pixels)["logits"], labels_of(model), model.config.problem_type)
            job.add_case({"image": [file]}, classes, IMAGE_TOLERANCE, sample)
    if type(model).__name__.endswith(("Model", "ModelWithProjection")):
        for sample, file, image in samples.read_images(job):
            outputs = network.answer(processor(images=image, return_tensors="pt"))
            pooled = outputs.get("image_embeds", outputs.get("pooler_output"))
            vector = next(iter(outputs.values()))[:, 0] if pooled is None else pooled
            job.add_case({"image": [file]}, {"embedding": vector.flatten(1).numpy()}, IMAGE_TOLERANCE, sample)
    first = prepared[0]["pixel_values"]
    has_any_size = first.shape != prepared[1]["pixel_values"].shape
    # Small parts of the images save time, and the network must take their size too.
    one = first[..., :224, :288] if has_any_size else first
    other = prepared[1]["pixel_values"][..., :330, :250] if has_any_size else prepared[1]["pixel_values"]
    network.record(job, {"pixel_values": one})
    network.record(job, {"pixel_values": torch.cat([other, other.flip(-1), other.flip(-2)])})
    if is_for(model, "ObjectDetection"):
        # A detector takes seconds for one image on a CPU.
        for sample, file, image in samples.read_images(job, samples.IMAGE_SIZES[-1:]):
            found = detect(model, processor, processor(images=image, return_tensors="pt"), image)
            job.add_case({"image": [file]}, {"detections": [json.dumps(found)]}, IMAGE_TOLERANCE, sample)
    network.export(job, {"pixel_values": torch.cat([one, one])}, [0, 2, 3] if has_any_size else [0])


def detect(model: Any, processor: Any, pixels: Tensors, image: Any) -> list[dict[str, Any]]:
    with torch.no_grad():
        outputs = model(pixel_values=pixels["pixel_values"])
    size = [(image.height, image.width)]
    found = processor.post_process_object_detection(outputs, threshold=MIN_OBJECT_SCORE, target_sizes=size)[0]
    limits = torch.tensor([image.width, image.height] * 2)
    objects: dict[tuple[float, ...], dict[str, Any]] = {}
    for index in found["scores"].argsort(descending=True):
        box = found["boxes"][index]
        # Some processors list a box once for each likely label. A node gives it the best one.
        objects.setdefault(
            tuple(box.tolist()),
            {
                "label": model.config.id2label[found["labels"][index].item()],
                "score": found["scores"][index].item(),
                "box": dict(
                    zip(["xmin", "ymin", "xmax", "ymax"], box.clamp(min=0).minimum(limits).tolist(), strict=True)
                ),
            },
        )
    return list(objects.values())


def convert_sound(job: Job, model: Any) -> None:
    extractor = transformers.AutoFeatureExtractor.from_pretrained(job.source, trust_remote_code=job.trusts_code)
    copy_files(job, [*PROCESSOR_FILES, "vocab.json", "tokenizer_config.json"])
    network = Network(model, ["input_values"], call_model)
    rate = extractor.sampling_rate
    sounds = [samples.make_sound(seconds, rate) for seconds in samples.RECORDING_SECONDS]
    prepared = [extractor(sound / 32768, sampling_rate=rate, return_tensors="pt") for sound in sounds]
    short, long = (tensors["input_values"].float() for tensors in prepared)
    network.record(job, {"input_values": short})
    network.record(job, {"input_values": torch.cat([long, long.flip(-1)])})
    if is_for(model, "CTC"):
        tokenizer = transformers.AutoTokenizer.from_pretrained(job.source, trust_remote_code=job.trusts_code)
        for sample, file, sound in samples.read_sounds(job, rate):
            values = extractor(sound / 32768, sampling_rate=rate, return_tensors="pt")["input_values"].float()
            best = network.answer({"input_values": values})["logits"][0].topk(2)
            # If two letters tie, rounding decides the transcript.
            if (best.values[:, 0] - best.values[:, 1]).min() > 0.01:
                text = tokenizer.decode(best.indices[:, 0].tolist())
                job.add_case({"audio": [file]}, {"text": [text]}, sample=sample)
    network.export(job, {"input_values": torch.cat([short, short])}, [0, 1])

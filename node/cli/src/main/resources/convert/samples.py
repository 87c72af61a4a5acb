# SPDX-License-Identifier: Apache-2.0
"""The texts, images and recordings on which a conversion is checked: fixed ones, and then the user's."""

import io
import wave
from collections.abc import Iterator
from typing import Any

import numpy
from job import Job, UnsupportedError

STORY = "Maria Lopez moved from Madrid to Oslo in 2019, where she repairs the engines of ferries for Nordkyst. "
# Each list is one request. The last text is longer than most models read.
TEXT_BATCHES = [
    ["The film was a delight from start to finish."],
    [
        "no",
        STORY.strip(),
        "Das Café in Zürich ist schön, aber teuer! 東京 🙂",
        "  What a DULL, tired   plot...\nAvoid it.",
    ],
    [STORY * 40 + "She hates it."],
]
QUESTION = "Where does Maria Lopez live?"
# Width and height: landscape, portrait, and one whose centre crop has an odd margin.
IMAGE_SIZES = [(96, 64), (300, 420), (503, 375)]
RECORDING_SECONDS = [0.5, 2.3]


def read_texts(job: Job) -> Iterator[tuple[str, list[str]]]:
    """Yields the sample's name and the texts of each request. Only the user's samples have names."""
    yield from (("", texts) for texts in TEXT_BATCHES)
    yield from ((name, [inputs["text"].decode()]) for name, inputs in job.read_samples("text"))


def split_question(sample: str, texts: list[str]) -> tuple[str, list[str]]:
    if not sample:
        return QUESTION, texts
    question, tab, text = texts[0].partition("\t")
    if not tab:
        raise UnsupportedError(f"sample {sample} has no tab; this model needs a question, a tab and a text")
    return question, [text]


def read_images(job: Job, sizes: list[tuple[int, int]] = IMAGE_SIZES) -> Iterator[tuple[str, bytes, Any]]:
    """Yields the sample's name, the file, and the image as the libraries load it."""
    from PIL import Image, ImageOps

    yield from (("", encode_png(image), image) for image in map(draw_image, sizes))
    for name, inputs in job.read_samples("image"):
        try:
            image = ImageOps.exif_transpose(Image.open(io.BytesIO(inputs["image"]))).convert("RGB")
        except OSError:
            raise UnsupportedError(f"sample {name} is not a readable image; remove it") from None
        yield name, inputs["image"], image


def read_sounds(job: Job, rate: int) -> Iterator[tuple[str, bytes, Any]]:
    """Yields the sample's name, the file and its sound. The library takes only one channel at the model's rate."""
    for seconds in RECORDING_SECONDS:
        sound = make_sound(seconds, rate)
        yield "", encode_wav(sound, rate), sound
    for name, inputs in job.read_samples("audio"):
        with wave.open(io.BytesIO(inputs["audio"])) as reader:
            if reader.getparams()[:3] != (1, 2, rate):
                raise UnsupportedError(f"sample {name} must have one channel of 16 bits at {rate} Hz")
            yield name, inputs["audio"], numpy.frombuffer(reader.readframes(reader.getnframes()), "<i2")


def draw_image(size: tuple[int, int]) -> Any:
    """Draws shapes and stripes on a gradient. Models respond to edges, whereas noise gives flat scores."""
    from PIL import Image, ImageDraw

    width, height = size
    random = numpy.random.default_rng(width)
    corners = random.integers(0, 256, (2, 2, 3), dtype=numpy.uint8)
    image = Image.fromarray(corners).resize(size, Image.Resampling.BILINEAR)
    pen = ImageDraw.Draw(image)
    for index in range(9):
        left, right = sorted(random.integers(0, width, 2).tolist())
        top, bottom = sorted(random.integers(0, height, 2).tolist())
        shape = [pen.ellipse, pen.rectangle, pen.line][index % 3]
        shape((left, top, right, bottom), fill=tuple(random.integers(0, 256, 3).tolist()), width=3)
    return image


def encode_png(image: Any) -> bytes:
    file = io.BytesIO()
    image.save(file, "PNG")
    return file.getvalue()


def make_sound(seconds: float, rate: int) -> Any:
    """Returns 16-bit samples of a gliding voice with overtones, in syllables."""
    time = numpy.arange(int(seconds * rate)) / rate
    phase = 2 * numpy.pi * (120 * time + 15 * time**2)
    voice = sum(numpy.sin(k * phase) / (1 + abs(k - 5 - 3 * numpy.sin(4 * time))) for k in range(1, 20))
    noise = numpy.random.default_rng(1).normal(0, 0.02, len(time))
    return (4000 * (voice * numpy.sin(9 * time) ** 2 + noise)).astype("<i2")


def encode_wav(sound: Any, rate: int) -> bytes:
    file = io.BytesIO()
    with wave.open(file, "wb") as writer:
        writer.setparams((1, 2, rate, 0, "NONE", ""))
        writer.writeframes(sound.tobytes())
    return file.getvalue()

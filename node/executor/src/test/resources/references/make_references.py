#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Writes noisy images beside this file, and checksums.txt with what Pillow and OpenCV make of them.

A line has the CRC-32 of the samples (channels first), the file, the library and the steps.
The sizes and offsets follow torchvision, transformers 5.27 and Ultralytics 8.4.

Pillow 13.0.0 and opencv-python-headless 5.1.0 made the committed files.
"""
import random
import zlib
from pathlib import Path

import cv2
import numpy as np
from PIL import Image, ImageOps

HERE = Path(__file__).parent
RANDOM = random.Random(1)
ORIENTATION = 0x0112


def noise(mode):
    width, height = RANDOM.randint(9, 50), RANDOM.randint(9, 50)
    return Image.frombytes(mode, (width, height), RANDOM.randbytes(width * height * len(mode)))


def write_images():
    for value in range(1, 9):
        exif = Image.Exif()
        exif[ORIENTATION] = value
        noise("RGB").save(HERE / f"turned-{value}.jpg", exif=exif, subsampling=value % 3, progressive=value > 6)
    noise("RGB").save(HERE / "rgb.png")
    noise("CMYK").save(HERE / "cmyk.jpg")
    noise("CMYK").save(HERE / "cmyk-progressive.jpg", progressive=True)
    # Pillow writes no YCCK, but any samples are valid as such. Adobe's segment names the coding.
    noise("CMYK").save(HERE / "ycck.jpg", subsampling=2)
    ycck = bytearray((HERE / "ycck.jpg").read_bytes())
    ycck[ycck.index(b"Adobe") + 11] = 2
    (HERE / "ycck.jpg").write_bytes(ycck)


def stretch(image, colours, method):
    height, width = RANDOM.randint(1, 60), RANDOM.randint(1, 60)
    result = image.convert("L" if colours == "gray" else "RGB").resize((width, height), method)
    return result, f"TORCHVISION decode({colours}) resize({height},{width},{method.name.lower()})"


def crop(image, library, method, shortest, side):
    scaled = image.resize([shortest * length // min(image.size) for length in image.size], method)
    rounding = round if library == "TORCHVISION" else int
    left, top = (rounding((length - side) / 2) for length in scaled.size)
    steps = f"decode(rgb) resize({shortest},{method.name.lower()}) crop({side},{side})"
    return scaled.crop((left, top, left + side, top + side)), f"{library} {steps}"


def letterbox(image, side, stride):
    size = [round(length * (side / max(image.size))) for length in image.size]
    across, down = ((side - length) % (stride or side) for length in size)
    frame = Image.new("RGB", (size[0] + across, size[1] + down), (114, 114, 114))
    frame.paste(Image.fromarray(cv2.resize(np.asarray(image), size)), (across // 2, down // 2))
    return frame, f"ULTRALYTICS letterbox({side},{side},{stride})"


def cases(image):
    for method in (Image.Resampling.BILINEAR, Image.Resampling.BICUBIC):
        for colours in ("gray", "rgb"):
            yield stretch(image, colours, method)
        for library in ("TORCHVISION", "TRANSFORMERS"):
            shortest = RANDOM.randint(8, 40)
            yield crop(image, library, method, shortest, shortest - RANDOM.randint(0, 7))
    for stride in (0, 8):
        yield letterbox(image, 8 * RANDOM.randint(2, 8), stride)


def read(name):
    return ImageOps.exif_transpose(Image.open(HERE / name)).convert("RGB")


def line(name, result, steps):
    checksum = zlib.crc32(b"".join(channel.tobytes() for channel in result.split()))
    return f"{checksum:08x} {name} {steps}\n"


def main():
    write_images()
    names = sorted(file.name for file in HERE.iterdir() if file.suffix in (".jpg", ".png"))
    lines = [line(name, *case) for name in names for case in cases(read(name))]
    photo = "../photos/photo-48mp.jpg"
    lines.append(line(photo, *crop(read(photo), "TORCHVISION", Image.Resampling.BILINEAR, 235, 224)))
    (HERE / "checksums.txt").write_text("".join(lines))


if __name__ == "__main__":
    main()

# SPDX-License-Identifier: Apache-2.0
"""Writes BMP, GIF and TIFF files beside this file, and the CRC-32 of the RGB pixels that Pillow 13.0.0 reads."""

import random
import struct
import zlib
from pathlib import Path

import numpy as np
import tifffile
from PIL import Image, ImageOps

HERE = Path(__file__).parent
RANDOM = random.Random(1)
WIDTH, HEIGHT = 19, 17
PHOTOMETRIC, FILL_ORDER, ORIENTATION, PREDICTOR = 262, 266, 274, 317


def noise(mode: str, width: int = WIDTH) -> Image.Image:
    image = Image.frombytes("RGBA", (width, HEIGHT), RANDOM.randbytes(4 * width * HEIGHT))
    return image.convert("RGB").quantize() if mode == "P" else image.convert(mode)


def write_bitmap(name: str, depth: int, height: int, compression: int, table: bytes) -> None:
    """Writes a kind of BMP that Pillow only reads."""
    data = RANDOM.randbytes((WIDTH * depth + 31) // 32 * 4 * HEIGHT)
    offset = 54 + len(table)
    header = struct.pack("<I4xIIiiHHI20x", offset + len(data), offset, 40, WIDTH, height, 1, depth, compression)
    (HERE / name).write_bytes(b"BM" + header + table + data)


def write_bitmaps() -> None:
    for mode in ("1", "P", "RGB", "RGBA"):
        noise(mode).save(HERE / f"{mode.lower()}.bmp")
    write_bitmap("4.bmp", 4, HEIGHT, 0, RANDOM.randbytes(64))
    write_bitmap("top-down.bmp", 16, -HEIGHT, 0, b"")
    write_bitmap("masks.bmp", 16, HEIGHT, 3, struct.pack("<3I", 0xF800, 0x7E0, 0x1F))


def write_gifs() -> None:
    noise("1").save(HERE / "1.gif", interlace=False)
    noise("P", 300).save(HERE / "full-table.gif", interlace=True)
    noise("P").save(HERE / "animated.gif", save_all=True, append_images=[noise("1")], loop=0, comment="text")
    placed = HERE / "placed.gif"
    noise("P").save(placed, transparency=5)
    data = placed.read_bytes().replace(b",\0\0\0\0", b",\3\0\2\0", 1)
    placed.write_bytes(data[:6] + struct.pack("<2H", 30, 25) + data[10:])


def write_tiffs() -> None:
    for mode in ("1", "L", "LA", "P", "RGB", "RGBA"):
        noise(mode).save(HERE / f"{mode.lower()}.tif")
    for compression in ("tiff_lzw", "packbits"):
        noise("RGB").save(HERE / f"{compression}.tif", compression=compression, strip_size=300)
    for compression in ("tiff_ccitt", "group3", "group4"):
        noise("1").save(HERE / f"{compression}.tif", compression=compression)
    noise("1").save(HERE / "fax.tif", compression="group4", tiffinfo={PHOTOMETRIC: 0, FILL_ORDER: 2})
    noise("RGB").save(HERE / "turned.tif", compression="tiff_lzw", tiffinfo={ORIENTATION: 6, PREDICTOR: 2})
    noise("RGB").save(HERE / "pages.tif", save_all=True, append_images=[noise("1")])
    pixels = np.asarray(noise("RGB"))
    tifffile.imwrite(HERE / "tiles.tif", pixels, tile=(16, 16), compression="zlib", byteorder=">")
    tifffile.imwrite(HERE / "planes.tif", pixels.transpose(2, 0, 1), photometric="rgb", planarconfig="separate")
    tifffile.imwrite(HERE / "16.tif", pixels.astype(np.uint16) * 251)
    tifffile.imwrite(HERE / "inverted.tif", pixels[..., 0], photometric="miniswhite")
    noise("RGB").save(HERE / "refused-jpeg.tif", compression="jpeg")
    noise("F").save(HERE / "refused-float.tif")
    noise("CMYK").save(HERE / "refused-cmyk.tif")
    Image.new("L", (5000, 5000)).save(HERE / "refused-strip.tif", compression="tiff_lzw", strip_size=1 << 30)


def main() -> None:
    write_bitmaps()
    write_gifs()
    write_tiffs()
    with (HERE / "checksums.txt").open("w") as checksums:
        for file in sorted(HERE.iterdir()):
            if file.suffix in (".bmp", ".gif", ".tif") and not file.name.startswith("refused"):
                pixels = ImageOps.exif_transpose(Image.open(file)).convert("RGB")
                checksums.write(f"{file.name} {zlib.crc32(pixels.tobytes())}\n")


if __name__ == "__main__":
    main()

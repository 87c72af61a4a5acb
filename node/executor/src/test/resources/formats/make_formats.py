# SPDX-License-Identifier: Apache-2.0
"""Writes a file of each kind beside this file, and the CRC-32 of the RGB pixels that Pillow 13.1.0 reads."""

import io
import random
import struct
import zlib
from pathlib import Path

import numpy as np
import tifffile
from PIL import Image, ImageOps, PngImagePlugin

HERE = Path(__file__).parent
RANDOM = random.Random(1)
WIDTH, HEIGHT = 19, 17
PHOTOMETRIC, FILL_ORDER, ORIENTATION, PREDICTOR = 262, 266, 274, 317


def noise(mode: str, width: int = WIDTH) -> Image.Image:
    image = Image.frombytes("RGBA", (width, HEIGHT), RANDOM.randbytes(4 * width * HEIGHT))
    return image.convert("RGB").quantize() if mode == "P" else image.convert(mode)


def write_bitmap(name: str, depth: int, height: int, compression: int, table: bytes, data: bytes = b"") -> None:
    """Writes a kind of BMP that Pillow only reads."""
    data = data or RANDOM.randbytes((WIDTH * depth + 31) // 32 * 4 * HEIGHT)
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
    noise("RGB").save(HERE / "jpeg.tif", compression="jpeg", strip_size=300)
    noise("YCbCr").save(HERE / "jpeg-ycbcr.tif", compression="jpeg")
    noise("F").point(lambda value: value * 1.5 - 40).save(HERE / "float.tif")
    noise("CMYK").save(HERE / "cmyk.tif")
    noise("RGB").save(HERE / "big.tif", big_tiff=True)
    tifffile.imwrite(HERE / "premultiplied.tif", np.asarray(noise("RGBA")), extrasamples=["assocalpha"])
    tifffile.imwrite(HERE / "gray16.tif", pixels[..., 0].astype(np.uint16) * 2)
    noise("RGB").convert("LAB").save(HERE / "refused-lab.tif")
    noise("RGB").save(HERE / "refused-lzma.tif", compression="lzma")
    Image.new("L", (5000, 5000)).save(HERE / "refused-strip.tif", compression="tiff_lzw", strip_size=1 << 30)


def write_old_bitmaps_and_gifs() -> None:
    for depth, compression in ((8, 1), (4, 2)):
        # A run, four literal pixels, a skip of three, a run beyond the row, and the end of the row.
        row = b"\5%b\0\4%b\0\2\3\0\x09%b\0\0"
        rows = [row % tuple(map(RANDOM.randbytes, (1, depth // 2, 1))) for _ in range(HEIGHT)]
        write_bitmap(f"runs{depth}.bmp", depth, HEIGHT, compression, RANDOM.randbytes(4 << depth), b"".join(rows))
    header = struct.pack("<I4xIIHHHH", 0, 26 + 48, 12, WIDTH, HEIGHT, 1, 4)
    (HERE / "os2.bmp").write_bytes(b"BM" + header + RANDOM.randbytes(48 + 12 * HEIGHT))
    gif = encode(noise("P"), "GIF")
    (HERE / "no-palette.gif").write_bytes(gif[:10] + b"\0" + gif[11:13] + gif[13 + 3 * 256 :])


def encode(image: Image.Image, kind: str = "JPEG", **options) -> bytes:
    out = io.BytesIO()
    image.save(out, kind, **options)
    return out.getvalue()


def without(jpeg: bytes, marker: bytes) -> bytes:
    while (at := jpeg.find(marker, 0, jpeg.index(b"\xff\xda"))) >= 0:
        jpeg = jpeg[:at] + jpeg[at + 2 + int.from_bytes(jpeg[at + 2 : at + 4]) :]
    return jpeg


def write_photos() -> None:
    """Writes what phones, cameras and editors do although the standards say otherwise."""
    photo = noise("RGB")
    plain = encode(photo, subsampling=0)
    exif = Image.Exif()
    exif[ORIENTATION] = 6
    xmp = '<rdf:Description tiff:Orientation="8"/>'
    second_exif = b"\xff\xe1\0\x18Exif\0\0" + bytes(16)
    numbered = without(plain, b"\xff\xe0").replace(b"\1\x11\0\2\x11\1\3\x11\1", b"\0\x11\0\1\x11\1\2\x11\1")
    # A photo of 4:2:2 that was turned without loss has half the rows of colour.
    halved = encode(photo.resize((32, 32)), subsampling=1).replace(b"\0\x20\0\x20\3\1\x21", b"\0\x1d\0\x1e\3\1\x12")
    png = encode(photo, "PNG")
    files = {
        "scan-header.jpg": plain.replace(b"\3\x11\0\x3f\0", b"\3\x11\0\0\0"),
        "spare-in-header.jpg": plain.replace(b"\xff\xdb", b"\0\0\xff\0\xff\xff\xdb"),
        "spare-in-scan.jpg": encode(photo, restart_marker_blocks=1).replace(b"\xff\xd1", bytes(9) + b"\xff\xff\xd1"),
        "no-tables.jpg": without(plain, b"\xff\xc4"),
        "numbered-from-0.jpg": numbered.replace(b"\3\1\0\2\x11\3\x11", b"\3\0\0\1\x11\2\x11"),
        "rgb.jpg": encode(photo, keep_rgb=True),
        "half-height.jpg": halved,
        "half-height-turned.jpg": halved[:2] + encode(photo, exif=exif)[20:56] + halved[2:],
        "two-exifs.jpg": encode(photo, exif=exif).replace(b"\xff\xdb", second_exif + b"\xff\xdb", 1),
        "xmp.jpg": encode(photo, xmp=xmp.encode()),
        "exif-over-xmp.jpg": encode(photo, exif=exif, xmp=xmp.encode()),
        "lossy.webp": encode(photo, "WEBP"),
        "xmp.webp": encode(photo, "WEBP", xmp=xmp.encode()),
        "no-end.png": png[:-12],
    }
    raw = exif.tobytes()
    for name, key, text in (
        ("xmp.png", "XML:com.adobe.xmp", PngImagePlugin.iTXt(xmp, "en", "key")),
        ("hex-exif.png", "Raw profile type exif", f"\nexif\n{len(raw)}\n{raw.hex()}\n"),
    ):
        texts = PngImagePlugin.PngInfo()
        texts.add_text(key, text, zip=True)
        files[name] = encode(photo, "PNG", pnginfo=texts)
    for name, data in files.items():
        (HERE / name).write_bytes(data)


def main() -> None:
    write_bitmaps()
    write_gifs()
    write_tiffs()
    write_old_bitmaps_and_gifs()
    write_photos()
    with (HERE / "checksums.txt").open("w") as checksums:
        for file in sorted(HERE.iterdir()):
            if file.suffix not in (".py", ".txt") and not file.name.startswith("refused"):
                pixels = ImageOps.exif_transpose(Image.open(file)).convert("RGB")
                checksums.write(f"{file.name} {zlib.crc32(pixels.tobytes())}\n")


if __name__ == "__main__":
    main()

# SPDX-License-Identifier: Apache-2.0
"""Writes one smooth picture in several sizes and codings. Run it in this directory; it needs Pillow."""

import random

from PIL import Image

SEED = Image.frombytes("RGB", (6, 5), bytes(random.Random(1).choices(range(40, 216), k=90)))


def photo(width, height):
    return SEED.resize((width, height), Image.Resampling.BICUBIC)


small = photo(203, 149)
small.save("photo.png")
small.save("photo.webp", quality=95)
small.save("photo-lossless.webp", lossless=True)
small.save("photo-animated.webp", quality=95, save_all=True, append_images=[small.rotate(90)])
transparent = small.copy()
transparent.putalpha(128)
transparent.save("photo-alpha.webp", quality=95)
exif = Image.Exif()
exif[0x0112] = 6
small.transpose(Image.Transpose.ROTATE_90).save("photo-turned.webp", quality=95, exif=exif)
photo(1600, 1200).save("photo-2mp.webp", quality=80)
photo(400, 300).resize((1600, 1200), Image.Resampling.NEAREST).save("photo-2mp-lossless.webp", lossless=True)

# Fine detail, so that the AC coefficients matter.
detail = Image.frombytes("L", (50, 37), random.Random(2).randbytes(1850)).resize((200, 148), Image.Resampling.BICUBIC)
detail = Image.blend(detail.convert("RGB"), photo(200, 148), 0.5)
detail.save("detail-444.jpg", quality=95, progressive=True, subsampling=0)
detail.save("detail-420.jpg", quality=95, progressive=True, subsampling=2, restart_marker_blocks=7)
detail.save("detail-rgb.jpg", quality=95, progressive=True, subsampling=0, keep_rgb=True)
detail.convert("L").save("detail-gray.jpg", quality=95, progressive=True)

large = photo(8064, 6048)
large.save("photo-48mp.jpg", quality=50, optimize=True)
large.save("photo-48mp-progressive.jpg", quality=50, progressive=True)
photo(4032, 3024).save("photo-12mp.jpg", quality=50, optimize=True)

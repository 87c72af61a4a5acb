# SPDX-License-Identifier: Apache-2.0
"""Gives 8 bits to an ONNX network. The job's samples are the network's own input tensors."""

import math

from int8_convolutions import Convolutions
from int8_products import Products
from job import Job, UnsupportedError
from onnx_files import OnnxFile

# The first operator set with a scale for each channel.
OLDEST_OPSET = 13
# A transformer with a few convolutions, such as ViT, would lose accuracy in them and gain little.
MIN_CONVOLUTION_SHARE = 0.02


def convert(job: Job) -> None:
    file = OnnxFile(job.source, OLDEST_OPSET)
    if any("QuantizeLinear" in node.op_type for node in file.graph.node):
        raise UnsupportedError("it is quantized already")
    convolutions = Convolutions(file)
    weights = sum(math.prod(weight.dims) for weight in file.graph.initializer)
    has_convolutions = convolutions.count_weights() > MIN_CONVOLUTION_SHARE * weights
    if has_convolutions:
        convolutions.quantize(inputs for _, inputs in job.read_samples())
    if not Products(file).quantize() and not has_convolutions:
        raise UnsupportedError("it has no large matrix products or convolutions with FP32 weights")
    file.save(job.onnx_file)

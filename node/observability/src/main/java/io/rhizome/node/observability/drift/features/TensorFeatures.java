// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.drift.features;

import io.rhizome.node.executor.ByteStrings;
import io.rhizome.node.executor.SmallFloat;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.Tensors;
import io.rhizome.node.executor.image.ImageException;
import io.rhizome.node.executor.image.ImageTraits;
import io.rhizome.node.executor.image.MediaFormat;
import io.rhizome.node.executor.tasks.TaskOutputs;
import io.rhizome.node.observability.reports.drift.FeatureSums;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.node.serving.dispatch.tensors.InferenceCodec;
import io.rhizome.store.Datatype;
import io.rhizome.store.Manifest;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.Optional;
import java.util.function.IntToDoubleFunction;
import java.util.random.RandomGenerator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The features of the tensors of a request or an answer. One row stands for a batch, because rows
 * that are sent together are not independent.
 */
public final class TensorFeatures {
  private static final int MAX_TENSORS = 64;

  /** Wider outputs are pixels or the like, and not the scores of classes. */
  private static final int MAX_CLASSES = 32_768;

  /** An element of the output {@code classification}: score, index, and perhaps a label. */
  private static final Pattern CLASS =
      Pattern.compile("(-?\\d+(?:\\.\\d+)?(?:[eE][-+]?\\d+)?):(\\d{1,9})(?::(.*))?");

  private final FeatureSums sums;
  private final RandomGenerator random;

  public TensorFeatures(FeatureSums sums, RandomGenerator random) {
    this.sums = sums;
    this.random = random;
  }

  public void addInputs(byte[] request) throws MalformedException {
    for (Tensor input :
        InferenceCodec.decode(request).inputs().stream().limit(MAX_TENSORS).toList()) {
      add(input, false);
    }
  }

  /** Adds the outputs that have raw contents, as those of all nodes do. */
  public void addOutputs(ModelInferResponse response) throws MalformedException {
    int count = Math.min(response.getOutputsCount(), response.getRawOutputContentsCount());
    for (int i = 0; i < Math.min(count, MAX_TENSORS); i++) {
      ModelInferResponse.InferOutputTensor output = response.getOutputs(i);
      add(
          new Tensor(
              output.getName(),
              Datatype.valueOf(output.getDatatype()),
              output.getShapeList(),
              response.getRawOutputContents(i).asReadOnlyByteBuffer()),
          true);
    }
  }

  private void add(Tensor tensor, boolean output) throws MalformedException {
    ByteBuffer data = tensor.data().slice().order(ByteOrder.LITTLE_ENDIAN);
    long elements = Tensors.elements(tensor.shape());
    boolean strings = tensor.datatype() == Datatype.BYTES;
    if (elements < 0
        || elements
            > data.remaining() / (strings ? Integer.BYTES : tensor.datatype().elementBytes())) {
      throw new MalformedException(
          "tensor '%s' has too few values for its shape %s"
              .formatted(tensor.name(), tensor.shape()));
    }
    if (elements == 0) {
      sums.addNumber(tensor.name() + " length", 0);
      return;
    }
    // A list of strings is a batch, and so is the first of several dimensions.
    int rows =
        tensor.shape().size() > (strings ? 0 : 1) ? Math.toIntExact(tensor.shape().get(0)) : 1;
    int width = (int) elements / rows;
    int first = random.nextInt(rows) * width;
    if (strings) {
      for (int i = 0; i < first; i++) {
        var _ = ByteStrings.next(data);
      }
      addString(tensor.name(), ByteStrings.next(data), output);
    } else {
      addNumbers(tensor, width, i -> read(tensor.datatype(), data, first + i), output);
    }
  }

  private void addNumbers(Tensor tensor, int width, IntToDoubleFunction element, boolean output) {
    VectorFeatures.add(tensor.name(), width, element, sums);
    boolean whole = !tensor.datatype().name().contains("F");
    if (whole && width == 1) {
      long value = (long) element.applyAsDouble(0);
      sums.addLabel(
          tensor.name(),
          value,
          output && value >= 0 && value < MAX_CLASSES ? Long.toString(value) : "");
    } else if (output
        && !whole
        && width > 1
        && width <= MAX_CLASSES
        && tensor.shape().size() <= 2
        && !tensor.name().equals(TaskOutputs.EMBEDDING)) {
      VectorFeatures.addTop(tensor.name(), width, element, sums);
    }
  }

  private void addString(String name, ByteBuffer element, boolean output) {
    int bytes = element.remaining();
    Optional<MediaFormat> format = MediaFormat.of(element);
    String text =
        StandardCharsets.UTF_8
            .decode(element.slice(element.position(), Math.min(bytes, TextFeatures.MAX_CHARS_READ)))
            .toString();
    Matcher top = CLASS.matcher(text);
    // A text may begin with the letters of a format, but files also have bytes of zero.
    if (format.isPresent() && text.indexOf(0) >= 0) {
      addFile(name, format.get(), element);
    } else if (output && name.equals(Manifest.CLASSIFICATION) && top.matches()) {
      sums.addLabel(
          name,
          Long.parseLong(top.group(2)),
          Objects.requireNonNullElse(top.group(3), top.group(2)));
      sums.addNumber(name + " confidence", Double.parseDouble(top.group(1)));
    } else {
      TextFeatures.add(name, text, bytes, sums);
    }
  }

  private void addFile(String name, MediaFormat format, ByteBuffer file) {
    TextFeatures.addSize(name, file.remaining(), sums);
    sums.addLabel(name + " format", format.name().hashCode(), format.name());
    if (format.isImage()) {
      try {
        ImageTraits.of(file).forEach((trait, value) -> sums.addNumber(name + " " + trait, value));
        sums.addNumber(name + " unreadable", 0);
      } catch (ImageException e) {
        sums.addNumber(name + " unreadable", 1);
      }
    }
  }

  private static double read(Datatype datatype, ByteBuffer data, int index) {
    int at = index * datatype.elementBytes();
    return switch (datatype) {
      case BOOL, UINT8, BYTES -> Byte.toUnsignedInt(data.get(at));
      case INT8 -> data.get(at);
      case UINT16 -> data.getChar(at);
      case INT16 -> data.getShort(at);
      case UINT32 -> (double) Integer.toUnsignedLong(data.getInt(at));
      case INT32 -> data.getInt(at);
      case INT64 -> (double) data.getLong(at);
      case UINT64 -> 2.0 * (data.getLong(at) >>> 1) + (data.getLong(at) & 1);
      case FP16 -> SmallFloat.FP16.decode(data.getShort(at));
      case BF16 -> SmallFloat.BF16.decode(data.getShort(at));
      case FP32 -> data.getFloat(at);
      case FP64 -> data.getDouble(at);
    };
  }
}

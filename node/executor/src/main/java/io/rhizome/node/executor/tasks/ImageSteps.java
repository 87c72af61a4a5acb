// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tasks;

import io.rhizome.node.executor.ByteStrings;
import io.rhizome.node.executor.Ffmpeg;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.JoinedOutputs;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.image.ImageException;
import io.rhizome.node.executor.image.ImageSize;
import io.rhizome.node.executor.steps.DecodedImages;
import io.rhizome.node.executor.steps.ImageMemory;
import io.rhizome.node.executor.steps.Preprocess;
import io.rhizome.store.Datatype;
import io.rhizome.store.Manifest;
import io.rhizome.store.TaskSpec;
import io.rhizome.store.TensorSpec;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.OptionalLong;

/** Converts images to a model's only input with the declared steps. */
public final class ImageSteps implements ModelTask {
  /** A PNG of one gray pixel. */
  private static final byte[] PIXEL =
      Base64.getDecoder()
          .decode(
              "iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAAAAAA6fptVAAAACklEQVR42mNgAAAAAgAB5Sfe/AAAAABJRU5E"
                  + "rkJggg==");

  static final String IMAGE = "image";

  /** The tensor bytes of one model call: six colour images of 224 by 224 pixels. */
  private static final long BYTES_PER_CALL = 4 << 20;

  private final TensorSpec encoded;
  private final TensorSpec input;
  private final Preprocess steps;
  private final ImageMemory memory;

  /**
   * True for a task, which answers each image by itself. Declared steps may feed a clip's frames.
   */
  private final boolean unrelatedImages;

  private ImageSteps(Manifest manifest, TensorSpec input, Preprocess steps, ImageMemory memory) {
    this.encoded = manifest.clientInputs().get(0);
    this.input = input;
    this.unrelatedImages = manifest.task() != null && input.hasAnyBatch();
    this.steps = steps;
    this.memory = memory;
  }

  /**
   * Reads the steps of a manifest; {@link IllegalArgumentException} names the one that is wrong.
   *
   * @param memory the process-wide budget for decoding images
   */
  public static ImageSteps of(Manifest manifest, ImageMemory memory) {
    return of(
        manifest, Preprocess.compile(manifest.preprocess(), manifest.inputs().get(0)), memory);
  }

  /** Tests whether the node decodes a model's images, so that it can take a raw frame too. */
  public static boolean areDeclaredBy(Manifest manifest) {
    TaskSpec task = manifest.task();
    return task == null
        ? !manifest.preprocess().isEmpty()
        : task.inputs().size() == 1 && task.inputs().get(0).name().equals(IMAGE);
  }

  /** Loads the steps from a repository's image processor configuration. */
  static ImageSteps load(TaskFiles files, Manifest manifest, ImageMemory memory)
      throws IOException {
    return of(manifest, ImageProcessor.compile(files, manifest.inputs().get(0)), memory);
  }

  static ImageSteps of(Manifest manifest, Preprocess steps, ImageMemory memory) {
    return new ImageSteps(manifest, manifest.inputs().get(0), steps, memory);
  }

  /** As {@link #load}, for a model that has further inputs besides that of the pixels. */
  static ImageSteps loadFor(
      TensorSpec input, TaskFiles files, Manifest manifest, ImageMemory memory) throws IOException {
    return new ImageSteps(manifest, input, ImageProcessor.compile(files, input), memory);
  }

  /** Returns how many images run in one part. */
  int rowsPerPart(ModelCalls model) {
    return (int) model.rowsPerPart(RowCost.rowsWithin(BYTES_PER_CALL, steps.maxTensorBytes()));
  }

  /** The encoded input of a task; {@link IllegalArgumentException} if the model takes no images. */
  static TensorSpec describe(TaskFiles files, List<TensorSpec> inputs) throws IOException {
    if (inputs.size() != 1 || inputs.get(0).shape().size() != 4) {
      throw new IllegalArgumentException("its inputs " + inputs + " are not one batch of images");
    }
    var _ = ImageProcessor.compile(files, inputs.get(0));
    return new TensorSpec(IMAGE, Datatype.BYTES, inputs.get(0).shape().subList(0, 1));
  }

  @Override
  public List<Tensor> run(List<Tensor> inputs, ModelCalls model) throws InferenceException {
    return run(inputs, model, (first, sizes, outputs) -> outputs);
  }

  /**
   * Converts the model's outputs, given the first image's row in the request, and the original
   * sizes.
   */
  @FunctionalInterface
  interface Answer<T> {
    T of(int first, List<ImageSize> sizes, List<Tensor> outputs) throws InferenceException;
  }

  /** Decodes the images, runs the model and converts its outputs, in parts if that is allowed. */
  List<Tensor> run(List<Tensor> inputs, ModelCalls model, Answer<List<Tensor>> answer)
      throws InferenceException {
    List<ByteBuffer> files = ByteStrings.elements(inputs.get(0));
    int rows = rowsPerPart(model);
    boolean maySplit = unrelatedImages || model.hasIndependentRows();

    if (files.size() <= rows || !maySplit) {
      return run(files, 0, model, answer);
    }
    requireFewEnough(files);
    JoinedOutputs joined = new JoinedOutputs(files.size());
    model.runParts(
        (files.size() + rows - 1) / rows,
        i -> {
          List<ByteBuffer> part = files.subList(i * rows, Math.min(files.size(), (i + 1) * rows));
          if (joined.isJoinable()) {
            joined.add(i, part.size(), run(part, i * rows, model, answer));
          }
        });
    return joined.isJoinable() ? joined.join() : run(files, 0, model, answer);
  }

  /** Fails if a request that runs in parts has too many images. */
  void requireFewEnough(List<ByteBuffer> files) throws InferenceException {
    if (files.size() > Preprocess.MAX_IMAGES) {
      throw new InferenceException(
          InferenceException.Code.INVALID_ARGUMENT,
          "input '%s': %d images; at most %d per request are allowed"
              .formatted(encoded.name(), files.size(), Preprocess.MAX_IMAGES));
    }
  }

  /** Does the same for a part of a request, which begins with the image of index {@code first}. */
  <T> T run(List<ByteBuffer> files, int first, ModelCalls model, Answer<T> answer)
      throws InferenceException {
    try (DecodedImages images = steps.decode(files, first, memory)) {
      ByteBuffer elements =
          input.datatype() == Datatype.FP16
              ? FloatTensors.halve(images.elements())
              : images.elements();
      Tensor pixels = new Tensor(input.name(), input.datatype(), images.shape(), elements);
      return answer.of(first, images.sizes(), model.run(List.of(pixels)));
    } catch (ImageException e) {
      String message = "input '" + encoded.name() + "': " + e.getMessage();
      throw new InferenceException(Ffmpeg.codeOf(e), e.detail(), message, e);
    }
  }

  @Override
  public RowCost rowCost(List<Tensor> tensors) {
    Tensor pixels = tensors.get(0);
    long imageBytes = pixels.data().remaining() / Math.max(1, pixels.shape().get(0));
    return new RowCost(RowCost.rowsWithin(BYTES_PER_CALL, imageBytes), 0);
  }

  @Override
  public OptionalLong costClass(long rowBytes) {
    return steps.isSizeFixed() ? OptionalLong.of(0) : OptionalLong.empty();
  }

  @Override
  public List<Tensor> example() {
    long count = Math.max(1, encoded.shape().get(0));
    return List.of(
        ByteStrings.tensor(
            encoded.name(), List.of(count), Collections.nCopies((int) count, PIXEL)));
  }
}

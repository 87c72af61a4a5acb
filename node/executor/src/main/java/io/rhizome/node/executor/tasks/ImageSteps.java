// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tasks;

import io.rhizome.node.executor.ByteStrings;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.steps.DecodedImages;
import io.rhizome.node.executor.steps.ImageException;
import io.rhizome.node.executor.steps.ImageMemory;
import io.rhizome.node.executor.steps.ImageSize;
import io.rhizome.node.executor.steps.Preprocess;
import io.rhizome.store.Datatype;
import io.rhizome.store.Manifest;
import io.rhizome.store.ProcessingStep;
import io.rhizome.store.TensorSpec;
import java.io.IOException;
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

  private static final String IMAGE = "image";

  private final TensorSpec encoded;
  private final TensorSpec input;
  private final Preprocess steps;
  private final ImageMemory memory;

  private ImageSteps(TensorSpec encoded, TensorSpec input, Preprocess steps, ImageMemory memory) {
    this.encoded = encoded;
    this.input = input;
    this.steps = steps;
    this.memory = memory;
  }

  /**
   * Reads the steps of a manifest; {@link IllegalArgumentException} names the one that is wrong.
   *
   * @param memory the process-wide budget for decoding images
   */
  public static ImageSteps of(Manifest manifest, ImageMemory memory) {
    return of(manifest, manifest.preprocess(), memory);
  }

  /** Loads the steps from a repository's image processor configuration. */
  static ImageSteps load(TaskFiles files, Manifest manifest, ImageMemory memory)
      throws IOException {
    return of(manifest, ImageProcessor.steps(files), memory);
  }

  private static ImageSteps of(Manifest manifest, List<ProcessingStep> steps, ImageMemory memory) {
    TensorSpec input = manifest.inputs().get(0);
    return new ImageSteps(
        manifest.clientInputs().get(0), input, Preprocess.compile(steps, input), memory);
  }

  /** The encoded input of a task; {@link IllegalArgumentException} if the model takes no images. */
  static TensorSpec describe(TaskFiles files, List<TensorSpec> inputs) throws IOException {
    if (inputs.size() != 1 || inputs.get(0).shape().size() != 4) {
      throw new IllegalArgumentException("its inputs " + inputs + " are not one batch of images");
    }
    Preprocess unused = Preprocess.compile(ImageProcessor.steps(files), inputs.get(0));
    return new TensorSpec(IMAGE, Datatype.BYTES, inputs.get(0).shape().subList(0, 1));
  }

  @Override
  public Request prepare(List<Tensor> inputs) throws InferenceException {
    try {
      return new Request(
          input.name(), steps.decode(ByteStrings.elements(inputs.get(0)), memory), given -> given);
    } catch (ImageException e) {
      String message = "input '" + encoded.name() + "': " + e.getMessage();
      throw new InferenceException(Code.INVALID_ARGUMENT, message, e);
    }
  }

  /** Decoded images, and the function that converts the model's outputs. */
  static final class Request implements PreparedRequest {
    private final String input;
    private final DecodedImages images;
    private final Answer answer;

    private Request(String input, DecodedImages images, Answer answer) {
      this.input = input;
      this.images = images;
      this.answer = answer;
    }

    /** Returns a request with the same images and another output conversion. */
    Request answering(Answer other) {
      return new Request(input, images, other);
    }

    /** Returns the original image sizes. */
    List<ImageSize> sizes() {
      return images.sizes();
    }

    @Override
    public List<Tensor> tensors() {
      return List.of(new Tensor(input, Datatype.FP32, images.shape(), images.elements()));
    }

    @Override
    public List<Tensor> answer(List<Tensor> outputs) throws InferenceException {
      return answer.of(outputs);
    }

    @Override
    public void close() {
      images.close();
    }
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

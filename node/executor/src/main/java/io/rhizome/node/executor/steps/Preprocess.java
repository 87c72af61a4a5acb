// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.steps;

import io.rhizome.node.executor.image.EncodedImage;
import io.rhizome.node.executor.image.ImageException;
import io.rhizome.node.executor.image.ImageSize;
import io.rhizome.node.executor.image.NeighbourResampling;
import io.rhizome.node.executor.image.Resampling;
import io.rhizome.node.executor.image.StreamedJpeg;
import io.rhizome.node.executor.image.StripPixels;
import io.rhizome.node.executor.image.YuvImage;
import io.rhizome.node.executor.image.YuvPixels;
import io.rhizome.store.Datatype;
import io.rhizome.store.ProcessingStep;
import io.rhizome.store.TensorSpec;
import java.awt.Rectangle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.FloatBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Converts image files, or {@link YuvImage}s, to an FP32 input of rank 4. Thread-safe.
 *
 * <pre>
 * decode(gray|rgb)           first; samples are 0 to 255
 * resize(HEIGHT,WIDTH)       stretches the image to that size
 * resize(SHORTEST)           keeps the aspect; needs a crop
 * fit(SHORTEST,LONGEST)      keeps the aspect; the longest side may make the shortest one shorter
 * crop(HEIGHT,WIDTH)         keeps the middle
 * scale(FACTOR)              multiplies, as in scale(1/255)
 * normalize(MEAN...,STD...)  subtracts, then divides; one of each for each channel
 * layout(CHW|HWC)            last; default CHW
 * </pre>
 *
 * <p>One resize or fit is needed. It is antialiased if the image shrinks, and bilinear, or bicubic
 * if that is its last argument. After fit, images of one request must have equal sizes.
 *
 * <p>A photograph is turned upright by its EXIF or XMP orientation. Samples are the file's own, as
 * training pipelines see them: gamma and colour profiles are not applied, and alpha is dropped, not
 * blended. Most JPEGs are resized while they are decoded; see {@link StreamedJpeg}. Another image
 * that is too large for the memory is decoded in strips; see {@link StripPixels}.
 */
public final class Preprocess {
  private static final String LIST = "preprocess";

  /** The maximum size of a request's images as tensors. */
  private static final long MAX_REQUEST_BYTES = 16L << 20;

  /**
   * The limits for a strip of an image. A request takes the first for which the node has memory.
   */
  private static final long[] STRIP_BYTES = {EncodedImage.MAX_WHOLE_BYTES, 16L << 20, 4L << 20};

  /** The maximum tensor size of a letterbox: 1,920 by 1,088 pixels in colour. */
  private static final long MAX_LETTERBOX_BYTES = 24L << 20;

  /** The maximum number of images in a request. */
  public static final int MAX_IMAGES = 256;

  private final boolean rgb;
  private final Scaling scaling;
  private final ImageLibrary library;
  private final double[] factors;
  private final double[] offsets;
  private final boolean channelsFirst;

  private Preprocess(Compiler compiled, Scaling scaling, ImageLibrary library) {
    this.rgb = compiled.factors.length == 3;
    this.scaling = scaling;
    this.library = library;
    this.factors = compiled.factors;
    this.offsets = compiled.offsets;
    this.channelsFirst = compiled.channelsFirst;
  }

  /**
   * Reads declared steps; {@link IllegalArgumentException} names the step and the field that is
   * wrong, or how the result differs from the input.
   */
  public static Preprocess compile(List<ProcessingStep> steps, TensorSpec input) {
    return compile(steps, input, ImageLibrary.TORCHVISION);
  }

  /** Does the same for steps that come from the settings of that library. */
  public static Preprocess compile(
      List<ProcessingStep> steps, TensorSpec input, ImageLibrary library) {
    Compiler compiler = new Compiler();
    for (int i = 0; i < steps.size(); i++) {
      compiler.add(i, steps.get(i), i == steps.size() - 1);
    }
    Scaling scaling = compiler.scaling;
    if (scaling == null) {
      throw new IllegalArgumentException("preprocess: resize(HEIGHT,WIDTH) is missing");
    }
    if (!scaling.isFixed() && scaling.longest() == 0) {
      throw new IllegalArgumentException(
          "preprocess: resize(SHORTEST) needs crop(HEIGHT,WIDTH) after it");
    }
    Preprocess compiled = new Preprocess(compiler, scaling, library);
    long batch = Math.max(1, input.shape().get(0));
    List<Long> shape = compiled.shape(batch, scaling.maxSize());
    if (compiled.elementBytes(scaling.maxSize()) > MAX_REQUEST_BYTES) {
      throw new IllegalArgumentException(
          "preprocess gives images of %d bytes, at most %d are allowed"
              .formatted(compiled.elementBytes(scaling.maxSize()), MAX_REQUEST_BYTES));
    }
    if (input.datatype() != Datatype.FP32 || !input.accepts(shape)) {
      throw new IllegalArgumentException(
          "preprocess gives FP32" + shape + ", which does not fit the input " + input);
    }
    if (batch > compiled.maxImages()) {
      throw new IllegalArgumentException(
          "preprocess takes at most " + compiled.maxImages() + " images a request: " + input);
    }
    return compiled;
  }

  /**
   * Returns steps that fit an image into a frame, with channels first and samples from 0 to 1.
   * Throws {@link IllegalArgumentException} if the frame is too large.
   */
  public static Preprocess letterbox(Letterbox box, boolean rgb) {
    Compiler compiler = new Compiler();
    List<ProcessingStep> steps =
        ProcessingStep.parseAll("decode(%s) scale(1/255)".formatted(rgb ? "rgb" : "gray"));
    for (int i = 0; i < steps.size(); i++) {
      compiler.add(i, steps.get(i), false);
    }
    Preprocess compiled = new Preprocess(compiler, Scaling.of(box), ImageLibrary.TORCHVISION);
    ImageSize frame = compiled.scaling.maxSize();
    if (compiled.elementBytes(frame) > MAX_LETTERBOX_BYTES) {
      throw new IllegalArgumentException(
          "its input has %s, at most 2 million pixels are allowed; export it with a smaller imgsz"
              .formatted(frame));
    }
    return compiled;
  }

  /** Returns whether all images are converted to the same size. */
  public boolean isSizeFixed() {
    return scaling.isFixed();
  }

  /** Returns the bytes of the largest tensor that one image can become. */
  public long maxTensorBytes() {
    return elementBytes(scaling.maxSize());
  }

  /** Returns the input shape for a batch of images. */
  private List<Long> shape(long images, ImageSize size) {
    long channels = factors.length;
    long height = size.height();
    long width = size.width();
    return channelsFirst
        ? List.of(images, channels, height, width)
        : List.of(images, height, width, channels);
  }

  /** Returns the tensor size of one image. */
  private long elementBytes(ImageSize size) {
    return factors.length * size.pixels() * Float.BYTES;
  }

  /**
   * Returns the image limit per request: at most 256 images and 16 MiB of tensor, but at least 1.
   */
  private int maxImages() {
    return (int)
        Math.max(1, Math.min(MAX_IMAGES, MAX_REQUEST_BYTES / elementBytes(scaling.maxSize())));
  }

  /**
   * Decodes images into an input tensor. First validates all images and reserves their memory,
   * blocking until it is free.
   *
   * @throws ImageException with the zero-based index of the rejected image and the reason
   */
  public DecodedImages decode(List<ByteBuffer> images, ImageMemory memory) throws ImageException {
    return decode(images, 0, memory);
  }

  /** Decodes a part of a request. Errors count its images from {@code first}. */
  public DecodedImages decode(List<ByteBuffer> images, int first, ImageMemory memory)
      throws ImageException {
    if (images.size() > maxImages()) {
      throw new ImageException(
          "%d images; at most %d per request are allowed".formatted(images.size(), maxImages()));
    }
    List<EncodedImage> parsed = new ArrayList<>(images.size());
    for (int i = 0; i < images.size(); i++) {
      parsed.add(parse(first + i, images.get(i)));
    }
    List<ImageSize> sizes = parsed.stream().map(ImageSize::of).toList();
    ImageSize seen = seen(sizes);
    long stripBytes = stripBytes(parsed, seen, memory);
    long nativeBytes = 0;
    for (EncodedImage image : parsed) {
      nativeBytes = Math.max(nativeBytes, StripPixels.nativeBytes(image, stripBytes));
    }
    ImageMemory.Lease lease = memory.reserve(peakBytes(parsed, seen, stripBytes), nativeBytes);
    boolean good = false;
    try {
      ByteBuffer elements = lease.buffer((int) (images.size() * elementBytes(seen)));
      FloatBuffer samples = elements.order(ByteOrder.LITTLE_ENDIAN).asFloatBuffer();
      for (int i = 0; i < parsed.size(); i++) {
        Resampling.Target target = scaling.target(sizes.get(i), library);
        EncodedImage image = parsed.get(i);
        if (image.coding() == EncodedImage.Coding.RAW && scaling.letterbox() != null) {
          putFramed(
              new YuvPixels(YuvImage.parse(image.file()), target.scaled(), rgb), seen, samples);
        } else {
          put(scaled(first + i, image, stripBytes, target), target.kept(), seen, samples);
        }
      }
      lease.keep(elements.capacity());
      good = true;
      return new DecodedImages(shape(images.size(), seen), sizes, elements, lease);
    } finally {
      if (!good) {
        lease.close();
      }
    }
  }

  /** Returns the size after scaling and cropping, which must be equal for all images. */
  private ImageSize seen(List<ImageSize> images) throws ImageException {
    ImageSize first = scaling.maxSize();
    for (int i = 0; i < images.size(); i++) {
      ImageSize scaled = scaling.scaled(images.get(i), library);
      ImageSize seen = scaling.croppedSize(scaled);
      first = i == 0 ? seen : first;
      if (!seen.equals(first)) {
        throw new ImageException(
                "%s, a different aspect ratio than image 0: send them in separate requests"
                    .formatted(images.get(i)))
            .ofImage(i);
      }
    }
    return first;
  }

  private long stripBytes(List<EncodedImage> images, ImageSize seen, ImageMemory memory)
      throws ImageException {
    for (long bytes : STRIP_BYTES) {
      if (memory.allows(peakBytes(images, seen, bytes))) {
        return bytes;
      }
    }
    return STRIP_BYTES[STRIP_BYTES.length - 1];
  }

  /** Returns the peak memory: the tensor plus the working memory of the largest image. */
  private long peakBytes(List<EncodedImage> images, ImageSize seen, long stripBytes)
      throws ImageException {
    long most = 0;
    for (EncodedImage image : images) {
      long working =
          isStreamed(image)
              ? StreamedJpeg.workingBytes(image)
              : StripPixels.workingBytes(image, stripBytes);
      most = Math.max(most, working + elementBytes(seen));
    }
    return images.size() * elementBytes(seen) + most;
  }

  private static EncodedImage parse(int index, ByteBuffer image) throws ImageException {
    try {
      return EncodedImage.parseInput(image);
    } catch (ImageException e) {
      throw e.ofImage(index);
    }
  }

  private boolean isStreamed(EncodedImage image) {
    return scaling.letterbox() == null && StreamedJpeg.supports(image);
  }

  /** Decodes an image, turns it upright, scales it and crops it. */
  private float[][] scaled(int index, EncodedImage image, long stripBytes, Resampling.Target target)
      throws ImageException {
    try {
      if (image.coding() == EncodedImage.Coding.RAW) {
        return YuvPixels.resize(YuvImage.parse(image.file()), target, rgb);
      }
      if (isStreamed(image)) {
        return StreamedJpeg.resize(image, target, rgb);
      }
      return scaling.letterbox() == null
          ? Resampling.resize(StripPixels.of(image, stripBytes, rgb), target)
          : NeighbourResampling.resize(
              StripPixels.of(image.asInOpenCv(), stripBytes, rgb),
              target.scaled().height(),
              target.scaled().width());
    } catch (ImageException e) {
      throw e.ofImage(index);
    }
  }

  /**
   * Writes an image that is scaled as it is read into a letterbox, which has its channels first.
   */
  private void putFramed(YuvPixels image, ImageSize seen, FloatBuffer into) {
    int top = (seen.height() - image.height()) / 2;
    int left = (seen.width() - image.width()) / 2;
    float factor = (float) factors[0];
    float[][] row = new float[factors.length][image.width()];
    float[] gray = new float[seen.width()];
    Arrays.fill(gray, (float) (Letterbox.GRAY * factors[0]));
    float[] line = gray.clone();
    int start = into.position();
    for (int y = 0; y < seen.height(); y++) {
      boolean inside = y >= top && y < top + image.height();
      if (inside) {
        image.readRow(y - top, row);
      }
      for (int c = 0; c < row.length; c++) {
        if (inside) {
          multiply(row[c], factor);
          System.arraycopy(row[c], 0, line, left, image.width());
        }
        into.put(start + (c * seen.height() + y) * seen.width(), inside ? line : gray);
      }
    }
    into.position(start + row.length * (int) seen.pixels());
  }

  private static void multiply(float[] samples, float factor) {
    for (int x = 0; x < samples.length; x++) {
      samples[x] *= factor;
    }
  }

  /** Computes in 64 bits, so that each sample is rounded once. */
  private static void scale(float[] samples, double factor, double offset) {
    for (int x = 0; x < samples.length; x++) {
      samples[x] = (float) (samples[x] * factor + offset);
    }
  }

  /** Writes the kept pixels row by row. A letterbox has them in its middle. */
  private void put(float[][] channels, Rectangle kept, ImageSize seen, FloatBuffer into) {
    int top = (kept.height - seen.height()) / 2;
    int left = (kept.width - seen.width()) / 2;
    int columns = Math.min(kept.width, seen.width());
    int start = into.position();
    float[] line = new float[seen.width()];
    for (int c = 0; c < channels.length; c++) {
      for (int y = 0; y < seen.height(); y++) {
        Arrays.fill(line, Letterbox.GRAY);
        if (top + y >= 0 && top + y < kept.height) {
          int from = (top + y) * kept.width + Math.max(0, left);
          System.arraycopy(channels[c], from, line, Math.max(0, -left), columns);
        }
        scale(line, factors[c], offsets[c]);
        if (channelsFirst) {
          into.put(start + (c * seen.height() + y) * line.length, line);
        } else {
          for (int x = 0; x < line.length; x++) {
            into.put(start + (y * line.length + x) * channels.length + c, line[x]);
          }
        }
      }
    }
    into.position(start + channels.length * (int) seen.pixels());
  }

  /** Accumulates the steps. Folds scale and normalize into one factor and offset per channel. */
  private static final class Compiler {
    private static final List<String> OPS =
        List.of("decode", "resize", "fit", "crop", "scale", "normalize", "layout");

    double[] factors = {};
    double[] offsets = {};
    @Nullable Scaling scaling;
    boolean channelsFirst = true;

    void add(int index, ProcessingStep step, boolean last) {
      if ((index == 0) != step.op().equals("decode")) {
        throw new IllegalArgumentException(
            "preprocess[%d]: expected decode(gray) or decode(rgb) first and only there, got %s"
                .formatted(index, step));
      }
      switch (step.op()) {
        case "decode" -> decode(new StepArguments(LIST, index, step, "decode(gray|rgb)"));
        case "resize" ->
            size(new StepArguments(LIST, index, step, "resize(HEIGHT,WIDTH)"), Scaling::resize);
        case "fit" ->
            size(new StepArguments(LIST, index, step, "fit(SHORTEST,LONGEST)"), Scaling::fit);
        case "crop" -> crop(new StepArguments(LIST, index, step, "crop(HEIGHT,WIDTH)"));
        case "scale" -> scale(new StepArguments(LIST, index, step, "scale(FACTOR)"));
        case "normalize" ->
            normalize(new StepArguments(LIST, index, step, "normalize(MEAN...,STD...)"));
        case "layout" -> layout(new StepArguments(LIST, index, step, "layout(CHW|HWC)"), last);
        default ->
            throw new IllegalArgumentException(
                "preprocess[%d]: unknown step '%s'; known: %s".formatted(index, step.op(), OPS));
      }
    }

    private void decode(StepArguments arguments) {
      arguments.requireCount(1);
      boolean rgb = arguments.oneOf(0, "colour", List.of("gray", "rgb")).equals("rgb");
      factors = new double[rgb ? 3 : 1];
      Arrays.fill(factors, 1);
      offsets = new double[factors.length];
    }

    private void size(StepArguments arguments, Function<StepArguments, Scaling> reading) {
      if (scaling != null) {
        throw arguments.invalidField("step", "one resize", "a second");
      }
      scaling = reading.apply(arguments);
    }

    private void crop(StepArguments arguments) {
      if (scaling == null || scaling.crop() != null) {
        throw arguments.invalidField("step", "to come once, after resize", "another order");
      }
      scaling = scaling.crop(arguments);
    }

    private void scale(StepArguments arguments) {
      arguments.requireCount(1);
      double factor = arguments.number(0, "factor");
      for (int c = 0; c < factors.length; c++) {
        factors[c] *= factor;
        offsets[c] *= factor;
      }
    }

    private void normalize(StepArguments arguments) {
      int channels = factors.length;
      arguments.requireCount(2 * channels);
      for (int c = 0; c < channels; c++) {
        double mean = arguments.number(c, "mean");
        double deviation = arguments.number(channels + c, "std");
        if (deviation <= 0) {
          throw arguments.invalidField("std", "a number above 0", String.valueOf(deviation));
        }
        factors[c] /= deviation;
        offsets[c] = (offsets[c] - mean) / deviation;
      }
    }

    private void layout(StepArguments arguments, boolean last) {
      arguments.requireCount(1);
      if (!last) {
        throw arguments.invalidField("step", "to be the last", "steps after it");
      }
      channelsFirst = arguments.oneOf(0, "order", List.of("CHW", "HWC")).equals("CHW");
    }
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tasks;

import static io.rhizome.node.executor.tasks.ImageProcessorKind.BICUBIC;
import static io.rhizome.node.executor.tasks.ImageProcessorKind.BILINEAR;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.node.executor.steps.ImageLibrary;
import io.rhizome.node.executor.steps.Preprocess;
import io.rhizome.store.ProcessingStep;
import io.rhizome.store.TensorSpec;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Translates a repository's image processor configuration into preprocessing steps. */
final class ImageProcessor {
  static final List<String> FILES =
      List.of(TaskFiles.CONFIG, TaskFiles.PREPROCESSOR, TaskFiles.PROCESSOR);

  /** ConvNeXt processors crop the margins below this size. */
  private static final int SMALL = 384;

  private static final double DEFAULT_CROP = 224 / 256.0;
  private static final double POOLFORMER_CROP = 0.9;
  private static final double BYTE = 1 / 255.0;
  private static final int CHANNELS = 3;
  private static final String SIZE = "size";

  /** The size in the file of a converted timm model. */
  private static final String TIMM_SIZE = "timm_size";

  private static final String CROP_SHARE = "crop_pct";

  private final ImageProcessorKind kind;
  private final ModelSettings config;

  private ImageProcessor(TaskFiles files) throws IOException {
    ModelSettings own = files.preprocessor("image_processor");
    this.kind = kind(own, files.settings(TaskFiles.CONFIG));
    this.config = kind.complete(own);
  }

  private static ImageProcessorKind kind(ModelSettings own, ModelSettings model) {
    String key =
        own.has("image_processor_type") ? "image_processor_type" : "feature_extractor_type";
    Optional<ImageProcessorKind> kind =
        own.has(key)
            ? ImageProcessorKind.ofClass(own.text(key, ""))
            : ImageProcessorKind.ofModelType(model.text("model_type", ""));
    if (kind.isEmpty()) {
      own.refuse(key, "this processor is not supported; declare its steps with --preprocess");
    }
    return kind.orElse(ImageProcessorKind.UNKNOWN);
  }

  /** Returns the steps. Throws {@link IllegalArgumentException} for an unsupported field value. */
  static List<ProcessingStep> steps(TaskFiles files) throws IOException {
    ImageProcessor processor = new ImageProcessor(files);
    processor.requireSupported();
    return ProcessingStep.parseAll("decode(rgb) " + processor.sizes() + processor.colours());
  }

  /** Compiles the steps for a model's input, with the rounding of the processor. */
  static Preprocess compile(TaskFiles files, TensorSpec input) throws IOException {
    ImageLibrary library =
        switch (new ImageProcessor(files).kind) {
          case YOLOS -> ImageLibrary.TRANSFORMERS_YOLOS;
          case TIMM -> ImageLibrary.TORCHVISION;
          default -> ImageLibrary.TRANSFORMERS;
        };
    return Preprocess.compile(steps(files), input, library);
  }

  private void requireSupported() {
    if (!config.flag("do_resize", true)) {
      config.refuse("do_resize", "images must be resized; declare the size with --preprocess");
    }
    if (config.flag("do_flip_channel_order", kind == ImageProcessorKind.MOBILEVIT)) {
      config.refuse("do_flip_channel_order", "it must be false, because BGR is not supported");
    }
    if (config.has("pad_size") && config.flag("do_pad", kind != ImageProcessorKind.RT_DETR)) {
      JsonNode padded = config.get("pad_size");
      if (!padded.equals(config.get(SIZE))) {
        config.refuse("pad_size", "padding of images is not supported");
      }
    }
  }

  private String sizes() {
    JsonNode size = config.get(config.has(TIMM_SIZE) ? TIMM_SIZE : SIZE);
    boolean square = size.isNumber() && kind.defaultsToSquare();
    if (square || size.isArray() || size.has("height")) {
      int height = side(size, "height", 0);
      int width = side(size, "width", 1);
      if (kind != ImageProcessorKind.POOLFORMER) {
        return resize(height, width) + crop();
      }
      double share = config.number(CROP_SHARE, POOLFORMER_CROP);
      int scaled = (int) (height / share);
      return (height == width ? resize(scaled) : resize(scaled, (int) (width / share))) + crop();
    }
    int shortest = size.path("shortest_edge").asInt(size.asInt());
    if (shortest < 1) {
      throw new IllegalArgumentException(
          "%s: 'size' is %s; expected a number, 'height' and 'width', or 'shortest_edge'"
              .formatted(config.source(), size));
    }
    boolean fits = kind == ImageProcessorKind.DETR || kind == ImageProcessorKind.YOLOS;
    int usual = fits && size.isNumber() ? ImageProcessorKind.LONGEST_EDGE : 0;
    int longest = size.path("longest_edge").asInt(config.size("max_size", usual));
    if (longest > 0) {
      if (!crop().isEmpty()) {
        config.refuse("do_center_crop", "a crop after 'longest_edge' is not supported");
      }
      return "fit(%d,%d,%s)".formatted(shortest, longest, filter());
    }
    return byShortestEdge(shortest);
  }

  private String byShortestEdge(int shortest) {
    if (kind == ImageProcessorKind.CONVNEXT) {
      String crop = crop().isEmpty() ? " crop(%1$d,%1$d)".formatted(shortest) : crop();
      return shortest < SMALL
          ? resize((int) (shortest / config.number(CROP_SHARE, DEFAULT_CROP))) + crop
          : resize(shortest, shortest) + crop();
    }
    if (crop().isEmpty()) {
      config.refuse("do_center_crop", "'shortest_edge' needs a crop or 'longest_edge'");
      return resize(shortest, shortest);
    }
    int scaled =
        switch (kind) {
          case POOLFORMER -> (int) (shortest / config.number(CROP_SHARE, POOLFORMER_CROP));
          case LEVIT -> (int) (256 / 224.0 * shortest);
          default -> shortest;
        };
    return resize(scaled) + crop();
  }

  private String resize(int shortest) {
    return "resize(%d,%s)".formatted(shortest, filter());
  }

  private String resize(int height, int width) {
    return "resize(%d,%d,%s)".formatted(height, width, filter());
  }

  /** Returns the step that crops, after a space; empty if there is none. */
  private String crop() {
    JsonNode size = config.get(config.has("crop_size") ? "crop_size" : SIZE);
    return config.flag("do_center_crop", false)
        ? " crop(%d,%d)".formatted(side(size, "height", 0), side(size, "width", 1))
        : "";
  }

  /** Reads one side of a size, which is a number, a list or an object. */
  private static int side(JsonNode size, String name, int index) {
    JsonNode side = size.isArray() ? size.path(index) : size.path(name);
    return side.asInt(size.path("shortest_edge").asInt(size.asInt()));
  }

  private String filter() {
    int filter = (int) config.number("resample", BILINEAR);
    if (filter != BILINEAR && filter != BICUBIC) {
      throw new IllegalArgumentException(
          "%s: 'resample' is %d, known are %d (bilinear) and %d (bicubic)"
              .formatted(config.source(), filter, BILINEAR, BICUBIC));
    }
    return filter == BICUBIC ? "bicubic" : "bilinear";
  }

  private String colours() {
    boolean efficientNet = kind == ImageProcessorKind.EFFICIENTNET;
    String steps = "";
    if (config.flag("do_rescale", true)) {
      steps += " scale(%s)".formatted(config.number("rescale_factor", BYTE));
      if (efficientNet && config.flag("rescale_offset", false)) {
        steps += " normalize(1,1,1,1,1,1)";
      }
    }
    // MobileViT's processor never normalizes, whatever its file says.
    if (config.flag("do_normalize", true) && kind != ImageProcessorKind.MOBILEVIT) {
      steps += " normalize(%s,%s)".formatted(channels("image_mean"), channels("image_std"));
    }
    if (efficientNet && config.flag("include_top", true)) {
      steps += " normalize(0,0,0,%s)".formatted(channels("image_std"));
    }
    return steps;
  }

  /** Reads a number for each channel. One number stands for all. */
  private String channels(String key) {
    JsonNode value = config.get(key);
    if (!value.isNumber() && !(value.isArray() && value.size() == CHANNELS)) {
      config.refuse(key, "expected a number, or one for each of red, green and blue");
    }
    return IntStream.range(0, CHANNELS)
        .mapToObj(channel -> (value.isArray() ? value.path(channel) : value).asText())
        .collect(Collectors.joining(","));
  }
}

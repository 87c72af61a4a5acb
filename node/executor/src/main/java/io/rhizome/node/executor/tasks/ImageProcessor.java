// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tasks;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.store.ProcessingStep;
import java.io.IOException;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.StreamSupport;

/** Translates a repository's image processor configuration into preprocessing steps. */
final class ImageProcessor {
  private static final String FILE = "preprocessor_config.json";
  static final List<String> FILES = List.of(TaskFiles.CONFIG, FILE);

  /** ConvNeXt processors crop the margins below this size. */
  private static final int SMALL = 384;

  private static final double DEFAULT_CROP = 224 / 256.0;
  private static final double BYTE = 1 / 255.0;
  private static final int BILINEAR = 2;
  private static final int BICUBIC = 3;

  private final JsonNode config;
  private final String kind;

  private ImageProcessor(JsonNode config) {
    this.config = config;
    this.kind =
        config.path("image_processor_type").asText(config.path("feature_extractor_type").asText());
  }

  /** Returns the steps. Throws {@link IllegalArgumentException} for an unsupported field value. */
  static List<ProcessingStep> steps(TaskFiles files) throws IOException {
    if (!files.has(FILE)) {
      throw new IllegalArgumentException("the file '" + FILE + "' is missing");
    }
    ImageProcessor processor = new ImageProcessor(files.json(FILE));
    return ProcessingStep.parseAll("decode(rgb) " + processor.sizes() + processor.colours());
  }

  /** Returns the steps for a resize followed by a square centre crop. */
  private static String cropped(int side, double share, String filter) {
    return "resize(%d,%s) crop(%d,%d)".formatted((int) (side / share), filter, side, side);
  }

  private String sizes() {
    JsonNode size = config.path("size");
    String filter = filter();
    int shortest = size.path("shortest_edge").asInt(size.asInt());
    int longest = size.path("longest_edge").asInt(config.path("max_size").asInt());
    JsonNode crop = config.path("crop_size");
    if (crop.isMissingNode()) {
      crop = size;
    }
    boolean crops = config.path("do_center_crop").asBoolean(false);
    if (size.has("height")) {
      String resized =
          "resize(%d,%d,%s)"
              .formatted(size.path("height").asInt(), size.path("width").asInt(), filter);
      return crops ? resized + " " + crop(crop) : resized;
    }
    if (shortest < 1) {
      throw new IllegalArgumentException(FILE + ": 'size' is " + size);
    }
    if (longest > 0) {
      return "fit(%d,%d,%s)".formatted(shortest, longest, filter);
    }
    if (crops) {
      return "resize(%d,%s) %s".formatted(shortest, filter, crop(crop));
    }
    return kind.startsWith("ConvNext") && shortest < SMALL
        ? cropped(shortest, config.path("crop_pct").asDouble(DEFAULT_CROP), filter)
        : "resize(%d,%d,%s)".formatted(shortest, shortest, filter);
  }

  private static String crop(JsonNode size) {
    int side = size.path("shortest_edge").asInt(size.asInt());
    return "crop(%d,%d)".formatted(size.path("height").asInt(side), size.path("width").asInt(side));
  }

  private String filter() {
    int usual = kind.matches("(CLIP|Bit|Siglip).*") ? BICUBIC : BILINEAR;
    int filter = config.path("resample").asInt(usual);
    if (filter != BILINEAR && filter != BICUBIC) {
      throw new IllegalArgumentException(
          "%s: 'resample' is %d, known are %d (bilinear) and %d (bicubic)"
              .formatted(FILE, filter, BILINEAR, BICUBIC));
    }
    return filter == BICUBIC ? "bicubic" : "bilinear";
  }

  private String colours() {
    String steps = "";
    if (config.path("do_rescale").asBoolean(true)) {
      steps += " scale(%s)".formatted(config.path("rescale_factor").asDouble(BYTE));
    }
    if (config.path("do_normalize").asBoolean(true)) {
      steps +=
          " normalize(%s,%s)"
              .formatted(numbers(config.path("image_mean")), numbers(config.path("image_std")));
    }
    return steps;
  }

  private static String numbers(JsonNode list) {
    return StreamSupport.stream(list.spliterator(), false)
        .map(JsonNode::asText)
        .collect(Collectors.joining(","));
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tasks;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** The supported image processors of transformers 5.27, with the values of keys that are absent. */
@SuppressWarnings("ImmutableEnumChecker") // The defaults are only ever copied.
enum ImageProcessorKind {
  VIT("ViT", "vit|vit_msn|swin|swinv2|swiftformer|ijepa|dinat", square(224)),
  DINOV3("DINOv3ViT", "dinov3_vit", square(224).imagenet()),
  DEIT("DeiT", "deit", square(256).bicubic().crop(224, true)),
  BEIT("Beit", "beit|data2vec-vision", square(224).bicubic().crop(224, false)),
  PVT("Pvt", "pvt|pvt_v2", square(224).bicubic().imagenet()),
  SEGFORMER("Segformer", "segformer", square(512).imagenet()),
  SIGLIP("Siglip", "siglip", square(224).bicubic()),
  EFFICIENTNET("EfficientNet", "efficientnet", square(346).bicubic().crop(289, false)),
  CONVNEXT("ConvNext", "convnext|convnextv2|resnet|regnet|cvt", shortest(384).bicubic()),
  POOLFORMER("PoolFormer", "poolformer", shortest(224).bicubic().crop(224, true).imagenet()),
  LEVIT("Levit", "levit", shortest(224).bicubic().crop(224, true).imagenet()),
  MOBILENET("MobileNetV[12]", "mobilenet_v[12]", shortest(256).crop(224, true)),
  MOBILEVIT("MobileViT", "mobilevit|mobilevitv2", shortest(224).bicubic().crop(256, true)),
  CLIP(
      "CLIP|Bit", "clip|bit|dinov2|focalnet|hiera", shortest(224).bicubic().crop(224, true).clip()),
  DETR(
      "(Conditional|Deformable|Rf)?Detr",
      "(conditional_|deformable_|rf_)?detr|table-transformer",
      fitted()),
  YOLOS("Yolos", "yolos", fitted()),
  RT_DETR("RTDetr", "rt_detr|rt_detr_v2|d_fine", square(640).imagenet().unnormalized()),
  /** Stands for the transform of a timm model, whose conversion writes such a file. */
  TIMM("Timm", "timm", shortest(256).bicubic().crop(224, true).imagenet()),
  /** For files that name no processor, and for stored models with an unsupported one. */
  UNKNOWN("", "", new Defaults());

  /** The limit of the longer side for the processors of the DETR family. */
  static final int LONGEST_EDGE = 1_333;

  static final int BILINEAR = 2;
  static final int BICUBIC = 3;

  private final String classes;
  private final String modelTypes;
  private final ObjectNode defaults;

  /**
   * Declares a kind.
   *
   * @param classes matches the class names, without an ending such as {@code ImageProcessor}
   * @param modelTypes matches the model types that use it if the file names no class
   */
  ImageProcessorKind(String classes, String modelTypes, Defaults defaults) {
    this.classes = "(" + classes + ")(ImageProcessor(Fast|Pil)?|FeatureExtractor)";
    this.modelTypes = modelTypes;
    this.defaults = defaults.json;
  }

  static Optional<ImageProcessorKind> ofClass(String name) {
    return Arrays.stream(values()).filter(kind -> name.matches(kind.classes)).findFirst();
  }

  static Optional<ImageProcessorKind> ofModelType(String type) {
    return Arrays.stream(values()).filter(kind -> type.matches(kind.modelTypes)).findFirst();
  }

  /** Returns the settings with the defaults of absent keys. */
  ModelSettings complete(ModelSettings settings) {
    ObjectNode all = defaults.deepCopy();
    for (var entry : settings.json().properties()) {
      if (!entry.getValue().isNull()) {
        all.set(entry.getKey(), entry.getValue());
      }
    }
    return new ModelSettings(settings.source(), all, settings.strict());
  }

  /** Returns whether a plain number as the size means a square, and not the shorter side. */
  boolean defaultsToSquare() {
    return defaults.path("size").has("height") && this != SIGLIP && this != RT_DETR;
  }

  private static Defaults square(int side) {
    Defaults defaults = new Defaults();
    defaults.json.putObject("size").put("height", side).put("width", side);
    return defaults;
  }

  private static Defaults shortest(int side) {
    Defaults defaults = new Defaults();
    defaults.json.putObject("size").put("shortest_edge", side);
    return defaults;
  }

  private static Defaults fitted() {
    Defaults defaults = shortest(800).imagenet();
    defaults.json.withObjectProperty("size").put("longest_edge", LONGEST_EDGE);
    return defaults;
  }

  /** Builds the defaults of a kind. */
  private static final class Defaults {
    final ObjectNode json = JsonNodeFactory.instance.objectNode();

    Defaults() {
      colours(List.of(0.5, 0.5, 0.5), List.of(0.5, 0.5, 0.5));
    }

    Defaults bicubic() {
      json.put("resample", BICUBIC);
      return this;
    }

    Defaults crop(int side, boolean enabled) {
      json.put("crop_size", side).put("do_center_crop", enabled);
      return this;
    }

    Defaults unnormalized() {
      json.put("do_normalize", false);
      return this;
    }

    Defaults imagenet() {
      colours(List.of(0.485, 0.456, 0.406), List.of(0.229, 0.224, 0.225));
      return this;
    }

    Defaults clip() {
      colours(
          List.of(0.48145466, 0.4578275, 0.40821073), List.of(0.26862954, 0.26130258, 0.27577711));
      return this;
    }

    private void colours(List<Double> means, List<Double> deviations) {
      means.forEach(json.putArray("image_mean")::add);
      deviations.forEach(json.putArray("image_std")::add);
    }
  }
}

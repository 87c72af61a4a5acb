// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.serve;

import java.nio.file.Path;
import java.util.List;
import java.util.Locale;

/** A model of the race. */
enum RaceModel {
  MINILM,
  RANKER,
  DISTILBERT,
  VIT,
  RESNET,
  RESNET_INT8,
  RESNET_TORCHSCRIPT;

  private static final String RESNET_SOURCE = "hf://timm/resnet50.a1_in1k";

  /** Returns the name under which the node serves the model. */
  String modelName() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /** Returns the runtimes of the scripts that the node races; the first computes in 32 bits. */
  List<String> rivals() {
    return this == RESNET_TORCHSCRIPT ? List.of("pytorch") : List.of("onnxruntime", "openvino");
  }

  /** Returns the words after {@code rhizome model} that bring the model to a node. */
  List<String> command(Path files) {
    return switch (this) {
      case MINILM -> List.of("pull", "hf://sentence-transformers/all-MiniLM-L6-v2");
      case RANKER -> List.of("pull", "hf://cross-encoder/ms-marco-MiniLM-L6-v2");
      case DISTILBERT ->
          List.of("pull", "hf://distilbert/distilbert-base-uncased-finetuned-sst-2-english");
      case VIT -> List.of("pull", "hf://google/vit-base-patch16-224");
      case RESNET -> List.of("pull", RESNET_SOURCE);
      case RESNET_INT8 ->
          List.of(
              "pull", RESNET_SOURCE, "--precision=int8", "--samples=" + files.resolve("samples"));
      case RESNET_TORCHSCRIPT ->
          List.of(
              "push",
              files.resolve("resnet.pt").toString(),
              "--input=x:FP32[-1,3,224,224]",
              "--output=logits:FP32[-1,1000]",
              "--preprocess=decode(rgb) resize(235,bicubic) crop(224,224) scale(1/255)"
                  + " normalize(0.485,0.456,0.406,0.229,0.224,0.225)",
              "--postprocess=softmax topk(5)");
    };
  }
}

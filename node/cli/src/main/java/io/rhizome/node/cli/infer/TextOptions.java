// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.infer;

import com.google.protobuf.ByteString;
import io.rhizome.client.calls.MediaRequest;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelMetadataResponse;
import io.rhizome.text.ConfigException;
import java.util.List;
import picocli.CommandLine.Option;

/** Options for text tasks. Each option fills the input of the same name. */
final class TextOptions {
  private static final char REPLACEMENT = '\ufffd';

  @Option(names = "--text", paramLabel = "TEXT", description = "A text; repeatable.")
  List<String> texts = List.of();

  @Option(
      names = "--question",
      paramLabel = "TEXT",
      description = "The question to answer from the texts.")
  List<String> question = List.of();

  @Option(names = "--query", paramLabel = "TEXT", description = "The query to rank the texts by.")
  List<String> query = List.of();

  boolean areEmpty() {
    return texts.isEmpty() && question.isEmpty() && query.isEmpty();
  }

  /** Texts alone also fill a single input of another name, as that of a scikit-learn pipeline. */
  ModelInferRequest.Builder request(ModelMetadataResponse model) {
    requireUtf8("--text", texts);
    requireUtf8("--question", question);
    requireUtf8("--query", query);
    if (question.isEmpty() && query.isEmpty() && MediaRequest.takesFiles(model)) {
      return MediaRequest.of(model, texts.stream().map(ByteString::copyFromUtf8).toList());
    }
    ModelInferRequest.Builder request = ModelInferRequest.newBuilder();
    add(request, "question", question);
    add(request, "query", query);
    add(request, "text", texts);
    return request;
  }

  /**
   * Java decodes the arguments, and leaves a replacement character as the only sign of bad bytes.
   */
  private static void requireUtf8(String option, List<String> values) {
    for (int i = 0; i < values.size(); i++) {
      if (values.get(i).indexOf(REPLACEMENT) >= 0) {
        throw new ConfigException(
            "text %d of %s has bytes that are not UTF-8, or U+FFFD, which stands for them; remove them, or send a JSON request with --input"
                .formatted(i, option));
      }
    }
  }

  private static void add(ModelInferRequest.Builder request, String name, List<String> elements) {
    if (!elements.isEmpty()) {
      request.addInputs(
          MediaRequest.tensor(name, elements.stream().map(ByteString::copyFromUtf8).toList()));
    }
  }
}

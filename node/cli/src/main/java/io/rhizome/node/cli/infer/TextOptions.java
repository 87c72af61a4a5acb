// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.infer;

import com.google.protobuf.ByteString;
import io.rhizome.client.calls.MediaRequest;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelMetadataResponse;
import java.util.List;
import picocli.CommandLine.Option;

/** Options for text tasks. Each option fills the input of the same name. */
final class TextOptions {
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
    if (question.isEmpty() && query.isEmpty() && MediaRequest.takesFiles(model)) {
      return MediaRequest.of(model, texts.stream().map(ByteString::copyFromUtf8).toList());
    }
    ModelInferRequest.Builder request = ModelInferRequest.newBuilder();
    add(request, "question", question);
    add(request, "query", query);
    add(request, "text", texts);
    return request;
  }

  private static void add(ModelInferRequest.Builder request, String name, List<String> elements) {
    if (!elements.isEmpty()) {
      request.addInputs(
          MediaRequest.tensor(name, elements.stream().map(ByteString::copyFromUtf8).toList()));
    }
  }
}

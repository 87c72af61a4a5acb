// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.openai;

import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelMetadataResponse;
import io.rhizome.node.serving.engine.EngineRequest;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** The paths of engines' APIs that are also answered by models that nodes run themselves. */
public enum TaskRoute {
  EMBEDDINGS("/v1/embeddings", "makes no embeddings"),
  OLLAMA_EMBED("/api/embed", "makes no embeddings"),
  OLLAMA_EMBEDDINGS("/api/embeddings", "makes no embeddings"),
  RERANK("/v1/rerank", "ranks no texts"),
  TRANSCRIPTIONS("/v1/audio/transcriptions", "transcribes no recordings");

  /** The memory that parsing takes for each byte of a body: characters, then the tensor. */
  public static final int MEMORY_PER_BYTE = 3;

  /** Clients also send requests for {@link #RERANK} to these paths; Cohere's to the second. */
  public static final List<String> OTHER_RERANK_PATHS = List.of("/rerank", "/v2/rerank");

  private final String path;
  private final String lack;

  TaskRoute(String path, String lack) {
    this.path = path;
    this.lack = lack;
  }

  /** Returns the route of a request for a model that takes tensors, or refuses the request. */
  public static TaskRoute of(EngineRequest message, String model) throws MalformedException {
    String path = message.path().split("\\?", 2)[0];
    if (path.equals("/v1/audio/speech")) {
      throw new MalformedException(
          "nodes make no speech of model '%s'; attach a speech server: `rhizome engine add URL`"
              .formatted(model));
    }
    return Arrays.stream(values())
        .filter(route -> route.path.equals(path))
        .findFirst()
        .orElseThrow(() ->
            new MalformedException(
                "model '%1$s' is not a language model; call it at /v2/models/%1$s/infer or, if that is its task, at /v1/embeddings, /v1/rerank or /v1/audio/transcriptions"
                    .formatted(model)));
  }

  /** Returns the usual route of a model; empty if it has none. */
  static Optional<TaskRoute> of(ModelMetadataResponse model) {
    return Arrays.stream(values()).filter(route -> route.serves(model)).findFirst();
  }

  public String path() {
    return path;
  }

  private boolean serves(ModelMetadataResponse model) {
    return model.getOutputsCount() == 1
        && model.getInputsList().stream().allMatch(input -> input.getDatatype().equals("BYTES"))
        && switch (this) {
          case EMBEDDINGS, OLLAMA_EMBED, OLLAMA_EMBEDDINGS -> Embeddings.isOffered(model);
          case RERANK -> Reranking.isOffered(model);
          case TRANSCRIPTIONS -> Transcription.isOffered(model);
        };
  }

  /** Reads the body of a message, and adds the model's inputs to {@code request}. */
  public TaskRequest read(
      EngineRequest message, ModelMetadataResponse model, ModelInferRequest.Builder request)
      throws MalformedException {
    if (!serves(model)) {
      String other = of(model).map(route -> route.path + " or ").orElse("");
      throw new MalformedException(
          "model '%1$s' %2$s; ask it at %3$s/v2/models/%1$s/infer"
              .formatted(model.getName(), lack, other));
    }
    return switch (this) {
      case EMBEDDINGS, OLLAMA_EMBED, OLLAMA_EMBEDDINGS ->
          Embeddings.read(this, message.body(), model, request);
      case RERANK -> Reranking.read(message.body(), model, request);
      case TRANSCRIPTIONS -> Transcription.read(message, request);
    };
  }
}

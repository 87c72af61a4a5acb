// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.probe;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.node.mesh.members.ModelOrigin;
import io.rhizome.node.mesh.members.Weights;
import io.rhizome.node.mesh.members.Weights.Source;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Reads what each kind of engine tells about the weights of a model. */
public final class ModelOrigins {
  private static final Pattern REPOSITORY = Pattern.compile("\\w[\\w.-]*/[\\w.-]+");

  /** A directory in the cache of Hugging Face's client, which engines name when offline. */
  private static final Pattern CACHED =
      Pattern.compile("/models--([\\w.-]+?)--([\\w.-]+)/snapshots/");

  private static final Pattern HOST = Pattern.compile("[\\w.:/-]{1,100}");

  private ModelOrigins() {}

  /**
   * Reads the origin of a model of Ollama.
   *
   * @param listed its entry in {@code /v1/models}
   * @param tag its entry in {@code /api/tags}
   */
  static ModelOrigin ofOllama(JsonNode listed, JsonNode tag) {
    String digest = tag.path("digest").asText().replaceFirst("^sha256[:-]", "");
    String host = tag.path("remote_host").asText("");
    return new ModelOrigin(
        Weights.ofDigest(isMlx(tag) ? Source.OLLAMA_MLX : Source.OLLAMA, digest).orElse(null),
        listed.path("created").asLong(),
        host.isEmpty() || HOST.matcher(host).matches() ? host : "another host");
  }

  /** Returns whether an entry of {@code /api/tags} is for MLX. Before 0.40, it names no runner. */
  public static boolean isMlx(JsonNode tag) {
    String runner = tag.at("/details/runner").asText();
    return runner.isEmpty()
        ? tag.at("/details/format").asText().equals("safetensors")
        : runner.equals("mlx");
  }

  /** Reads the {@code meta} of an entry in llama.cpp's list, which only a loaded model has. */
  static ModelOrigin ofLlamaCpp(JsonNode meta) {
    return described(Source.GGUF, meta, List.of("size", "n_params", "n_vocab", "n_embd"));
  }

  /** Reads an entry in LM Studio's {@code /api/v0/models}. */
  static ModelOrigin ofLmStudio(JsonNode entry) {
    return described(Source.LM_STUDIO, entry, List.of("quantization", "publisher", "arch"));
  }

  /** Returns no weights unless the entry has the first of the fields. */
  private static ModelOrigin described(Source source, JsonNode entry, List<String> fields) {
    String text =
        fields.stream().map(field -> entry.path(field).asText()).collect(Collectors.joining("\n"));
    return entry.hasNonNull(fields.get(0))
        ? ModelOrigin.of(Weights.ofDescription(source, text))
        : ModelOrigin.UNKNOWN;
  }

  /** Reads the repository or directory from which vLLM or SGLang loaded a model. */
  static ModelOrigin ofPath(String path) {
    if (path.isEmpty()) {
      return ModelOrigin.UNKNOWN;
    }
    Matcher cached = CACHED.matcher(path);
    String name = cached.find() ? cached.group(1) + "/" + cached.group(2) : path;
    return ModelOrigin.of(
        REPOSITORY.matcher(name).matches()
            ? Weights.ofDescription(Source.REPOSITORY, name.toLowerCase(Locale.ROOT))
            : Weights.ofDescription(Source.DIRECTORY, name.replaceFirst("/$", "")));
  }
}

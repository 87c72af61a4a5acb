// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import java.util.List;
import java.util.regex.Pattern;

/**
 * The paths of an engine that clients and peers may reach. Paths that manage the engine are
 * excluded.
 */
public final class EnginePaths {
  /** The allowed paths of Ollama's API. */
  public static final List<String> OLLAMA =
      List.of("/api/chat", "/api/generate", "/api/embed", "/api/embeddings", "/api/show");

  /** Plain names below {@code /v1/}: no encoded characters or dots that lead to other paths. */
  private static final Pattern OPEN = Pattern.compile("/v1(/[A-Za-z0-9_-]+){1,16}");

  /** Paths that are Rhizome's own, or by which vLLM changes what it serves. */
  private static final Pattern CLOSED = Pattern.compile("/v1/(jobs|vision|(un)?load_).*");

  private static final Pattern INFER =
      Pattern.compile("/v2/models/[^/]+(/versions/\\w[\\w.-]*)?/infer/?");

  private static final Pattern METADATA = Pattern.compile("/v2/models/[^/]+");

  private EnginePaths() {}

  /** Returns whether a path without query is an allowed one below {@code /v1/}. */
  public static boolean isOpenAi(String path) {
    return OPEN.matcher(path).matches() && !CLOSED.matcher(path).matches();
  }

  /** Returns whether a request may be sent to an engine. */
  static boolean allows(EngineRequest request) {
    String path = request.path().split("\\?", 2)[0];
    if (request.method().equals("GET")) {
      return METADATA.matcher(path).matches();
    }
    return request.method().equals("POST")
        && (isOpenAi(path) || OLLAMA.contains(path) || INFER.matcher(path).matches());
  }
}

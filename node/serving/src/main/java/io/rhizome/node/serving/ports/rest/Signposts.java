// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest;

import java.util.Optional;
import java.util.regex.Pattern;

/** Says where to go instead, for the paths of OpenAI's and Ollama's APIs that nodes do not have. */
final class Signposts {
  static final Pattern BATCHES = Pattern.compile("/v1/(files|batches|uploads)([/?].*)?");
  private static final Pattern MANAGEMENT = Pattern.compile("/api/(push|create|blobs)([/?].*)?");

  private static final Pattern WITHOUT_V1 =
      Pattern.compile("/(models|responses|embeddings|completions|files|batches)([/?].*)?");

  /** Ollama's paths, from a client that was given OpenAI's base address. */
  static final String OLLAMA_BELOW_V1 = "/v1/api/";

  private Signposts() {}

  /** Returns the advice for a path, which may have a query. */
  static Optional<String> at(String path) {
    if (BATCHES.matcher(path).matches()) {
      return Optional.of(
          "nodes keep no files, and run batches as jobs: POST the batch file as it is to /v1/jobs, and GET the output file from /v1/jobs/ID/results");
    }
    if (MANAGEMENT.matcher(path).matches()) {
      return Optional.of(
          "nodes neither create nor publish models: run this on the engine's machine, which `rhizome model where MODEL` leads to; `ollama list` has the models that are here");
    }
    if (path.startsWith(OLLAMA_BELOW_V1)) {
      return Optional.of("Ollama's clients take the node's address without /v1");
    }
    if (WITHOUT_V1.matcher(path).matches()) {
      return Optional.of("OpenAI's clients take the node's address with /v1 at its end");
    }
    return Optional.empty();
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.api.rest;

import java.util.Optional;
import java.util.regex.Pattern;

/** Says where to go instead, for the paths of OpenAI's and Ollama's APIs that nodes do not have. */
final class Signposts {
  static final Pattern BATCHES = Pattern.compile("/v1/(files|batches|uploads)([/?].*)?");
  private static final Pattern MANAGEMENT =
      Pattern.compile("/api/(pull|push|create|copy|delete|blobs)([/?].*)?");

  private Signposts() {}

  /** Returns the advice for a path, which may have a query. */
  static Optional<String> at(String path) {
    if (BATCHES.matcher(path).matches()) {
      return Optional.of(
          "nodes keep no files, and run batches as jobs: POST the batch file as it is to /v1/jobs, and GET the output file from /v1/jobs/ID/results");
    }
    if (MANAGEMENT.matcher(path).matches()) {
      return Optional.of(
          "nodes do not manage the models of engines: run this on the engine's machine, which `rhizome engine ls` shows; `ollama list` has the models that are here");
    }
    return Optional.empty();
  }
}

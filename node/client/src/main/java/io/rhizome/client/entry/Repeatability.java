// SPDX-License-Identifier: Apache-2.0
package io.rhizome.client.entry;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Decides whether a request may run twice. Paths are those of HTTP, or gRPC's {@code
 * /SERVICE/METHOD}. A path that is not listed here is not repeatable. Bodies are searched and not
 * parsed, which errs on the side of not repeating.
 */
public final class Repeatability {
  private static final String INFERENCE = "/inference\\.GRPCInferenceService/";

  /** Calls that change nothing, or nothing more when they are repeated. */
  private static final Pattern HARMLESS =
      Pattern.compile(
          "/v2/repository/index|/api/show|/v1/jobs/[^/]+/cancel|/grpc\\.health\\..*|"
              + INFERENCE
              + "(Server\\w+|Model(Ready|Metadata|Config|Statistics)|RepositoryIndex)"
              + "|/rhizome\\.v1\\.\\w+/((Get|List|Watch|Read)\\w+|Status|Explain|CancelJob)");

  /** Inference that stores nothing. */
  private static final Pattern STATELESS =
      Pattern.compile(
          "/v2/models/.+/infer|/api/(chat|generate|embed|embeddings)|/v1/(vision/.+|chat/completions"
              + "|completions|embeddings|messages|moderations|rerank|reranking|ranking|score|classify"
              + "|pooling|(de)?tokenize|.+/(count|input)_tokens|audio/\\w+|images/\\w+)|"
              + INFERENCE
              + "ModelInfer");

  /** Fields by which a request changes what an engine keeps. */
  private static final Pattern STATEFUL =
      Pattern.compile(
          "sequence_id|\"(conversation|conversation_id|session_id)\"\\s*:\\s*[^n\\s]"
              + "|\"store\"\\s*:\\s*true");

  /** OpenAI's responses are stored unless the request says otherwise. */
  private static final Pattern NOT_STORED = Pattern.compile("\"store\"\\s*:\\s*false");

  private static final Pattern ABOUT_A_JOB =
      Pattern.compile(
          "/v1/jobs/[^/]+(/(results|cancel|retry))?"
              + "|/rhizome\\.v1\\.JobService/((Get|Watch|Cancel|Retry)Job|ReadResults)");

  private Repeatability() {}

  /** Returns whether a POST or gRPC call may run twice whatever its body is. */
  public static boolean isHarmless(String path) {
    return HARMLESS.matcher(trimmed(path)).matches();
  }

  /** Returns whether a POST or gRPC call with this uncompressed body may run twice. */
  public static boolean isRepeatable(String path, byte[] body, List<String> unrepeatableModels) {
    if (isHarmless(path)) {
      return true;
    }
    String text = new String(body, StandardCharsets.ISO_8859_1);
    boolean stateless =
        trimmed(path).equals("/v1/responses")
            ? NOT_STORED.matcher(text).find()
            : STATELESS.matcher(trimmed(path)).matches();
    return stateless
        && !STATEFUL.matcher(text).find()
        && unrepeatableModels.stream()
            .noneMatch(name -> path.contains(name) || text.contains(name));
  }

  /** Returns whether only the site that has accepted a job can answer the call. */
  public static boolean isAboutAJob(String path) {
    return ABOUT_A_JOB.matcher(trimmed(path)).matches();
  }

  private static String trimmed(String path) {
    return path.endsWith("/") ? path.substring(0, path.length() - 1) : path;
  }
}

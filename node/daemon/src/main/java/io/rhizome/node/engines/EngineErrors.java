// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.ResponseHeaders;
import io.rhizome.node.engines.call.EngineFailure;
import io.rhizome.node.engines.call.EngineFailure.Kind;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Separates errors that are worth a retry at another engine from client errors, which are forwarded
 * unchanged.
 */
public final class EngineErrors {
  private static final int MAX_EXCERPT = 300;
  private static final Pattern SECONDS = Pattern.compile("\\d{1,4}");

  /** Parts of the errors for a prompt longer than the context, or with images or tools. */
  private static final Pattern BEYOND_THIS_ENGINE =
      Pattern.compile(
          "exceed_context_size|context_length_exceeded|maximum context length|context size"
              + "|longer than the model's context|does not support|not a multimodal model");

  /** Parts of the errors that llama.cpp sends with 500 or 501 although the request is at fault. */
  private static final Pattern REQUEST_AT_FAULT =
      Pattern.compile("Failed to parse (messages|tools)|not_supported_error");

  /** Follows the name of an engine that broke off, for example because it crashed. */
  static final String CLOSED_EARLY = " closed the connection before the end of its answer";

  /** Matches the failures of an engine that got the request and was not overloaded. */
  private static final Pattern FAULT =
      Pattern.compile(" answered (?!429|503)[45]\\d\\d |" + CLOSED_EARLY);

  /** Matches the failures that may pass, unlike those for a wrong path or key. */
  private static final Pattern BREAKDOWN = Pattern.compile(" answered 50[024] |" + CLOSED_EARLY);

  private EngineErrors() {}

  /** Returns whether a request's error reports a fault from which the engine may recover. */
  public static boolean reportsBreakdown(String message) {
    return BREAKDOWN.matcher(message).find();
  }

  /**
   * Returns whether a request's error says that an engine got the request and failed on it. The
   * error's code does not tell that from an absent engine or a lost node. Its message does, because
   * it quotes each attempt, also those at other nodes and at nodes of older releases.
   */
  public static boolean reportsFault(String message) {
    return FAULT.matcher(message).find();
  }

  /**
   * The failure that an error answer stands for; empty if the client is to get the answer.
   *
   * @param body of the answer
   */
  static Optional<EngineFailure> failure(String engine, ResponseHeaders head, String body) {
    Kind kind = kind(head.status().code(), body);
    if (kind == null) {
      return Optional.empty();
    }
    String text = body.strip();
    String excerpt = text.length() > MAX_EXCERPT ? text.substring(0, MAX_EXCERPT) + "..." : text;
    String why = "%s answered %s: %s".formatted(engine, head.status(), excerpt);
    return Optional.of(new EngineFailure(kind, why, retryNanos(head)));
  }

  private static @Nullable Kind kind(int status, String body) {
    if ((status == 500 || status == 501) && REQUEST_AT_FAULT.matcher(body).find()) {
      return Kind.UNSUITABLE;
    }
    return switch (status) {
      // The node has a wrong key for the engine, or other engines have that route or model.
      case 401, 403, 404, 405, 501 -> Kind.REFUSED;
      case 429, 503 -> Kind.OVERLOADED;
      case 500, 502, 504 -> Kind.BROKEN;
      case 400, 413, 422 ->
          BEYOND_THIS_ENGINE.matcher(body.toLowerCase(Locale.ROOT)).find() ? Kind.UNSUITABLE : null;
      default -> null;
    };
  }

  private static long retryNanos(ResponseHeaders head) {
    String after = head.get(HttpHeaderNames.RETRY_AFTER, "");
    return SECONDS.matcher(after).matches() ? TimeUnit.SECONDS.toNanos(Long.parseLong(after)) : 0;
  }
}

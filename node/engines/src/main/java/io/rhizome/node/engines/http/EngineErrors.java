// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.http;

import com.linecorp.armeria.common.HttpStatus;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ErrorResponse;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.protocol.Reason;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Separates errors that are worth a retry at another engine from those that any engine would give.
 * The phrases are those of Ollama 0.24.0, llama.cpp build 9222, vLLM 0.35.0 and SGLang 1.0.1, and
 * of reports about LM Studio.
 */
public final class EngineErrors {
  private static final int MAX_EXCERPT = 300;
  private static final Pattern SECONDS = Pattern.compile("\\d{1,4}");

  /** Parts of the errors for an input that is too long. */
  private static final Pattern TOO_LONG =
      anyOf(
          "context[ _](size|length|window)|maximum model length|longer than the model's context",
          "tokens to keep|too large to process|maximum allowed length");

  /** Parts of Ollama's errors for a model that does not fit into memory with its context. */
  private static final Pattern NO_MEMORY = anyOf("memory|alloc|runner process has terminated");

  /** Parts of the errors for a request that another engine may take. */
  private static final Pattern BEYOND_THIS_ENGINE =
      anyOf(
          TOO_LONG.pattern(),
          // The request has tools, images, sound or a salt, or is of another task than the model.
          "does not support|not supported|not_supported_error|not a multimodal model",
          "cache_salt|tool choice requires|--tool-call-parser|requires --jinja",
          "may be provided in one prompt|only supports text input|does not logits computation");

  /** Parts of the errors that engines send with 500 for a request that is malformed. */
  private static final Pattern MALFORMED =
      anyOf(
          "failed to parse (messages|tools|grammar)|json\\.exception|jinja exception|\"template: ",
          "\\binvalid (?!argument|device|memory)|unsupported|must (be|have|contain)|missing",
          "unknown format|failed to (process inputs|load image|decode image|tokenize)");

  /** Parts of the errors for which the engine is at fault, whatever else they say. */
  private static final Pattern ENGINE_AT_FAULT =
      anyOf(
          "memory|cuda|ggml|runner|(load|loading) (the )?model",
          // The requests that run together have filled llama.cpp's shared context.
          "context size has been exceeded");

  /** The start of an error says what happened. The rest may quote the request. */
  private static final int CAUSE_LENGTH = 200;

  /** LM Studio's error for a path that it lacks. */
  private static final String NO_SUCH_PATH = "Unexpected endpoint or method";

  /** The status that vLLM, SGLang and llama.cpp repeat in an error. */
  private static final Pattern STATUS_IN_BODY = Pattern.compile("\"code\": ?([45]\\d\\d)\\b");

  private EngineErrors() {}

  /**
   * The failure that an error response stands for; empty if the client is to get it at once.
   *
   * @param error the whole response, whose status may be 200
   */
  static Optional<ServingError> failure(ErrorResponse error) {
    String text = new String(error.body(), StandardCharsets.UTF_8).strip();
    text = error.status() < 400 ? StreamStart.withoutOpenings(text) : text;
    int status = error.status() < 400 ? impliedStatus(text) : error.status();
    ErrorCode code = code(status, text);
    if (code == null) {
      return Optional.empty();
    }
    // Some servers quote the key that they refuse.
    text = refusesKey(status) ? "it refuses the node's key" : text;
    boolean tooLong = code == ErrorCode.UNSUITABLE && TOO_LONG.matcher(text).find();
    String excerpt = text.length() > MAX_EXCERPT ? text.substring(0, MAX_EXCERPT) + "..." : text;
    String why = "the engine answered %s: %s".formatted(HttpStatus.valueOf(status), excerpt);
    // The client would take a refusal of the node's key for one of its own.
    ErrorResponse response = refusesKey(status) ? null : forClient(code, error);
    ServingError failure =
        new ServingError(code, why, retryNanos(error), response, reasons(status));
    return Optional.of(tooLong ? failure.because(Reason.CONTEXT_EXCEEDED) : failure);
  }

  /** Returns whether an engine answered that it lacks the memory to load a model. */
  public static boolean lacksMemory(ServingError failure) {
    ErrorResponse error = failure.response();
    return error != null
        && NO_MEMORY.matcher(new String(error.body(), StandardCharsets.UTF_8)).find();
  }

  /** Returns whether an engine answered that it lacks the path or the model. */
  public static boolean isNotFound(ServingError failure) {
    ErrorResponse error = failure.response();
    return error != null && (error.status() == 404 || error.status() == 405);
  }

  private static Set<Reason> reasons(int status) {
    return switch (status) {
      case 429, 503 -> Set.of();
      case 500, 502, 504 -> Set.of(Reason.ENGINE_BROKE);
      default -> Set.of(Reason.ENGINE_REFUSED);
    };
  }

  private static boolean refusesKey(int status) {
    return status == 401 || status == 403;
  }

  private static ErrorResponse forClient(ErrorCode code, ErrorResponse error) {
    return code == ErrorCode.UNSUITABLE && error.status() >= 500
        ? new ErrorResponse(400, error.headers(), error.body())
        : error;
  }

  /** The status that fits an error which came with status 200. */
  private static int impliedStatus(String body) {
    Matcher named = STATUS_IN_BODY.matcher(body);
    if (named.find()) {
      return Integer.parseInt(named.group(1));
    }
    return body.contains(NO_SUCH_PATH) ? 404 : 500;
  }

  private static @Nullable ErrorCode code(int status, String body) {
    return switch (status) {
      // The node has a wrong key for the engine, or other engines have that route or model.
      case 401, 403, 404, 405 -> ErrorCode.UNAVAILABLE;
      case 429, 503 -> ErrorCode.OVERLOADED;
      case 501 -> ErrorCode.UNSUITABLE;
      case 500 -> isCausedByRequest(body) ? ErrorCode.UNSUITABLE : ErrorCode.MAY_HAVE_RUN;
      case 502, 504 -> ErrorCode.MAY_HAVE_RUN;
      case 400, 413, 422 -> BEYOND_THIS_ENGINE.matcher(body).find() ? ErrorCode.UNSUITABLE : null;
      default -> null;
    };
  }

  private static boolean isCausedByRequest(String body) {
    String cause = body.substring(0, Math.min(body.length(), CAUSE_LENGTH));
    return !ENGINE_AT_FAULT.matcher(cause).find()
        && (MALFORMED.matcher(cause).find() || BEYOND_THIS_ENGINE.matcher(cause).find());
  }

  private static Pattern anyOf(String... phrases) {
    return Pattern.compile(String.join("|", phrases), Pattern.CASE_INSENSITIVE);
  }

  private static long retryNanos(ErrorResponse error) {
    String after = error.headers().getOrDefault("retry-after", "");
    return SECONDS.matcher(after).matches() ? TimeUnit.SECONDS.toNanos(Long.parseLong(after)) : 0;
  }
}

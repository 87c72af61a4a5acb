// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.openai;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.protocol.Reason;
import io.rhizome.node.protocol.Reasons;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/** The form in which an API states errors and streams answers. */
public enum ApiStyle {
  /** {@code {"error":{"message","type","code","param"}}}; streams of server-sent events. */
  OPENAI("text/event-stream", ": waiting\n\n") {
    @Override
    ObjectNode error(String message, ErrorCode code) {
      ObjectNode error = JSON.createObjectNode();
      error
          .putObject("error")
          .put("message", message)
          .put("type", type(code))
          .put("code", code(code))
          .put("param", code == ErrorCode.UNKNOWN_MODEL ? "model" : null);
      return error;
    }

    @Override
    String event(ObjectNode error) {
      return "data: " + error + "\n\n";
    }
  },

  /** {@code {"type":"error","error":{"type","message"}}}; streams of named server-sent events. */
  ANTHROPIC("text/event-stream", ": waiting\n\n") {
    @Override
    ObjectNode error(String message, ErrorCode code) {
      ObjectNode error = JSON.createObjectNode().put("type", "error");
      error
          .putObject("error")
          .put("type", code == ErrorCode.UNKNOWN_MODEL ? "not_found_error" : type(code))
          .put("message", message);
      return error;
    }

    @Override
    String event(ObjectNode error) {
      return "event: error\ndata: " + error + "\n\n";
    }
  },

  /**
   * {@code {"error":"..."}}, as on Rhizome's own paths; streams of one JSON object a line, which
   * spaces may precede.
   */
  OLLAMA("application/x-ndjson", " ") {
    @Override
    ObjectNode error(String message, ErrorCode code) {
      return JSON.createObjectNode().put("error", message);
    }

    @Override
    String event(ObjectNode error) {
      return error + "\n";
    }
  };

  /** The header with a retry hint that the clients of OpenAI and Anthropic prefer. */
  public static final String RETRY_MILLIS = "retry-after-ms";

  private static final ObjectMapper JSON = new ObjectMapper();
  private static final long SECOND_NANOS = 1_000_000_000L;

  private final String streamType;
  private final String waiting;

  ApiStyle(String streamType, String waiting) {
    this.streamType = streamType;
    this.waiting = waiting;
  }

  abstract ObjectNode error(String message, ErrorCode code);

  abstract String event(ObjectNode error);

  /** The media type of streams. */
  public String streamType() {
    return streamType;
  }

  /** Keep-alive bytes, which clients ignore and which keep proxies from closing the connection. */
  byte[] waiting() {
    return waiting.getBytes(StandardCharsets.UTF_8);
  }

  /** The body of an error response. */
  public byte[] errorBody(ServingError error) {
    ObjectNode body = error(error.message(), error.code());
    if (this == OPENAI && error.has(Reason.CONTEXT_EXCEEDED)) {
      body.withObjectProperty("error").put("code", "context_length_exceeded");
    }
    return body.toString().getBytes(StandardCharsets.UTF_8);
  }

  /** The headers of an error response, by lower-case name. */
  public Map<String, String> errorHeaders(ServingError error) {
    SortedMap<String, String> headers = new TreeMap<>(Map.of("content-type", "application/json"));
    headers.put(Reasons.NAME, error.reasonHeader());
    if (error.code().retryLater()) {
      long seconds = (error.retryNanos() + SECOND_NANOS - 1) / SECOND_NANOS;
      headers.put("retry-after", Long.toString(Math.max(1, seconds)));
    }
    if (error.code() == ErrorCode.OVERLOADED && error.retryNanos() > 0) {
      // Whole seconds would lose the jitter.
      headers.put(RETRY_MILLIS, Long.toString(1 + error.retryNanos() / 1_000_000));
    }
    if (error.code() == ErrorCode.UNAUTHENTICATED) {
      headers.put("www-authenticate", "Bearer");
    }
    return headers;
  }

  /**
   * The last event of a stream that breaks off.
   *
   * @param inEvent whether it broke off in the middle of an event
   */
  byte[] errorEvent(ServingError error, boolean inEvent) {
    String event = event(error(error.message(), error.code()));
    return ((inEvent ? "\n\n" : "") + event).getBytes(StandardCharsets.UTF_8);
  }

  private static String type(ErrorCode code) {
    return switch (code) {
      case UNAUTHENTICATED -> "authentication_error";
      case FORBIDDEN -> "permission_error";
      case OVERLOADED -> "rate_limit_error";
      default -> code.http() < 500 ? "invalid_request_error" : "api_error";
    };
  }

  private static String code(ErrorCode code) {
    return switch (code) {
      case UNAUTHENTICATED -> "invalid_api_key";
      case UNKNOWN_MODEL -> "model_not_found";
      case OVERLOADED -> "rate_limit_exceeded";
      default -> code.name().toLowerCase(Locale.ROOT);
    };
  }
}

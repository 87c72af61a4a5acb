// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.openai;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.text.WordSearch;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Passes the answer of an engine on to a client, as a state machine:
 *
 * <pre>
 * WAITING --head--> EVENTS or BODY
 * WAITING --keep alive--> PROMISED --head of a stream--> EVENTS
 *                         PROMISED --other head--> REFUSED
 * </pre>
 *
 * <p>The client gets the engine's bytes as they are. A failure becomes an answer of its own while
 * the client has no status yet, and the last event of a stream afterwards. One call at a time.
 */
public final class AnswerRelay {
  /** The error of a stream that lacks its last event. */
  public static final String ENDED_EARLY = "the engine ended its answer too early";

  private static final int MAX_REFUSAL_BYTES = 64 << 10;
  private static final String CONTENT_TYPE = "content-type";
  private static final String SERVER_SENT_EVENTS = "text/event-stream";
  private static final String JSON_LINES = "application/x-ndjson";

  /** An engine reports a failure in its last event. */
  private static final String ERROR_MARK = "\"error\"";

  private static final ObjectMapper JSON = new ObjectMapper();

  /** The searches for a last event, by the few end marks of routes. */
  private static final Map<String, WordSearch> ENDS = new ConcurrentHashMap<>();

  private final ApiRoute route;

  /** Null if the route has no end mark. */
  private final @Nullable WordSearch ends;

  private final boolean withoutUsage;
  private final Client client;
  private final ByteArrayOutputStream refusal = new ByteArrayOutputStream();
  private State state = State.WAITING;
  private EventSplitter events = new EventSplitter(false, false);
  private ErrorCode refusalCode = ErrorCode.MODEL_FAILED;
  private boolean complete;

  /** Whether the engine has sent anything since the last call of {@link #keepAlive}. */
  private boolean eventsMoved;

  private enum State {
    /** The client has no status yet. */
    WAITING,
    /** The client has received status 200 and keep-alive lines, but the engine has not answered. */
    PROMISED,
    /** The relay forwards an event stream. */
    EVENTS,
    /** The relay forwards an opaque body. */
    BODY,
    /** The engine answers with an error, which becomes the only event of the promised stream. */
    REFUSED,
    /** The response is complete. */
    ENDED
  }

  /** The connection to the client. */
  public interface Client {
    /** Sends the status and the headers, whose names are in lower case. */
    void begin(int status, Map<String, String> headers);

    /** Sends the next bytes of the body; possibly none. */
    void send(byte[] bytes);

    /** Ends the answer. */
    void end();

    /** Cuts the answer off, so that the client notices. */
    void reset();
  }

  /**
   * Creates the relay of one response.
   *
   * @param withoutUsage whether to drop the usage event
   */
  public AnswerRelay(ApiRoute route, boolean withoutUsage, Client client) {
    this.route = route;
    this.ends =
        route.endMark().isEmpty()
            ? null
            : ENDS.computeIfAbsent(route.endMark(), mark -> new WordSearch(mark, ERROR_MARK));
    this.withoutUsage = withoutUsage;
    this.client = client;
  }

  /** Returns whether the client has got a head before the engine's. */
  public boolean isPromised() {
    return state == State.PROMISED;
  }

  /** Sends a keep-alive line to a client that waits for a stream, or for its next event. */
  public void keepAlive() {
    if (state == State.WAITING) {
      state = State.PROMISED;
      client.begin(200, Map.of(CONTENT_TYPE, route.style().streamType()));
    }
    if (state == State.PROMISED || (state == State.EVENTS && !eventsMoved && !events.inEvent())) {
      client.send(route.style().waiting());
    }
    eventsMoved = false;
  }

  /** Handles the engine's status and headers. */
  public void begin(int status, Map<String, String> headers) {
    String type = headers.getOrDefault(CONTENT_TYPE, "").toLowerCase(Locale.ROOT);
    boolean lines = type.startsWith(JSON_LINES);
    boolean stream = status < 300 && (lines || type.startsWith(SERVER_SENT_EVENTS));
    if (state == State.WAITING) {
      client.begin(status, headers);
    }
    if (stream) {
      events = new EventSplitter(lines, withoutUsage);
      state = State.EVENTS;
      eventsMoved = true;
    } else if (state == State.WAITING) {
      state = State.BODY;
    } else {
      state = State.REFUSED;
      refusalCode = status < 500 ? ErrorCode.INVALID : ErrorCode.MODEL_FAILED;
    }
  }

  /** Handles the next bytes of the engine's response. */
  public void add(byte[] bytes) {
    switch (state) {
      case EVENTS -> send(events.split(bytes));
      case BODY -> client.send(bytes);
      case REFUSED -> {
        int room = MAX_REFUSAL_BYTES - refusal.size();
        refusal.write(bytes, 0, Math.min(room, bytes.length));
        client.send(new byte[0]);
      }
      default -> {
        // An engine sends no bytes before the head, nor after the end.
      }
    }
  }

  private void send(byte[] bytes) {
    complete = complete || ends == null || ends.isIn(bytes);
    eventsMoved = true;
    client.send(bytes);
  }

  /**
   * Handles the end of the engine's response. A stream without its final event counts as failed.
   */
  public void end() {
    switch (state) {
      case EVENTS -> {
        String rest = new String(events.rest(), StandardCharsets.ISO_8859_1);
        if (complete || rest.contains(route.endMark())) {
          client.send(events.rest());
          finish();
        } else {
          fail(new ServingError(ErrorCode.MAY_HAVE_RUN, ENDED_EARLY));
        }
      }
      case REFUSED -> endRefusal();
      default -> finish();
    }
  }

  /**
   * Sends the engine's error as an event: unchanged if it has the API's form, else as a message.
   */
  private void endRefusal() {
    String text = refusal.toString(StandardCharsets.UTF_8);
    JsonNode body = parse(text);
    JsonNode error = body.path("error");
    boolean fits =
        switch (route.style()) {
          case OPENAI -> error.isObject();
          case ANTHROPIC -> error.isObject() && body.has("type");
          case OLLAMA -> error.isTextual();
        };
    if (fits && body instanceof ObjectNode event) {
      client.send(route.style().event(event).getBytes(StandardCharsets.UTF_8));
      finish();
    } else {
      String message = error.path("message").asText(error.asText());
      fail(new ServingError(refusalCode, message.isEmpty() ? text : message));
    }
  }

  private static JsonNode parse(String text) {
    try {
      return JSON.readTree(text);
    } catch (IOException e) {
      return JSON.missingNode();
    }
  }

  /** Tells the client that there is no answer, or no more of it. */
  public void fail(ServingError error) {
    switch (state) {
      case WAITING -> {
        client.begin(error.code().http(), route.style().errorHeaders(error));
        client.send(route.style().errorBody(error));
        finish();
      }
      case PROMISED, REFUSED, EVENTS -> {
        client.send(route.style().errorEvent(error, events.inEvent()));
        finish();
      }
      case BODY -> {
        state = State.ENDED;
        client.reset();
      }
      case ENDED -> {
        // The client has its answer already.
      }
    }
  }

  private void finish() {
    if (state != State.ENDED) {
      state = State.ENDED;
      client.end();
    }
  }
}

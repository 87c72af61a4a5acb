// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.openai;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.primitives.Bytes;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.runtime.SerialContext;
import io.rhizome.node.base.text.WordSearch;
import io.rhizome.node.protocol.AnsweringModel;
import io.rhizome.node.protocol.Truncation;
import io.rhizome.node.serving.api.continuation.KeptResponse;
import io.rhizome.node.serving.engine.Continuation;
import io.rhizome.node.serving.response.EventSplitter;
import io.rhizome.node.serving.response.ResponseListener;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes the response of an engine on to a client, as a state machine:
 *
 * <pre>
 * WAITING --head--> EVENTS or BODY
 * WAITING --keep alive--> PROMISED --head of a stream--> EVENTS
 *                         PROMISED --other head--> REFUSED
 * </pre>
 *
 * <p>The client gets the engine's bytes as they are. Those of a stream must come as whole events,
 * as an {@link EventSplitter} gives them. A failure becomes a response of its own while the client
 * has no status yet, and the last event of a stream afterwards. The state changes in the {@link
 * SerialContext} only.
 */
public final class ResponseRelay implements ResponseListener {
  private static final Logger log = LoggerFactory.getLogger(ResponseRelay.class);
  private static final int MAX_REFUSAL_BYTES = 64 << 10;
  private static final byte[] NOTHING = {};

  /** An engine reports a failure in its last event. */
  private static final String ERROR_MARK = "\"error\"";

  private static final ObjectMapper JSON = new ObjectMapper();

  /** The searches for a last event, by the few end marks of routes. */
  private static final Map<String, WordSearch> ENDS = new ConcurrentHashMap<>();

  private final Client client;
  private final boolean wantsWeightsNote;
  private final SerialContext context = new SerialContext(this::onDefect);
  private final ByteArrayOutputStream refusal = new ByteArrayOutputStream(0);

  /** The model and the mark of a cut, if the client got its head before an engine was chosen. */
  private final Map<String, String> trailers = new TreeMap<>();

  private ApiRoute route;

  /** Null if the stream needs no end mark, or has had it. */
  private @Nullable WordSearch awaitedEnd;

  private State state = State.WAITING;
  private ErrorCode refusalCode = ErrorCode.MODEL_FAILED;
  private boolean withoutUsage;
  private boolean eventPerLine;

  /** True if the bytes that were sent end within an event, which was too long to be held. */
  private boolean inEvent;

  /** The start of an event with which the engine has broken off. */
  private byte[] fragment = NOTHING;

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

    /** Ends the response, with trailers if there are any. */
    void end(Map<String, String> trailers);

    /** Cuts the response off, so that the client notices. */
    void reset();
  }

  /**
   * Creates the relay of one response.
   *
   * @param wantsWeightsNote whether the client has sent {@link KeptResponse#WANTS_NOTE}
   */
  public ResponseRelay(ApiRoute route, boolean wantsWeightsNote, Client client) {
    this.route = route;
    this.wantsWeightsNote = wantsWeightsNote;
    this.client = client;
  }

  /** Gives errors the form of another route, once the body has shown the client's API. */
  public void setRoute(ApiRoute found) {
    context.execute(() -> route = found);
  }

  /** Drops the usage event, which the node has asked for and the client has not. */
  public void dropUsage() {
    context.execute(() -> withoutUsage = true);
  }

  /** Sends a keep-alive line to a client that waits for a stream, or for its next event. */
  public void keepAlive() {
    context.execute(() -> {
      if (state == State.WAITING) {
        state = State.PROMISED;
        client.begin(200, Map.of("content-type", route.style().streamType()));
      }
      if (state == State.PROMISED || (state == State.EVENTS && !eventsMoved && !inEvent)) {
        client.send(route.style().waiting());
      }
      eventsMoved = false;
    });
  }

  /** Leaves the client to a task that sends a whole response, unless it expects a stream by now. */
  public void handOver(Runnable sendWhole) {
    context.execute(() -> {
      if (state == State.WAITING) {
        state = State.ENDED;
        sendWhole.run();
      } else {
        fail(
            new ServingError(
                ErrorCode.INVALID, "field 'stream' is not supported by this model; leave it out"));
      }
    });
  }

  @Override
  public void onHead(int status, Map<String, String> headers) {
    context.execute(() -> begin(status, headers));
  }

  private void begin(int status, Map<String, String> headers) {
    if (state == State.WAITING) {
      client.begin(status, headers);
    } else if (state == State.PROMISED) {
      keepForEnd(headers);
    } else {
      return;
    }
    if (EventSplitter.isStream(status, headers)) {
      state = State.EVENTS;
      eventPerLine = EventSplitter.hasEventPerLine(headers);
      eventsMoved = true;
      awaitedEnd =
          route.endMark().isEmpty()
              ? null
              : ENDS.computeIfAbsent(route.endMark(), mark -> new WordSearch(mark, ERROR_MARK));
    } else if (state == State.WAITING) {
      state = State.BODY;
    } else {
      state = State.REFUSED;
      refusalCode = status < 500 ? ErrorCode.INVALID : ErrorCode.MODEL_FAILED;
    }
  }

  /** Takes the headers of an engine that came after the client's. */
  private void keepForEnd(Map<String, String> headers) {
    AnsweringModel.of(headers).forEachHeader(trailers::put);
    String cut = headers.get(Truncation.HEADER);
    if (cut != null) {
      trailers.put(Truncation.HEADER, cut);
    }
    String weights = headers.get(WEIGHTS);
    if (weights != null && wantsWeightsNote && !KeptResponse.isTurnedOff(headers)) {
      client.send(KeptResponse.weightsNote(weights));
    }
  }

  @Override
  public void onChunk(byte[] bytes) {
    context.execute(() -> {
      switch (state) {
        case EVENTS -> sendEvents(bytes);
        case BODY -> client.send(bytes);
        case REFUSED -> {
          refusal.write(bytes, 0, Math.min(MAX_REFUSAL_BYTES - refusal.size(), bytes.length));
          client.send(NOTHING);
        }
        default -> {
          // An engine sends no bytes before the head, nor after the end.
        }
      }
    });
  }

  private void sendEvents(byte[] next) {
    byte[] bytes = fragment.length == 0 ? next : Bytes.concat(fragment, next);
    boolean whole = bytes.length == 0 || EventSplitter.isEnd(bytes, bytes.length, eventPerLine);
    if (awaitedEnd != null && awaitedEnd.isIn(bytes)) {
      awaitedEnd = null;
    }
    if (!whole && awaitedEnd != null && bytes.length < EventSplitter.MAX_HELD_BYTES / 2) {
      fragment = bytes;
      client.send(NOTHING);
      return;
    }
    fragment = NOTHING;
    inEvent = !whole;
    eventsMoved = true;
    client.send(withoutUsage ? AddedUsage.remove(bytes) : bytes);
  }

  /** A stream without its final event counts as failed. */
  @Override
  public void onCompleted() {
    context.execute(() -> {
      if (state == State.EVENTS && awaitedEnd != null) {
        fail(new ServingError(ErrorCode.MAY_HAVE_RUN, Continuation.ENDED_EARLY));
      } else if (state == State.REFUSED) {
        endRefusal();
      } else {
        finish();
      }
    });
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

  @Override
  public void onFailed(ServingError error) {
    onFailed(error, error.code().http());
  }

  /** Tells the client that there is no response, with that status, or no more of it. */
  public void onFailed(ServingError error, int status) {
    context.execute(() -> fail(error, status));
  }

  private void fail(ServingError error) {
    fail(error, error.code().http());
  }

  private void fail(ServingError error, int status) {
    switch (state) {
      case WAITING -> {
        client.begin(status, route.style().errorHeaders(error));
        client.send(route.style().errorBody(error));
        finish();
      }
      case PROMISED, REFUSED, EVENTS -> {
        client.send(route.style().errorEvent(error, inEvent));
        finish();
      }
      case BODY -> {
        state = State.ENDED;
        client.reset();
      }
      case ENDED -> {
        // The client has its response already.
      }
    }
  }

  private void finish() {
    if (state != State.ENDED) {
      state = State.ENDED;
      client.end(trailers);
    }
  }

  private void onDefect(Throwable error) {
    log.error("unexpected error in the response of an engine", error);
    onFailed(new ServingError(ErrorCode.INTERNAL, "internal error"));
  }
}

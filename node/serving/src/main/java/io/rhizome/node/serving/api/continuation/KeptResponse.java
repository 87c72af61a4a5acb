// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.continuation;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.base.text.WordSearch;
import io.rhizome.node.protocol.HopReport.Outcome;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.Reason;
import io.rhizome.node.serving.engine.Continuation;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.engine.JsonRequestBody;
import io.rhizome.node.serving.response.EventSplitter;
import io.rhizome.node.serving.response.ResponseListener;
import io.rhizome.scheduler.placement.Obstacle;
import io.rhizome.text.Excerpt;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Stands between a stream of text and its client, and makes the request that continues the stream.
 * Not thread-safe.
 *
 * <p>Text passes unparsed, and its bytes are kept. They are read after a break, or when reading
 * more at once would delay the event loop. The client gets only whole events. The events that close
 * an answer are held back until its last one has come, so a stream always breaks within its text.
 */
public final class KeptResponse implements Continuation {
  /**
   * The header that turns continuing off, with the value {@code false}. In a response, it tells
   * {@code rhizome connect} not to continue the stream either.
   */
  public static final String HEADER = "rhizome-continue";

  /** The request header that asks for a {@link #weightsNote} if the head has left without them. */
  public static final String WANTS_NOTE = "rhizome-wants-weights";

  /** About a thousand tokens in OpenAI's API, which take a few milliseconds to read. */
  static final int MAX_UNREAD_BYTES = 256 << 10;

  /** More than 200,000 tokens of English. */
  static final int MAX_TEXT_CHARACTERS = 1 << 20;

  private static final int MAX_HELD_CHARACTERS = 64 << 10;

  /** Memory is reserved in these steps, and not for each token. */
  private static final int STEP_BYTES = 8 << 10;

  private static final String NOTE = ": " + ResponseListener.WEIGHTS + " ";
  private static final WordSearch NOTES = new WordSearch(NOTE);
  private static final byte[] NOTHING = {};
  private static final ObjectMapper JSON = new ObjectMapper(JsonRequestBody.JSON.copy());

  private final TextApi api;
  private final EngineRequest request;
  private final InFlightBytes budget;
  private final InFlightBytes.Hold hold;
  private final StringBuilder held = new StringBuilder();
  private EventSplitter events;
  private State state = State.OPAQUE;
  private String weights = "";
  private PackedChunks unread = new PackedChunks();
  private long reservedBytes;

  /** Null until the request and the first events are read. */
  private @Nullable ResponseProgress progress;

  private @Nullable Obstacle obstacle;

  private enum State {
    /** The answer has not begun, or is no stream. */
    OPAQUE,
    OPEN,
    /** An event was too long to be inspected. */
    UNWATCHED,
    /** The engine has sent an error of its own, which is held back. */
    FAILED,
    ABORTED,
    COMPLETE
  }

  private KeptResponse(TextApi api, EngineRequest request, InFlightBytes budget) {
    this.api = api;
    this.request = request;
    this.budget = budget;
    this.hold = budget.hold();
    this.events = new EventSplitter(api.isOllama());
    if (isTurnedOff(request.headers())) {
      forbid("the header " + HEADER + " turns it off");
    }
  }

  /**
   * Returns the continuation of a request; null if its path has none.
   *
   * @param budget bounds what all streams keep together
   */
  public static @Nullable KeptResponse of(EngineRequest request, InFlightBytes budget) {
    return TextApi.of(request.path())
        .map(api -> new KeptResponse(api, request, budget))
        .orElse(null);
  }

  /** Refuses a value of {@link #HEADER} that says neither yes nor no. */
  public static void checkHeader(@Nullable String value) throws MalformedException {
    if (value != null && !value.equals("true") && !value.equals("false")) {
      throw new MalformedException(HEADER + " must be true or false, not " + Excerpt.of(value));
    }
  }

  /** Returns whether the headers of a request or a response turn continuing off. */
  public static boolean isTurnedOff(Map<String, String> headers) {
    return "false".equals(headers.get(HEADER));
  }

  /**
   * Returns the event that names the weights within a stream. A {@code KeptResponse} removes it.
   */
  public static byte[] weightsNote(String weights) {
    return (NOTE + weights + "\n\n").getBytes(UTF_8);
  }

  @Override
  public void forbid(String why) {
    giveUp(Outcome.TURNED_OFF, why);
  }

  @Override
  public Map<String, String> begin(int status, Map<String, String> headers) {
    if (EventSplitter.isStream(status, headers)) {
      state = State.OPEN;
      weights = headers.getOrDefault(ResponseListener.WEIGHTS, "");
    }
    if (obstacle == null && isTurnedOff(headers)) {
      forbid("the node turns it off");
    }
    if (obstacle == null) {
      return headers;
    }
    Map<String, String> others = new HashMap<>(headers);
    others.put(HEADER, "false");
    return others;
  }

  @Override
  public byte[] pass(byte[] chunk) {
    if (state == State.OPAQUE || isKeepAlive(chunk)) {
      return chunk;
    }
    byte[] whole = events.split(chunk);
    if (state == State.OPEN && events.inEvent()) {
      state = State.UNWATCHED;
      giveUp(Outcome.TOO_LONG, "an event is too long to keep");
    }
    if (state == State.UNWATCHED || state == State.COMPLETE) {
      return afterHeld(whole);
    }
    boolean plain = state == State.OPEN && !NOTES.isIn(whole);
    if (plain && held.isEmpty() && !api.mayEnd(whole)) {
      keep(whole);
      return whole;
    }
    if (plain && api.endsWell(new String(whole, StandardCharsets.ISO_8859_1))) {
      state = State.COMPLETE;
      return afterHeld(whole);
    }
    return inspect(whole);
  }

  /** In Ollama's API, a node sends spaces to keep a connection open. */
  private boolean isKeepAlive(byte[] chunk) {
    return api.isOllama() && chunk.length == 1 && chunk[0] == ' ' && events.rest().length == 0;
  }

  private byte[] afterHeld(byte[] more) {
    if (held.isEmpty()) {
      return more;
    }
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    all.writeBytes(held.toString().getBytes(UTF_8));
    all.writeBytes(more);
    held.setLength(0);
    return all.toByteArray();
  }

  /** Passes events on that may end the stream, and holds back those that close it. */
  private byte[] inspect(byte[] whole) {
    StringBuilder passed = new StringBuilder();
    for (TextEvent event : TextEvent.readAll(api, whole)) {
      if (event.raw().stripLeading().startsWith(NOTE)) {
        weights = event.raw().strip().substring(NOTE.length() - 1).strip();
      } else if (state == State.OPEN || state == State.COMPLETE) {
        inspect(event, passed);
      } else if (held.length() < MAX_HELD_CHARACTERS) {
        held.append(event.raw());
      }
    }
    byte[] bytes = passed.toString().getBytes(UTF_8);
    if (state != State.COMPLETE) {
      keep(bytes);
    }
    return bytes;
  }

  private void inspect(TextEvent event, StringBuilder passed) {
    TextEvent.Role role = event.role();
    if (role == TextEvent.Role.FILLER || state == State.COMPLETE) {
      // The empty line after a note is no event of Ollama's API.
      passed.append(api.isOllama() && event.raw().isBlank() ? "" : event.raw());
      return;
    }
    held.append(event.raw());
    state =
        switch (role) {
          case LAST -> State.COMPLETE;
          case ERROR -> State.FAILED;
          case ABORT -> State.ABORTED;
          default -> State.OPEN;
        };
    boolean waits = role == TextEvent.Role.CLOSING && held.length() < MAX_HELD_CHARACTERS;
    if (state == State.COMPLETE || (state == State.OPEN && !waits)) {
      passed.append(held);
      held.setLength(0);
    }
  }

  private void keep(byte[] whole) {
    if (obstacle != null || whole.length == 0) {
      return;
    }
    unread.add(whole);
    // Unread bytes leave half of the budget to texts.
    if (unread.unpackedBytes() > MAX_UNREAD_BYTES || !reserve(budget.limit() / 2)) {
      read();
    }
  }

  /** Fits the reservation to what is kept. It grows only while less than a limit is in use. */
  private boolean reserve(long limit) {
    long bytes = unread.memoryBytes() + (progress == null ? 0 : 2L * progress.textLength());
    long missing = (bytes / STEP_BYTES + 1) * STEP_BYTES - reservedBytes;
    if (missing > 0 && (budget.held() >= limit || !hold.grow(missing))) {
      return false;
    }
    if (missing < 0) {
      hold.shrink(-missing);
    }
    reservedBytes += missing;
    return true;
  }

  /** Reduces the kept bytes to their text. */
  private void read() {
    ResponseProgress known = progress == null ? readRequest() : progress;
    progress = known;
    for (byte[] whole : unread.unpack()) {
      for (TextEvent event : TextEvent.readAll(api, whole)) {
        switch (event.role()) {
          case FILLER -> {}
          case OPENING, TEXT -> known.add(event);
          default -> {
            giveUp(Outcome.NOT_PLAIN_TEXT, "the answer has reasoning, a tool call or other parts");
            return;
          }
        }
      }
    }
    unread = new PackedChunks();
    if (known.textLength() > MAX_TEXT_CHARACTERS || !reserve(budget.limit())) {
      giveUp(Outcome.TOO_LONG, "its text is too long to keep");
    }
  }

  /** Checks the request, and returns its progress if it is itself a continuation. */
  private ResponseProgress readRequest() {
    PlainRequest.denialReason(request.body()).ifPresent(why -> giveUp(Outcome.NOT_PLAIN_TEXT, why));
    return ResponseProgress.of(request.continues() ? findProgress().value() : JSON.missingNode());
  }

  /** The progress in the body, and its bytes; {@code end} is exclusive. */
  private record Found(JsonNode value, int start, int end) {}

  /** If the body has no progress, the range is the empty one before its closing brace. */
  private Found findProgress() {
    try (JsonParser parser = JSON.createParser(request.body())) {
      parser.nextToken();
      while (parser.nextToken() == JsonToken.FIELD_NAME) {
        boolean wanted = parser.currentName().equals(ResponseProgress.MEMBER);
        parser.nextToken();
        int start = (int) parser.currentTokenLocation().getByteOffset();
        if (wanted) {
          JsonNode value = JSON.readTree(parser);
          return new Found(value, start, (int) parser.currentLocation().getByteOffset());
        }
        parser.skipChildren();
      }
      int brace = (int) parser.currentTokenLocation().getByteOffset();
      return new Found(JSON.missingNode(), brace, brace);
    } catch (IOException e) {
      throw new UncheckedIOException("a node has read this body before", e);
    }
  }

  private void giveUp(Outcome outcome, String why) {
    obstacle = obstacle == null ? new Obstacle(outcome, why) : obstacle;
    close();
  }

  @Override
  public Optional<ServingError> breakAtEnd() {
    return switch (state) {
      case FAILED -> Optional.of(broken("the engine reported an error in its answer"));
      case ABORTED ->
          Optional.of(broken("the engine aborted its answer").because(Set.of(Reason.ENGINE_BROKE)));
      case OPEN -> endsInRest() ? Optional.empty() : Optional.of(broken(ENDED_EARLY));
      default -> Optional.empty();
    };
  }

  private static ServingError broken(String why) {
    return new ServingError(ErrorCode.MAY_HAVE_RUN, why);
  }

  /** Returns whether the last event has come without its line ends. */
  private boolean endsInRest() {
    return TextEvent.readAll(api, events.rest()).stream()
        .anyMatch(event -> event.role() == TextEvent.Role.LAST);
  }

  @Override
  public boolean hasOwnEnd() {
    return state == State.FAILED || state == State.COMPLETE;
  }

  @Override
  public byte[] remainder() {
    return switch (state) {
      case OPAQUE, ABORTED -> NOTHING;
      case OPEN -> afterHeld(endsInRest() ? events.rest() : NOTHING);
      default -> afterHeld(events.rest());
    };
  }

  @Override
  public String weights() {
    return weights;
  }

  @Override
  public Optional<Obstacle> obstacle() {
    if (state == State.OPAQUE || state == State.COMPLETE) {
      return Optional.of(new Obstacle(Outcome.NOT_PLAIN_TEXT, "it is no open stream"));
    }
    if (obstacle == null && weights.isEmpty()) {
      giveUp(Outcome.UNKNOWN_WEIGHTS, "its engine or node does not name the weights");
    }
    if (obstacle == null) {
      read();
    }
    // Templates remove or rewrite the reasoning in a message.
    if (obstacle == null && progress != null && progress.text().contains("<think>")) {
      giveUp(Outcome.NOT_PLAIN_TEXT, "the answer has reasoning");
    }
    return Optional.ofNullable(obstacle);
  }

  @Override
  public EngineRequest next() {
    ResponseProgress known = Objects.requireNonNull(progress);
    known.setWeights(weights);
    Found old = findProgress();
    String name = old.start() == old.end() ? ",\"" + ResponseProgress.MEMBER + "\":" : "";
    byte[] body = request.body();
    ByteArrayOutputStream edited = new ByteArrayOutputStream(body.length + known.textLength());
    edited.write(body, 0, old.start());
    edited.writeBytes((name + known.toJson()).getBytes(UTF_8));
    edited.write(body, old.end(), body.length - old.end());
    return new EngineRequest(
        request.method(),
        api.path() + EngineRequest.CONTINUE_QUERY,
        request.headers(),
        edited.toByteArray());
  }

  @Override
  public void resume() {
    state = State.OPEN;
    held.setLength(0);
    events = new EventSplitter(api.isOllama());
  }

  @Override
  public void close() {
    unread = new PackedChunks();
    hold.close();
  }
}

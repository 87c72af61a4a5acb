// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.tenants;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Replaces the ids in an answer of the Responses API, as its bytes pass: one JSON object, or
 * server-sent events with one each. An id is recognized by its position, never by its text, so
 * generated text and a client's metadata stay as they are. Holds back at most one id.
 */
final class ResponseIdFilter {
  /** The positions of the ids of responses. */
  static final Set<String> RESPONSE_IDS =
      Set.of(
          "/id",
          "/previous_response_id",
          "/response/id",
          "/response/previous_response_id",
          "/response_id");

  /** The positions of all ids. A star stands for an element of an array. */
  static final Set<String> ALL_IDS =
      Stream.concat(
              RESPONSE_IDS.stream(),
              Stream.of(
                  "/data/*/id",
                  "/data/*/approval_request_id",
                  "/first_id",
                  "/last_id",
                  "/conversation",
                  "/conversation/id",
                  "/output/*/id",
                  "/output/*/approval_request_id",
                  "/response/conversation",
                  "/response/conversation/id",
                  "/response/output/*/id",
                  "/response/output/*/approval_request_id",
                  "/item_id",
                  "/item/id",
                  "/item/approval_request_id"))
          .collect(Collectors.toUnmodifiableSet());

  private static final int MAX_DEPTH = 4;

  /** A longer string is neither an id nor a name of interest. */
  private static final int MAX_TEXT_BYTES = 1000;

  private final boolean events;
  private final Set<String> ids;
  private final UnaryOperator<String> replace;
  private final ByteArrayOutputStream text = new ByteArrayOutputStream();

  /** The position of the current value in each open container, by depth. */
  private final String[] positions = {"", "", "", "", ""};

  private final boolean[] isObject = new boolean[MAX_DEPTH + 1];
  private State state = State.STRUCTURE;
  private int depth;
  private boolean expectsName;
  private boolean escaped;
  private boolean atLineStart;

  private enum State {
    STRUCTURE,
    NAME,
    ID,
    OTHER_STRING
  }

  /**
   * Creates the filter of one answer.
   *
   * @param events whether the answer consists of server-sent events
   * @param ids the positions of the ids to replace
   * @param replace maps an id to its replacement; both are JSON text without quotes
   */
  ResponseIdFilter(boolean events, Set<String> ids, UnaryOperator<String> replace) {
    this.ids = ids;
    this.events = events;
    this.replace = replace;
  }

  /** Returns the bytes to pass on for the next bytes of the answer; none within an id. */
  byte[] filter(byte[] bytes) {
    ByteArrayOutputStream out = new ByteArrayOutputStream(bytes.length);
    int passed = 0;
    for (int i = 0; i < bytes.length; i++) {
      byte next = bytes[i];
      if (state == State.ID) {
        out.write(bytes, passed, i - passed);
        passed = i + 1;
        readId(next, out);
      } else if (state == State.STRUCTURE) {
        readStructure(next);
      } else {
        readString(next);
      }
      if (events && state != State.ID) {
        watchForEndOfEvent(next);
      }
    }
    out.write(bytes, passed, bytes.length - passed);
    return out.toByteArray();
  }

  private void readStructure(byte next) {
    if (next == '{' || (next == '[' && depth > 0)) {
      depth++;
      expectsName = next == '{';
      if (depth <= MAX_DEPTH) {
        isObject[depth] = expectsName;
        positions[depth] = positions[depth - 1] + "/*";
      }
    } else if (depth > 0 && (next == '}' || next == ']')) {
      depth--;
    } else if (next == ',') {
      expectsName = depth <= MAX_DEPTH && isObject[depth];
    } else if (depth > 0 && next == '"') {
      text.reset();
      state = stateOfString();
      expectsName = false;
    }
  }

  private State stateOfString() {
    if (depth > MAX_DEPTH) {
      return State.OTHER_STRING;
    }
    if (expectsName) {
      return State.NAME;
    }
    return ids.contains(positions[depth]) ? State.ID : State.OTHER_STRING;
  }

  private void readString(byte next) {
    if (endsString(next)) {
      if (state == State.NAME) {
        positions[depth] =
            positions[depth - 1] + "/" + text.toString(StandardCharsets.UTF_8).replace('/', '~');
      }
      state = State.STRUCTURE;
    } else if (state == State.NAME && text.size() < MAX_TEXT_BYTES) {
      text.write(next);
    }
  }

  private void readId(byte next, ByteArrayOutputStream out) {
    if (endsString(next)) {
      String id = text.toString(StandardCharsets.UTF_8);
      out.writeBytes((id.isEmpty() ? id : replace.apply(id)).getBytes(StandardCharsets.UTF_8));
      out.write(next);
      state = State.STRUCTURE;
      return;
    }
    text.write(next);
    if (text.size() > MAX_TEXT_BYTES) {
      out.writeBytes(text.toByteArray());
      state = State.OTHER_STRING;
    }
  }

  private boolean endsString(byte next) {
    boolean ends = next == '"' && !escaped;
    escaped = next == '\\' && !escaped;
    return ends;
  }

  /** Starts anew after an empty line, so that a comment with a brace cannot hide later ids. */
  private void watchForEndOfEvent(byte next) {
    if (next == '\n' && atLineStart) {
      depth = 0;
      state = State.STRUCTURE;
    }
    atLineStart = next == '\n' || (next == '\r' && atLineStart);
  }
}

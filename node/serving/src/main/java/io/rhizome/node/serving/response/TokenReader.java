// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.response;

import io.rhizome.node.base.text.WordSearch;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;

/**
 * Reads the token counts in an engine's response, for all supported APIs. The response is one JSON
 * object, one object a line, or server-sent events, and may be split at any byte.
 *
 * <p>A count is read only at its position, because tool arguments are plain JSON in some APIs and
 * may have members of the same names:
 *
 * <pre>
 * usage.*                         OpenAI, Anthropic
 * usage.*_tokens_details.*        OpenAI's cached tokens
 * response.usage.*                OpenAI's Responses API, streamed
 * message.usage.*                 Anthropic, streamed
 * prompt_eval_count, eval_count   Ollama
 * tokens_{evaluated,predicted}    llama.cpp's own paths
 * </pre>
 *
 * <p>If a stream reports a count several times, the largest value is used. The reader keeps a few
 * dozen bytes, and accepts any input: it does not validate JSON. Jackson's non-blocking parser is
 * not used, because it takes about four times as long for an event. Not thread-safe.
 */
public final class TokenReader {
  /** Longer than any name that is looked for, so that a truncated name matches none. */
  private static final int MAX_NAME_LENGTH = 32;

  /** Larger counts are read as this. The sum of three fits an {@code int}. */
  private static final int MAX_COUNT = 500_000_000;

  private static final String EVENT_DATA = "data:";
  private static final byte[] EVENT_START = EVENT_DATA.getBytes(StandardCharsets.US_ASCII);

  /** Each name that is looked for contains one of these. */
  private static final WordSearch COUNT_NAMES =
      new WordSearch("tokens", "eval_count", "background");

  private enum State {
    /** Outside JSON, on a line at which an object may still begin. */
    LINE_START,
    /** On a line that holds no object, such as an event's name or a comment. */
    OTHER_LINE,
    /** In an object, outside strings and counts. */
    STRUCTURE,
    STRING,
    /** After a backslash in a string. */
    ESCAPE,
    /** In the digits of a count. */
    COUNT
  }

  /** The meaning of a JSON value, given by its position. */
  private enum Position {
    ROOT,
    /** The message or response that an event wraps. */
    WRAPPED,
    USAGE,
    /** The details of the input tokens. */
    DETAILS,
    INPUT,
    CACHED,
    CACHE_READ,
    CACHE_WRITTEN,
    OUTPUT,
    BACKGROUND,
    OTHER;

    boolean isObject() {
      return this == ROOT || this == WRAPPED || this == USAGE || this == DETAILS;
    }

    boolean isCount() {
      return !isObject() && this != BACKGROUND && this != OTHER;
    }

    /** Returns the position of a member of the object at this position. */
    Position member(String name) {
      return switch (name) {
        case "usage" -> this == ROOT || this == WRAPPED ? USAGE : OTHER;
        case "prompt_tokens_details", "input_tokens_details" -> this == USAGE ? DETAILS : OTHER;
        case "cached_tokens" -> this == DETAILS ? CACHED : OTHER;
        case "message", "response" -> this == ROOT ? WRAPPED : OTHER;
        case "prompt_eval_count", "tokens_evaluated" -> this == ROOT ? INPUT : OTHER;
        case "eval_count", "tokens_predicted" -> this == ROOT ? OUTPUT : OTHER;
        case "prompt_tokens", "input_tokens" -> this == USAGE ? INPUT : OTHER;
        case "completion_tokens", "output_tokens" -> this == USAGE ? OUTPUT : OTHER;
        case "background" -> this == USAGE ? OTHER : BACKGROUND;
        case "cache_read_input_tokens" -> this == USAGE ? CACHE_READ : OTHER;
        case "cache_creation_input_tokens" -> this == USAGE ? CACHE_WRITTEN : OTHER;
        default -> OTHER;
      };
    }
  }

  private State state = State.LINE_START;

  /** The open objects that can hold a count, innermost first. There are at most four. */
  private final Deque<Position> open = new ArrayDeque<>();

  /** The number of other open objects and arrays, inside the innermost of {@link #open}. */
  private long skippedDepth;

  /** The start of the latest string. A colon after it makes it a member's name. */
  private final byte[] name = new byte[MAX_NAME_LENGTH];

  private int nameLength;

  /** The position of the next value. */
  private Position next = Position.OTHER;

  /** The number of characters of {@link #EVENT_DATA} that the current line began with. */
  private int prefixLength;

  private long count;
  private int input = -1;
  private int output = -1;
  private int cached = -1;

  /** Anthropic's API leaves cached tokens out of the input; OpenAI's includes them. */
  private int cacheRead;

  private int cacheWritten;
  private boolean background;

  /** Reads the next bytes of the answer. */
  public void read(byte[] chunk) {
    // No byte of a UTF-8 sequence is an ASCII character, so the text needs no decoding.
    for (int at = skipTextEvent(chunk); at < chunk.length; at++) {
      if (state == State.STRING) {
        at = readText(chunk, at);
      } else if (state == State.STRUCTURE && skippedDepth > 0 && next == Position.OTHER) {
        at = skipNumbers(chunk, at);
      }
      if (at < chunk.length) {
        read((char) (chunk[at] & 0xff));
      }
    }
  }

  /**
   * Returns the length of the chunk's first line, with the empty lines after it, if that is a whole
   * event that cannot have a count, and else 0. Nearly all events of a stream are such, and
   * searching them is far cheaper.
   */
  private int skipTextEvent(byte[] chunk) {
    int prefix = EVENT_START.length;
    if (state != State.LINE_START
        || prefixLength > 0
        || !Arrays.equals(chunk, 0, Math.min(prefix, chunk.length), EVENT_START, 0, prefix)
        || COUNT_NAMES.isIn(chunk)) {
      return 0;
    }
    int end = prefix;
    while (end < chunk.length && chunk[end] != '\n') {
      end++;
    }
    if (end == chunk.length) {
      return 0;
    }
    while (end < chunk.length && chunk[end] == '\n') {
      end++;
    }
    return end;
  }

  /**
   * Reads a string up to its end or its next escape, and returns that index. Most bytes of an
   * answer are in strings, so they bypass the state machine.
   */
  private int readText(byte[] chunk, int from) {
    int to = from;
    while (to < chunk.length && chunk[to] != '"' && chunk[to] != '\\' && chunk[to] != '\n') {
      to++;
    }
    if (skippedDepth == 0) {
      int kept = Math.min(to - from, MAX_NAME_LENGTH - nameLength);
      System.arraycopy(chunk, from, name, nameLength, kept);
      nameLength += kept;
    }
    return to;
  }

  /** Returns the end of a run of digits, signs, points and commas, such as an embedding. */
  private static int skipNumbers(byte[] chunk, int from) {
    int to = from;
    while (to < chunk.length && chunk[to] >= ',' && chunk[to] <= '9') {
      to++;
    }
    return to;
  }

  private void read(char c) {
    // A line break ends a string or an event that was cut off, so the next line is read again.
    if (c == '\n' && (prefixLength > 0 || (state != State.STRUCTURE && state != State.COUNT))) {
      startLine();
      return;
    }
    switch (state) {
      case LINE_START -> readLineStart(c);
      case OTHER_LINE -> {}
      case STRUCTURE -> readStructure(c);
      case STRING -> readQuoteOrEscape(c);
      case ESCAPE -> state = State.STRING;
      case COUNT -> readCount(c);
    }
  }

  private void startLine() {
    state = State.LINE_START;
    prefixLength = 0;
    skippedDepth = 0;
    open.clear();
  }

  private void readLineStart(char c) {
    boolean inPrefix = prefixLength > 0 && prefixLength < EVENT_DATA.length();
    if (prefixLength < EVENT_DATA.length() && c == EVENT_DATA.charAt(prefixLength)) {
      prefixLength++;
    } else if (c == '{' && !inPrefix) {
      open.push(Position.ROOT);
      next = Position.OTHER;
      state = State.STRUCTURE;
    } else if (inPrefix || !isSpace(c)) {
      state = State.OTHER_LINE;
    }
  }

  private void readStructure(char c) {
    if (isSpace(c)) {
      return;
    }
    Position position = next;
    next = Position.OTHER;
    switch (c) {
      case '"' -> {
        nameLength = 0;
        state = State.STRING;
      }
      case ':' -> next = skippedDepth > 0 ? Position.OTHER : open.element().member(name());
      case '{', '[' -> {
        if (c == '{' && position.isObject()) {
          open.push(position);
        } else {
          skippedDepth++;
        }
      }
      case '}', ']' -> close();
      default -> {
        background |= position == Position.BACKGROUND && c == 't';
        if (position.isCount() && isDigit(c)) {
          next = position;
          count = Character.digit(c, 10);
          state = State.COUNT;
        }
      }
    }
  }

  private void close() {
    if (skippedDepth > 0) {
      skippedDepth--;
      return;
    }
    open.pop();
    if (open.isEmpty()) {
      state = State.LINE_START;
    }
  }

  private void readQuoteOrEscape(char c) {
    if (c == '"') {
      state = State.STRUCTURE;
    } else {
      state = State.ESCAPE;
      // No name that is looked for has an escape, so this one counts as truncated.
      nameLength = MAX_NAME_LENGTH;
    }
  }

  private String name() {
    return new String(name, 0, nameLength, StandardCharsets.ISO_8859_1);
  }

  private void readCount(char c) {
    if (isDigit(c)) {
      count = Math.min(MAX_COUNT, count * 10 + (c - '0'));
      return;
    }
    int tokens = (int) count;
    switch (next) {
      case INPUT -> input = Math.max(input, tokens);
      case CACHED -> cached = Math.max(cached, tokens);
      case CACHE_READ -> {
        cacheRead = Math.max(cacheRead, tokens);
        cached = Math.max(cached, tokens);
      }
      case CACHE_WRITTEN -> cacheWritten = Math.max(cacheWritten, tokens);
      default -> output = Math.max(output, tokens);
    }
    next = Position.OTHER;
    state = State.STRUCTURE;
    readStructure(c);
  }

  private static boolean isDigit(char c) {
    return c >= '0' && c <= '9';
  }

  private static boolean isSpace(char c) {
    return c == ' ' || c == '\n' || c == '\r' || c == '\t';
  }

  /** The input tokens, or -1 if the engine reported none. */
  public int input() {
    return input < 0 ? input : input + cacheRead + cacheWritten;
  }

  /** Returns whether the answer is a response that the engine computed in the background. */
  public boolean isBackground() {
    return background;
  }

  /** The input tokens that the engine took from its cache, or -1 if it reported none. */
  public int cached() {
    return cached;
  }

  /** The output tokens, or -1 if the engine reported none. */
  public int output() {
    return output;
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.http;

import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What the first bytes of a response with status 200 say. Engines send some events before they
 * compute anything, and may report an error in the body. In both cases another engine can still
 * take the request.
 */
enum StreamStart {
  /** Only events that open a stream have come, or too few bytes to tell. */
  UNDECIDED,
  /** The engine reports an error before any output. */
  ERROR,
  /** The answer has begun. */
  ANSWER;

  /** An empty line, a comment, or an opening event of OpenAI's Responses API or Anthropic's API. */
  private static final Pattern OPENING =
      Pattern.compile(
          "\r?\n|:[^\n]*+\n|event: ?(response\\.(created|queued|in_progress)|message_start|ping)"
              + "\r?\ndata:[^\n]*+\n");

  private static final Pattern FAILURE =
      Pattern.compile(
          "event: ?(error|response\\.failed)\r?\n"
              + "|(data: ?)?\\{\\s{0,16}\"error\": ?(\\{|\"[^\"])");

  /** Classifies the bytes that have come so far. */
  @SuppressWarnings("JdkObsolete") // This is a scanner: more bytes may complete a match.
  static StreamStart of(byte[] start) {
    String text = new String(start, StandardCharsets.ISO_8859_1);
    Matcher opening = OPENING.matcher(text);
    int end = skip(opening, text);
    Matcher failure = FAILURE.matcher(text).region(end, text.length());
    if (failure.lookingAt()) {
      return ERROR;
    }
    return opening.hitEnd() || failure.hitEnd() ? UNDECIDED : ANSWER;
  }

  /** Returns a body from its first event that is not an opening. */
  static String withoutOpenings(String body) {
    return body.substring(skip(OPENING.matcher(body), body));
  }

  private static int skip(Matcher opening, String text) {
    int end = 0;
    while (opening.region(end, text.length()).lookingAt()) {
      end = opening.end();
    }
    return end;
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.api.openai;

import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads the token counts in an engine's response, for all supported APIs. Matches JSON members by
 * name; generated text cannot match, because its quotes are escaped.
 *
 * <p>If a stream reports a count several times, the largest value is used.
 */
final class TokenReader {
  private static final Pattern NUMBER =
      Pattern.compile(
          "\"(?:(prompt_tokens|input_tokens|prompt_eval_count)|(cache_read_input_tokens)"
              + "|completion_tokens|output_tokens|eval_count)\"\\s{0,4}:\\s{0,4}(\\d{1,9})");

  /** The longest match. */
  private static final int MAX_CARRIED = 43;

  private String carried = "";
  private int input = -1;
  private int output = -1;

  /** Anthropic's API leaves cached tokens out of the input; OpenAI's includes them. */
  private int cachedInput;

  /** Reads the next bytes of the answer. */
  void read(byte[] chunk) {
    // ISO 8859-1 makes each byte one character, so characters that are cut in two do no harm.
    String text = carried + new String(chunk, StandardCharsets.ISO_8859_1);
    Matcher number = NUMBER.matcher(text);
    while (number.find()) {
      int tokens = Integer.parseInt(number.group(3));
      if (number.group(2) != null) {
        cachedInput = Math.max(cachedInput, tokens);
      } else if (number.group(1) == null) {
        output = Math.max(output, tokens);
      } else {
        input = Math.max(input, tokens);
      }
    }
    carried = text.substring(Math.max(0, text.length() - MAX_CARRIED));
  }

  /** The input tokens, or -1 if the engine reported none. */
  int input() {
    return input < 0 ? input : input + cachedInput;
  }

  /** The output tokens, or -1 if the engine reported none. */
  int output() {
    return output;
  }
}

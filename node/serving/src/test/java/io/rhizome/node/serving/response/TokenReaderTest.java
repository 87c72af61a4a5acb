// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.response;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class TokenReaderTest {
  private static final List<String> NAMES =
      List.of(
          "usage",
          "message",
          "response",
          "prompt_tokens",
          "completion_tokens",
          "input_tokens",
          "output_tokens",
          "cache_read_input_tokens",
          "cache_creation_input_tokens",
          "prompt_eval_count",
          "eval_count",
          "}]\\\"{é\\\\",
          "\\ndata: {\\\"eval_count\\\":77}");

  /** Answers of 34 input and 3 output tokens. ANY stands for JSON that a client or model chose. */
  static List<String> answers() {
    return List.of(
        """
        {"choices":[{"message":{"tool_calls":[{"function":{"arguments":ANY}}]}}],
         "usage":{"completion_tokens":3,"prompt_tokens":34,"prompt_tokens_details":ANY}}\
        """,
        """
        : keep-alive {"eval_count":99

        data: {"choices":[{"delta":ANY}],"usage":null}

        data:{"choices":[],"usage":{"prompt_tokens":34,"completion_tokens":3}}\r
        \r
        data: [DONE]

        """,
        """
        {
          "metadata" : ANY,
          "usage" : {
            "input_tokens" :\t      34,
            "output_tokens" : 3
          }
        }\
        """,
        """
        event: response.completed
        data: {"response":{"metadata":ANY,"usage":{"input_tokens":34,"output_tokens":3}}}

        """,
        """
        {"content":[{"type":"tool_use","input":ANY}],
         "usage":{"cache_read_input_tokens":30,"cache_creation_input_tokens":3,
                  "input_tokens":1,"output_tokens":3}}\
        """,
        """
        event: message_start
        data: {"message":{"content":[],"usage":{"input_tokens":34,"output_tokens":1}}}

        event: content_block_start
        data: {"content_block":{"type":"tool_use","input":ANY}}

        event: message_delta
        data: {"delta":{"stop_reason":"tool_use"},"usage":{"output_tokens":3}}

        """,
        """
        {"message":{"tool_calls":[{"function":{"arguments":ANY}}]},"done":false}
        {"response":"","done":true,"prompt_eval_count":34,"eval_count":3}
        """);
  }

  @ParameterizedTest
  @MethodSource("answers")
  void readsCountsOnlyAtTheirPositionHoweverTheAnswerIsSplit(String template) {
    for (int seed = 0; seed < 500; seed++) {
      Random random = new Random(seed);
      String answer = template.replace("ANY", json(random, 4));

      TokenReader reader = read(answer.getBytes(StandardCharsets.UTF_8), random);

      assertThat(List.of(reader.input(), reader.output()))
          .as("seed %d: %s", seed, answer)
          .containsExactly(34, 3);
    }
  }

  @ParameterizedTest
  @MethodSource("answers")
  void acceptsDamagedAnswers(String template) {
    byte[] damage = "{}[]\":,\\\n9d".getBytes(StandardCharsets.UTF_8);
    for (int seed = 0; seed < 500; seed++) {
      Random random = new Random(seed);
      byte[] answer = template.replace("ANY", json(random, 3)).getBytes(StandardCharsets.UTF_8);
      for (int i = random.nextInt(20); i >= 0; i--) {
        answer[random.nextInt(answer.length)] = damage[random.nextInt(damage.length)];
      }
      TokenReader whole = new TokenReader();
      whole.read(answer);

      TokenReader split = read(answer, random);

      assertThat(split.input()).as("seed %d", seed).isEqualTo(whole.input()).isGreaterThan(-2);
      assertThat(split.output()).as("seed %d", seed).isEqualTo(whole.output()).isGreaterThan(-2);
    }
  }

  @Test
  void readsTheInputOfEmbeddings() {
    TokenReader reader = read("{\"data\":[{\"embedding\":[0.5]}],\"usage\":{\"prompt_tokens\":8}}");

    assertThat(reader.input()).isEqualTo(8);
    assertThat(reader.output()).isEqualTo(-1);
  }

  @Test
  void readsTheEventAfterOneThatWasCutOff() {
    assertThat(read("data: {\"a\":[{\"b\n\ndata: {\"usage\":{\"output_tokens\":3}}\n\n").output())
        .isEqualTo(3);
  }

  @Test
  void ignoresValuesThatAreNoCounts() {
    TokenReader reader =
        read("{\"usage\":{\"input_tokens\":-4,\"output_tokens\":\"5\"},\"eval_count\":[6]}");

    assertThat(List.of(reader.input(), reader.output())).containsExactly(-1, -1);
  }

  @Test
  void capsHugeCountsAndSkipsAnyDepth() {
    String deep = "[".repeat(1_000_000) + "]".repeat(1_000_000);

    assertThat(read("{\"a\":" + deep + ",\"eval_count\":" + "9".repeat(40) + "}").output())
        .isEqualTo(500_000_000);
  }

  private static TokenReader read(String answer) {
    return read(answer.getBytes(StandardCharsets.UTF_8), new Random(0));
  }

  private static TokenReader read(byte[] answer, Random random) {
    TokenReader reader = new TokenReader();
    int longest = 1 << random.nextInt(8);
    for (int from = 0; from < answer.length; ) {
      int to = Math.min(answer.length, from + 1 + random.nextInt(longest));
      reader.read(Arrays.copyOfRange(answer, from, to));
      from = to;
    }
    return reader;
  }

  /** Returns a JSON value that is full of the names of counts. */
  private static String json(Random random, int depth) {
    return switch (random.nextInt(depth == 0 ? 2 : 6)) {
      case 0 -> "5000000";
      case 1 -> name(random);
      case 2 -> "[" + json(random, depth - 1) + "," + json(random, depth - 1) + "]";
      default ->
          IntStream.range(0, random.nextInt(5))
              .mapToObj(i -> name(random) + ":" + json(random, depth - 1))
              .collect(Collectors.joining(",", "{", "}"));
    };
  }

  private static String name(Random random) {
    return '"' + NAMES.get(random.nextInt(NAMES.size())) + '"';
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.openai;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.fuzz.ParserContract;
import io.rhizome.node.serving.response.EventSplitter;
import io.rhizome.node.serving.response.TokenReader;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Test;

class EventSplitterTest {
  private static final String TEXT =
      "data: {\"choices\":[{\"delta\":{\"content\":\"\\\"usage\\\" é\"}}],\"usage\":null}\n\n";
  private static final String USAGE =
      "data: {\"choices\":[],\"usage\":{\"prompt_tokens\":12,\"completion_tokens\":3456}}\n\n";
  private static final String DONE = ": note\r\n\r\ndata: [DONE]\n\n";

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  private static String text(byte[] bytes) {
    return new String(bytes, StandardCharsets.UTF_8);
  }

  @Test
  void stripsOnlyTheUsageEventForAnyChunking() {
    byte[] stream = bytes(TEXT + TEXT + USAGE + DONE);
    for (int seed = 0; seed < 500; seed++) {
      Random random = new Random(seed);
      EventSplitter all = new EventSplitter(false);

      TokenReader tokens = new TokenReader();
      ByteArrayOutputStream whole = new ByteArrayOutputStream();
      ByteArrayOutputStream withoutUsage = new ByteArrayOutputStream();
      for (int from = 0; from < stream.length; ) {
        int to = Math.min(stream.length, from + 1 + random.nextInt(1 + seed));
        byte[] chunk = Arrays.copyOfRange(stream, from, to);
        byte[] events = all.split(chunk);
        whole.writeBytes(events);
        withoutUsage.writeBytes(AddedUsage.remove(events));
        tokens.read(chunk);
        assertThat(text(whole.toByteArray())).as("seed %d", seed).matches("(?s)|.*\n\r?\n");
        from = to;
      }
      assertThat(whole.toByteArray()).as("seed %d", seed).isEqualTo(stream);
      assertThat(text(withoutUsage.toByteArray()))
          .as("seed %d", seed)
          .isEqualTo(TEXT + TEXT + DONE);
      assertThat(tokens.input()).as("seed %d", seed).isEqualTo(12);
      assertThat(tokens.output()).as("seed %d", seed).isEqualTo(3456);
    }
  }

  @Test
  void splitsNewlineDelimitedEvents() {
    EventSplitter lines = new EventSplitter(true);
    assertThat(text(lines.split(bytes("{\"a\":1}\n{\"b")))).isEqualTo("{\"a\":1}\n");
    assertThat(text(lines.split(bytes("\":2}\n")))).isEqualTo("{\"b\":2}\n");
    assertThat(lines.rest()).isEmpty();
  }

  @Test
  void passesOnAnEventThatExceedsTheBufferLimit() {
    EventSplitter splitter = new EventSplitter(false);
    String start = "data: " + "x".repeat(EventSplitter.MAX_HELD_BYTES);
    String passed = text(splitter.split(bytes(start)));
    assertThat(passed).hasSizeGreaterThan(EventSplitter.MAX_HELD_BYTES);
    assertThat(splitter.inEvent()).isTrue();
    passed += text(splitter.split(bytes("yz\n\n")));
    assertThat(splitter.inEvent()).isFalse();
    assertThat(passed).isEqualTo(start + "yz\n\n");
  }

  @Test
  void readsTheTokenCountsOfEachApi() {
    for (String answer :
        new String[] {
          "{\"usage\":{\"prompt_tokens\": 5,\"total_tokens\":12,\n\"completion_tokens\" : 7}}",
          "{\"usage\":{\"input_tokens\":5,\"output_tokens\":1}}{\"usage\":{\"output_tokens\":7}}",
          "{\"done\":true,\"prompt_eval_count\":5,\"eval_count\":7,\"eval_duration\":9}",
        }) {
      TokenReader tokens = new TokenReader();
      tokens.read(bytes(answer));
      assertThat(tokens.input()).isEqualTo(5);
      assertThat(tokens.output()).isEqualTo(7);
    }
    TokenReader text = new TokenReader();
    text.read(bytes("{\"content\":\"{\\\"prompt_tokens\\\":5}\"}"));
    assertThat(text.input()).isEqualTo(-1);
  }

  @Test
  void doesLinearWorkForALongEventThatArrivesByteByByte() {
    byte[] event = bytes("data: " + "x".repeat(EventSplitter.MAX_HELD_BYTES - 8) + "\n\n");
    Callable<byte[]> split =
        () -> {
          EventSplitter splitter = new EventSplitter(false);
          byte[] passed = {};
          for (byte next : event) {
            passed = splitter.split(new byte[] {next});
          }
          return passed;
        };
    assertThat(new ParserContract(0, 200, Set.of()).parse(event, split)).contains(event);
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.openai;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.fuzz.Fuzzer;
import io.rhizome.node.fuzz.ParserContract;
import io.rhizome.node.serving.response.EventSplitter;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Covers {@link EventSplitter} and {@link CompletionReader}. */
@Tag("slow")
class EventStreamFuzzTest {
  /** A chunk may be a single byte, and an event a few, so their fixed costs count for each byte. */
  private static final ParserContract CONTRACT =
      new ParserContract(512 << 10, 1_000, Set.of(IOException.class));

  @Test
  void splitsAndReadsOrRefusesAnyStream() throws Exception {
    List<byte[]> valid =
        Fuzzer.utf8(
            """
            data: {"choices":[{"text":"é"}],"usage":null,"error":null}

            : note\r
            \r
            data: {"choices":[],"usage":{"prompt_tokens":12,"completion_tokens":3}}

            data: [DONE]

            """);
    Fuzzer.run(getClass(), EventStreamFuzzTest::fuzzerTestOneInput, 2_000, valid);
  }

  public static boolean fuzzerTestOneInput(byte[] input) {
    List<byte[]> chunks = Fuzzer.chunks(input);
    for (boolean eventPerLine : List.of(false, true)) {
      assertThat(CONTRACT.parse(input, () -> split(new EventSplitter(eventPerLine), chunks)))
          .contains(input);
    }
    CONTRACT.parse(input, () -> AddedUsage.remove(input));
    return CONTRACT.parse(input, () -> isComplete(chunks)).orElse(false);
  }

  private static byte[] split(EventSplitter splitter, List<byte[]> chunks) {
    ByteArrayOutputStream passed = new ByteArrayOutputStream();
    chunks.forEach(chunk -> passed.writeBytes(splitter.split(chunk)));
    passed.writeBytes(splitter.rest());
    return passed.toByteArray();
  }

  private static boolean isComplete(List<byte[]> chunks) throws IOException {
    CompletionReader reader = new CompletionReader();
    for (byte[] chunk : chunks) {
      reader.read(chunk);
    }
    return reader.isComplete();
  }
}

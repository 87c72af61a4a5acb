// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.response;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.fuzz.Fuzzer;
import io.rhizome.node.fuzz.ParserContract;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class TokenReaderFuzzTest {
  /** Jazzer allocates at each comparison of names, far more than the reader does. */
  private static final ParserContract CONTRACT = new ParserContract(4 << 20, 100, Set.of());

  @Test
  void readsTheSameCountsOfAnyAnswerHoweverItIsSplit() throws Exception {
    String[] answers =
        TokenReaderTest.answers().stream()
            .map(template -> template.replace("ANY", "[{\"usage\":\"\\\"\"}]"))
            .toArray(String[]::new);
    Fuzzer.run(getClass(), TokenReaderFuzzTest::fuzzerTestOneInput, 5_000, Fuzzer.utf8(answers));
  }

  public static boolean fuzzerTestOneInput(byte[] input) {
    List<Integer> counts = CONTRACT.parse(input, () -> read(List.of(input))).orElseThrow();
    assertThat(counts).allMatch(count -> count >= -1).isEqualTo(read(Fuzzer.chunks(input)));
    return !counts.contains(-1);
  }

  private static List<Integer> read(List<byte[]> chunks) {
    TokenReader reader = new TokenReader();
    chunks.forEach(reader::read);
    return List.of(reader.input(), reader.output());
  }
}

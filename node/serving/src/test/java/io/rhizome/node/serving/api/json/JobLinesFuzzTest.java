// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.json;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.rhizome.node.base.error.RefusedException;
import io.rhizome.node.fuzz.Fuzzer;
import io.rhizome.node.fuzz.ParserContract;
import io.rhizome.node.protocol.MalformedException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Covers {@link JsonLines} and {@link BatchLine}. */
@Tag("slow")
class JobLinesFuzzTest {
  private static final SizeLimit LIMIT = new SizeLimit(256 << 10, "the test's limit");
  private static final ParserContract CONTRACT =
      new ParserContract(512 << 10, 100, Set.of(MalformedException.class, RefusedException.class));

  @Test
  void readsOrRefusesAnyFile() throws Exception {
    String file =
        """
        {"custom_id":"a","method":"POST","url":"/v1/embeddings","body":{"model":"m","input":"é"}}\r

        {"body":{"model":"m","stream":false},"x":[1],"url":"/v1/completions","custom_id":"b"}
        """;
    List<byte[]> valid =
        List.of(
            file.getBytes(UTF_8),
            ("\ufeff" + file).getBytes(UTF_8),
            file.getBytes(UTF_16),
            ("\ufeff" + file).getBytes(UTF_16LE));
    Fuzzer.run(getClass(), JobLinesFuzzTest::fuzzerTestOneInput, 5_000, valid);
  }

  public static boolean fuzzerTestOneInput(byte[] input) {
    List<byte[]> chunks = Fuzzer.chunks(input);
    return CONTRACT.parse(input, () -> read(chunks)).isPresent();
  }

  private static List<BatchLine> read(List<byte[]> chunks)
      throws MalformedException, RefusedException {
    List<BatchLine> items = new ArrayList<>();
    JsonLines.LineConsumer<RuntimeException> consumer =
        (number, line) -> {
          if (!BatchLine.is(line)) {
            throw new MalformedException("another format");
          }
          items.add(BatchLine.of(BatchLine.read(line).request()));
        };
    try (JsonLines<RuntimeException> lines = new JsonLines<>(consumer, LIMIT)) {
      for (byte[] chunk : chunks) {
        lines.feed(chunk);
      }
      lines.end();
    }
    return items;
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.json;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Requests and lines of them, as editors and shells save them. */
class SavedTextTest {
  private static final String REQUEST =
      "{\"inputs\":[{\"data\":[\"Größe 😀 Ċ\"],\"name\":\"é\",\"shape\":[1],\"datatype\":\"BYTES\"}]}";
  private static final List<Charset> CHARSETS =
      List.of(StandardCharsets.UTF_8, StandardCharsets.UTF_16LE, StandardCharsets.UTF_16BE);
  private static final int MAX_BYTES = 1 << 20;

  private final InFlightBytes memory = new InFlightBytes(MAX_BYTES, System::nanoTime);

  @Test
  void readsUtf8AndUtf16WithAByteOrderMark() throws Exception {
    ModelInferRequest expected = read(REQUEST.getBytes(StandardCharsets.UTF_8));
    assertThat(expected.getRawInputContents(0).toStringUtf8()).endsWith("Größe 😀 Ċ");
    for (Charset charset : CHARSETS) {
      for (String mark : marks(charset)) {
        assertThat(read((mark + REQUEST + "\r\n").getBytes(charset)))
            .as("%s%s", mark, charset)
            .isEqualTo(expected);
      }
    }
  }

  private static List<String> marks(Charset charset) {
    return charset.equals(StandardCharsets.UTF_8) ? List.of("", "\ufeff") : List.of("\ufeff");
  }

  @Test
  void refusesLinesThatAreNotTextAndNamesTheLine() {
    assertThatThrownBy(() -> lines("{}\n\n\"é\"".getBytes(StandardCharsets.ISO_8859_1), 2))
        .hasMessageStartingWith("line 3 is not text in UTF-8");
    for (String charset : List.of("UTF-16LE", "UTF-16BE", "UTF-32LE", "X-UTF-32LE-BOM")) {
      byte[] wide = "{}\n".getBytes(Charset.forName(charset));
      assertThatThrownBy(() -> lines(wide, 2)).hasMessageContaining("save it as UTF-8");
      assertThatThrownBy(() -> read(wide)).hasMessageContaining("save it as UTF-8");
    }
  }

  @Test
  void passesOnEachLineOfALargePartBeforeTheNextPart() throws Exception {
    String line = "[\"Größe 😀\"]";
    for (Charset charset : CHARSETS) {
      List<String> found = new ArrayList<>();
      try (JsonLines<RuntimeException> lines = splitter(found)) {
        lines.feed(("\ufeff" + (line + "\n").repeat(5_000)).getBytes(charset));
      }
      assertThat(found).hasSize(5_000).allMatch(text -> text.endsWith(" " + line));
    }
  }

  @Test
  void refusesTextInACodePageAndSaysWhatToSaveItAs() {
    assertThatThrownBy(
            () -> read(REQUEST.replace("😀 Ċ", "").getBytes(StandardCharsets.ISO_8859_1)))
        .isInstanceOf(MalformedException.class)
        .hasMessageContaining("not text in UTF-8");
    byte[] cut = Arrays.copyOf(REQUEST.getBytes(StandardCharsets.UTF_16LE), 31);
    assertThatThrownBy(() -> read(cut)).hasMessageContaining("UTF-16");
  }

  @Test
  void splitsLinesInEveryEncodingAcrossChunkBoundaries() throws Exception {
    String text = "{\"a\":\"Ċ\"}\r\n\r\n \t\n[ਊ😀]\r\r{}";
    for (Charset charset : CHARSETS) {
      for (String mark : marks(charset)) {
        for (int partBytes = 1; partBytes <= 9; partBytes++) {
          assertThat(lines((mark + text).getBytes(charset), partBytes))
              .as("%s%s in parts of %d", mark, charset, partBytes)
              .containsExactly("1 {\"a\":\"Ċ\"}", "4 [ਊ😀]", "6 {}");
        }
      }
    }
    assertThat(lines(new byte[0], 1)).isEmpty();
    assertThat(lines(new byte[] {'7'}, 1)).containsExactly("1 7");
    assertThat(memory.held()).isZero();
  }

  private JsonLines<RuntimeException> splitter(List<String> found) {
    return new JsonLines<>(
        (number, line) -> found.add(number + " " + new String(line, StandardCharsets.UTF_8)),
        new SizeLimit(MAX_BYTES, "a test"),
        memory.hold());
  }

  private List<String> lines(byte[] text, int partBytes) throws Exception {
    List<String> found = new ArrayList<>();
    try (JsonLines<RuntimeException> lines = splitter(found)) {
      for (int from = 0; from < text.length; from += partBytes) {
        lines.feed(Arrays.copyOfRange(text, from, Math.min(text.length, from + partBytes)));
      }
      lines.end();
    }
    return found;
  }

  @Test
  void jsonErrorsDoNotExposeParserInternals() {
    String key = "k".repeat(60_000);
    for (String json :
        List.of(
            "{// a\n}",
            "{'a':1}",
            "{a:1}",
            "{\"a\":+1}",
            "{\"a\":.5}",
            "{\"a\":None}",
            "{\"a\":nan}",
            "{\"a\":[1}",
            "{\"a\":[1,",
            "{\"a\"",
            "{\"a\":\"\n\"}",
            "{\"" + key + "\":1}",
            "{\"a\":" + "1".repeat(1_001) + "}",
            "{\"a\":" + "[".repeat(1_001),
            "{\"a\":1}x",
            "{\"a\":1]")) {
      assertThatThrownBy(() -> read(json.getBytes(StandardCharsets.UTF_8)))
          .as(json.substring(0, Math.min(json.length(), 20)))
          .isInstanceOf(MalformedException.class)
          .hasMessageStartingWith("the request's JSON")
          .hasMessageNotContainingAny("`", "Feature", "Source", "Constraints", "REDACTED", "Array");
    }
  }

  private ModelInferRequest read(byte[] text) throws Exception {
    InFlightBytes.Hold hold = memory.hold();
    try {
      return InferRequestReader.read(text, text.length, MAX_BYTES, hold).request().build();
    } finally {
      hold.close();
    }
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.engine;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.fuzz.Fuzzer;
import io.rhizome.node.fuzz.ParserContract;
import io.rhizome.node.protocol.MalformedException;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class FormRequestBodyFuzzTest {
  private static final ParserContract CONTRACT =
      new ParserContract(256 << 10, 200, Set.of(MalformedException.class));

  /** The first line of an input is its content type, and the rest is its body. */
  @Test
  void readsOrRefusesAnyForm() throws Exception {
    List<byte[]> valid =
        Fuzzer.utf8(
            """
            multipart/form-data; boundary=ab
            --ab\r
            Content-Disposition: form-data; name="file"; filename="a.wav"\r
            Content-Type: audio/wav\r
            \r
            RIFF--a\r
            --ab\r
            Content-Disposition: form-data; name="model"\r
            \r
            whisper\r
            --ab--\r
            """,
            """
            multipart/form-data; charset=utf-8; boundary="a b"
            --a b\r
            content-disposition: form-data; name=stream\r
            \r
            true\r
            --a b--\
            """);
    Fuzzer.run(getClass(), FormRequestBodyFuzzTest::fuzzerTestOneInput, 5_000, valid);
  }

  /** An edited form must still be valid, and differ only in its model. */
  public static boolean fuzzerTestOneInput(byte[] input) throws MalformedException {
    int lineEnd = new String(input, ISO_8859_1).indexOf('\n');
    String type = new String(input, 0, Math.max(0, lineEnd), ISO_8859_1);
    byte[] body = Arrays.copyOfRange(input, lineEnd + 1, input.length);
    FormRequestBody form =
        CONTRACT.parse(input, () -> FormRequestBody.read(type, body)).orElse(null);
    if (form != null && form.model().isPresent()) {
      FormRequestBody renamed = FormRequestBody.read(type, form.withModel("é"));
      assertThat(renamed.model()).contains("é");
      assertThat(renamed.isStreamed(false)).isEqualTo(form.isStreamed(false));
    }
    return form != null;
  }
}

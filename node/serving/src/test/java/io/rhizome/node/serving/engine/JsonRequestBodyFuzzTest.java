// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.fuzz.Fuzzer;
import io.rhizome.node.fuzz.ParserContract;
import io.rhizome.node.protocol.MalformedException;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class JsonRequestBodyFuzzTest {
  private static final ParserContract CONTRACT =
      new ParserContract(512 << 10, 50, Set.of(MalformedException.class));

  @Test
  void readsOrRefusesAnyBody() throws Exception {
    List<byte[]> valid =
        Fuzzer.utf8(
            """
            {"model":"m","stream":true,"messages":[{"role":"user","content":"é \\"}"}],"n":1.0}\
            """,
            """
            {"stream_options":{"include_usage":false,"x":[]},"model":"a\\u0062","stream":null}\
            """,
            """
            { "stream_options" : null , "model" : "m" }\
            """,
            "{}");
    Fuzzer.run(getClass(), JsonRequestBodyFuzzTest::fuzzerTestOneInput, 5_000, valid);
  }

  /** An edited body must still be valid, and differ only in the edited field. */
  public static boolean fuzzerTestOneInput(byte[] input) throws MalformedException {
    JsonRequestBody body = CONTRACT.parse(input, () -> JsonRequestBody.read(input)).orElse(null);
    if (body == null) {
      return false;
    }
    assertThat(JsonRequestBody.read(body.withUsage()).model()).isEqualTo(body.model());
    if (body.model().isPresent()) {
      JsonRequestBody renamed = JsonRequestBody.read(body.withModel("other"));
      assertThat(renamed.model()).contains("other");
      assertThat(renamed.isStreamed(false)).isEqualTo(body.isStreamed(false));
    }
    return true;
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.fuzz.Fuzzer;
import io.rhizome.node.fuzz.ParserContract;
import io.rhizome.node.protocol.MalformedException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class CameraFormFuzzTest {
  private static final String TYPE = "multipart/form-data; boundary=b";
  private static final ParserContract CONTRACT =
      new ParserContract(256 << 10, 200, Set.of(MalformedException.class));

  @Test
  void readsOrRefusesAnyForm() throws Exception {
    String form =
        """
        --b
        Content-Disposition: form-data; name="api_key"

        secret
        --b
        Content-Disposition: form-data; name=min_confidence

        0.5
        --b
        Content-Disposition: form-data; filename="a.jpg"; name="image"

        pixels
        --b--
        """;
    List<byte[]> valid = Fuzzer.utf8(form.replace("\n", "\r\n"));
    Fuzzer.run(getClass(), CameraFormFuzzTest::fuzzerTestOneInput, 5_000, valid);
  }

  /** The key that is found while a form arrives must be the key of the whole form. */
  public static boolean fuzzerTestOneInput(byte[] input) {
    String early =
        CONTRACT
            .parse(input, () -> CameraForm.keyAtStart(TYPE, input, input.length / 2))
            .orElseThrow();
    Optional<CameraForm> form = CONTRACT.parse(input, () -> CameraForm.read(TYPE, input));
    form.ifPresent(whole -> assertThat(early).isIn("", whole.key()));
    return form.isPresent();
  }
}

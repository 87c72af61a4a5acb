// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.text;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.protocol.MalformedException;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class FormScannerTest {
  @Test
  void findsTheBoundaryAtAnyDistanceFromTextThatBeginsLikeIt() throws MalformedException {
    for (int dashes = 0; dashes < 20; dashes++) {
      for (int distance = 0; distance < 20; distance++) {
        String value = "-".repeat(dashes) + "en" + "x".repeat(distance);
        byte[] body =
            ("--end\r\nname: a\r\n\r\n" + value + "\r\n--end--").getBytes(StandardCharsets.UTF_8);
        FormScanner form =
            new FormScanner("multipart/form-data; boundary=end", body, body.length, 1);

        assertThat(form.text("a", Objects.requireNonNull(form.next()), body.length))
            .isEqualTo(value);
        assertThat(form.next()).isNull();
      }
    }
  }
}

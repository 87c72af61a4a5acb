// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.engine;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.protocol.MalformedException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class FormRequestBodyTest {
  private static final String FILE =
      part("\"file\"; filename=\"a; name=model.wav\"", "RIFF\0\u00ff\r\n\r\n--");
  private static final String MODEL = part("\"model\"", "whisper");
  private static final String END = "--xyz--\r\n";

  private static String part(String name, String value) {
    return "--xyz\r\nContent-Disposition: form-data; name=" + name + "\r\n\r\n" + value + "\r\n";
  }

  private static RequestBody read(String form) throws MalformedException {
    return RequestBody.read(
        Map.of("content-type", "multipart/form-data; boundary=\"xyz\""), form.getBytes(ISO_8859_1));
  }

  @Test
  void replacesTheModelAndNothingElse() throws MalformedException {
    RequestBody body = read(FILE + MODEL + part("prompt", "") + END);
    assertThat(body.model()).contains("whisper");
    assertThat(body.isStreamed(false)).isFalse();
    assertThat(new String(body.withModel("openai/tiny"), ISO_8859_1))
        .isEqualTo(FILE + part("\"model\"", "openai/tiny") + part("prompt", "") + END);
  }

  @Test
  void readsUnquotedNames() throws MalformedException {
    assertThat(read(MODEL + part("stream", "true") + END).isStreamed(false)).isTrue();
  }

  @Test
  void refusesFormsInWhichAnEngineCouldReadAnotherModel() {
    for (String form :
        List.of(
            MODEL + MODEL + END,
            MODEL + END + MODEL + END,
            "{\"model\":\"other\"}\r\n" + MODEL + END,
            MODEL + part("x; name=model", "other") + END,
            MODEL + part("\"mod\\el\"", "other") + END,
            MODEL + MODEL.replace("\r", "") + END)) {
      assertThatThrownBy(() -> read(form), "%s", form).isInstanceOf(MalformedException.class);
    }
  }

  @Test
  void refusesTooManyParts() {
    assertThatThrownBy(() -> read(FILE.repeat(1_000) + MODEL + END))
        .hasMessageContaining("more than 1000 parts");
  }

  @Test
  void refusesEveryTruncatedForm() {
    String form = (FILE + MODEL + END).strip();
    for (int length = 0; length < form.length(); length++) {
      String truncated = form.substring(0, length);
      assertThatThrownBy(() -> read(truncated)).isInstanceOf(MalformedException.class);
    }
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.serve;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import org.junit.jupiter.api.Test;

final class RaceTest {
  @Test
  void readsChunkedAndPlainAnswersFromOneConnection() throws IOException {
    InputStream in =
        stream(
            "HTTP/1.1 200 OK|transfer-encoding: chunked||2|ab|1|c|0||"
                + "HTTP/1.1 200 OK|Content-Length: 2||de");

    assertThat(RaceRequest.readAnswer(in)).asString(UTF_8).isEqualTo("abc");
    assertThat(RaceRequest.readAnswer(in)).asString(UTF_8).isEqualTo("de");
  }

  @Test
  void aRejectedOrCutAnswerFailsTheTurn() {
    assertTurnFails("HTTP/1.1 503 No|content-length: 4||full", "503 No: full");
    assertTurnFails("HTTP/1.1 200 OK|content-length: 4||a", "1 of 4 bytes");
  }

  @Test
  void anImageNeedsTheSameClassAndWith32BitsTheSameScore() throws IOException {
    assertThat(classAgrees(RaceModel.RESNET, "0.505:7:hen")).isTrue();
    assertThat(classAgrees(RaceModel.RESNET, "0.52:7")).isFalse();
    assertThat(classAgrees(RaceModel.RESNET_INT8, "0.52:7")).isTrue();
    assertThat(classAgrees(RaceModel.RESNET_INT8, "0.5:8")).isFalse();
  }

  @Test
  void aTextNeedsTheSameVector() throws IOException {
    assertThat(vectorAgrees("[0.6, 0.8001]")).isTrue();
    assertThat(vectorAgrees("[0.6, 0.7]")).isFalse();
    assertThat(vectorAgrees("[]")).isFalse();
  }

  private static void assertTurnFails(String answer, String message) {
    try (RaceClients clients =
        new RaceClients(1, done -> RaceRequest.readAnswer(stream(answer)).length)) {
      assertThatThrownBy(clients::finish).hasMessageContaining(message);
    }
  }

  private static boolean classAgrees(RaceModel model, String answer) throws IOException {
    return RaceInput.PHOTO.agrees(
        model,
        json("{'outputs': [{'data': ['" + answer + "']}]}"),
        json("{'data': [{'class': 7, 'score': 0.5}]}"));
  }

  private static boolean vectorAgrees(String vector) throws IOException {
    return RaceInput.QUERY.agrees(
        RaceModel.MINILM,
        json("{'data': [{'embedding': " + vector + "}]}"),
        json("{'data': [{'embedding': [0.6, 0.8]}]}"));
  }

  private static JsonNode json(String text) throws IOException {
    return new ObjectMapper().readTree(text.replace('\'', '"'));
  }

  private static InputStream stream(String lines) {
    return new ByteArrayInputStream(lines.replace("|", "\r\n").getBytes(UTF_8));
  }
}

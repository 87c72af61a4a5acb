// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.json;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.protocol.AnsweringModel;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.v1.JobResult;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;

class BatchLineTest {
  private static final AnsweringModel NAMED =
      new AnsweringModel("m", "", "ollama:a80c4f17acd55265");

  private static final String BODY = "{ \"model\":\"m\", \"n\":1.0, \"messages\":[{\"é\":\"}\"}]}";
  private static final String LINE =
      "{\"custom_id\":\"a-1\",\"method\":\"POST\",\"url\":\"/v1/chat/completions\",\"body\":"
          + BODY
          + "}";

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  @Test
  void keepsTheBodyAsItIs() throws Exception {
    assertThat(BatchLine.is(bytes(LINE))).isTrue();
    ModelInferRequest item = BatchLine.read(bytes(LINE)).request();

    assertThat(BatchLine.is(item)).isTrue();
    assertThat(BatchLine.isStartOf(item.toByteArray())).isTrue();
    BatchLine line = BatchLine.of(item);
    assertThat(line.customId()).isEqualTo("a-1");
    assertThat(line.path()).isEqualTo("/v1/chat/completions");
    assertThat(line.body()).isEqualTo(bytes(BODY));
  }

  @Test
  void writesResultsInTheSameFormat() throws Exception {
    BatchLine line = BatchLine.read(bytes(LINE));
    JobResult answered =
        JobResult.newBuilder()
            .setItem(4)
            .setAnswer(line.answer("m", NAMED, 200, bytes("{\"x\": 1.0}\n")))
            .build();
    assertThat(new String(JobResultWriter.line(answered), StandardCharsets.UTF_8))
        .isEqualTo(
            "{\"id\":\"batch_req_4\",\"custom_id\":\"a-1\",\"response\":{\"status_code\":200,"
                + "\"request_id\":\"\",\"rhizome_model\":\"m\","
                + "\"rhizome_weights\":\"ollama:a80c4f17acd55265\",\"body\":{\"x\": 1.0}},\"error\":null}\n");

    JobResult failed = JobResult.newBuilder().setId("b").setError("no").setBatch(true).build();
    assertThat(new String(JobResultWriter.line(failed), StandardCharsets.UTF_8))
        .isEqualTo(
            "{\"id\":\"batch_req_0\",\"custom_id\":\"b\",\"response\":null,"
                + "\"error\":{\"code\":\"failed\",\"message\":\"no\"}}\n");
  }

  @Test
  void anOverlongItemHasOpenAisCode() throws Exception {
    String error = "text 0 exceeds the context length of model 'm', which is 16 tokens";
    JobResult failed = JobResult.newBuilder().setError(error).setBatch(true).build();

    assertThat(new String(JobResultWriter.line(failed), StandardCharsets.UTF_8))
        .contains("\"code\":\"context_length_exceeded\"");
  }

  @Test
  void readsALineWithAByteOrderMarkAndInAnyFieldOrder() throws Exception {
    for (byte[] saved :
        List.of(
            bytes("\ufeff" + LINE + " \r"),
            bytes("{\"note\":{\"inputs\":1}," + LINE.substring(1)))) {
      assertThat(BatchLine.is(saved)).isTrue();
      assertThat(BatchLine.read(saved).request()).isEqualTo(BatchLine.read(bytes(LINE)).request());
    }
  }

  @Test
  void aResultIsOneLineOfJsonWhateverTheEngineAnswered() throws Exception {
    BatchLine line = BatchLine.read(bytes(LINE));

    assertThat(BatchLine.body(line.answer("m", NAMED, 200, bytes("{\n\"x\": 1\n}\n"))))
        .isEqualTo("{ \"x\": 1 }");
    assertThat(BatchLine.body(line.answer("m", NAMED, 200, bytes("a\nb")))).isEqualTo("\"a\\nb\"");
    assertThat(BatchLine.body(line.answer("m", NAMED, 200, bytes("")))).isEqualTo("\"\"");
  }

  @Test
  void doesNotMistakeOtherRequestsForBatchLines() {
    assertThat(BatchLine.is(bytes("{\"id\":\"1\",\"inputs\":[],\"body\":{}}"))).isFalse();
    assertThat(BatchLine.is(bytes("nothing"))).isFalse();
  }

  @Test
  void validatesItemsThatClientsBuiltThemselves() {
    ModelInferRequest pull = new BatchLine("a", "/api/pull", bytes(BODY)).request();

    assertThatThrownBy(() -> BatchLine.of(pull)).hasMessageContaining("a url such as /v1/");
    assertThatThrownBy(() -> BatchLine.of(pull.toBuilder().clearInputs().build()))
        .hasMessageContaining("its only input");
  }

  @Test
  void saysWhatIsWrongWithALine() {
    for (String[] bad :
        new String[][] {
          {LINE.replace("POST", "GET"), "method must be POST, not 'GET'"},
          {LINE.replace("/v1/", "/v2/"), "a url such as /v1/"},
          {LINE.replace("/v1/chat", "/v1/../api"), "a url such as /v1/"},
          {LINE.replace("/v1/chat", "/v1/jobs"), "a url such as /v1/"},
          {LINE.replace("a-1", ""), "needs custom_id"},
          {LINE.replace(BODY, "[]"), "an object as body"},
          {LINE.replace("\"n\":1.0", "\"stream\":true"), "stream must not be true"},
          {LINE.replace("\"model\"", "\"mode\""), "the body needs a model"},
          {LINE.substring(0, 60), "ends early"},
          {LINE + LINE, "goes on after its end"},
          {LINE + "\r" + LINE, "goes on after its end"},
          {LINE + ",", "goes on after its end"},
          {LINE.replace("\"method\"", "\"body\":{},\"method\""), "the field 'body' twice"},
          {LINE.replace("\"a-1\"", "{}"), "custom_id must be a string"},
          {LINE.replace("\"a-1\"", "null"), "needs custom_id"},
        }) {
      assertThatThrownBy(() -> BatchLine.read(bytes(bad[0])))
          .isInstanceOf(MalformedException.class)
          .hasMessageContaining(bad[1]);
    }
  }
}

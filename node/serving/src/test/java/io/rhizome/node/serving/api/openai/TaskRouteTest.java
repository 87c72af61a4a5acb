// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.openai;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.ByteString;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.executor.Prompts;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.Truncation;
import io.rhizome.node.protocol.inference.InferParameter;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.node.protocol.inference.ModelMetadataResponse;
import io.rhizome.node.serving.engine.EngineRequest;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TaskRouteTest {
  private static final ModelMetadataResponse EMBEDDER = model("embedding", "text");
  private static final ModelMetadataResponse RANKER = model("score", "query", "text");
  private static final ModelMetadataResponse LISTENER = model("text", "audio");

  private final ModelInferRequest.Builder request = ModelInferRequest.newBuilder();

  private static ModelMetadataResponse model(String output, String... inputs) {
    ModelMetadataResponse.Builder model = ModelMetadataResponse.newBuilder().setName("m");
    model.addOutputsBuilder().setName(output);
    for (String input : inputs) {
      model.addInputsBuilder().setName(input).setDatatype("BYTES");
    }
    return model.build();
  }

  private static ModelInferResponse floats(int rows, List<Integer> truncated, float... values) {
    ByteBuffer raw = ByteBuffer.allocate(values.length * Float.BYTES);
    raw.order(ByteOrder.LITTLE_ENDIAN).asFloatBuffer().put(values);
    ModelInferResponse.Builder response =
        ModelInferResponse.newBuilder().addRawOutputContents(ByteString.copyFrom(raw));
    response.addOutputsBuilder().addShape(rows).addShape(values.length / rows);
    Truncation.mark(response, truncated);
    return response.build();
  }

  /** Single quotes in the body and in the answer stand for double ones. */
  private TaskRequest read(String path, ModelMetadataResponse model, String body)
      throws MalformedException {
    String type = body.startsWith("--") ? "multipart/form-data; boundary=b" : "application/json";
    EngineRequest message =
        new EngineRequest(
            "POST",
            path,
            Map.of("content-type", type),
            body.replace('\'', '"').getBytes(StandardCharsets.UTF_8));
    return TaskRoute.of(message, "m").read(message, model, request.clear());
  }

  private static String answer(TaskRequest task, ModelInferResponse response) throws Exception {
    TaskRequest.Body answer = task.answer(response);
    ByteArrayOutputStream body = new ByteArrayOutputStream();
    do {
      byte[] piece = answer.next();
      assertThat(piece.length).isLessThan(128 << 10);
      body.writeBytes(piece);
    } while (!answer.isComplete());
    return body.toString(StandardCharsets.UTF_8).replace('"', '\'');
  }

  @Test
  void marksTheVectorsOfTextsThatWereCut() throws Exception {
    TaskRequest task = read("/v1/embeddings", EMBEDDER, "{'input':['a','b','c']}");

    assertThat(answer(task, floats(3, List.of(0, 2), 0, 0, 0)))
        .contains(
            "'index':0,'truncated':true,", "'index':1,'embedding':", "'index':2,'truncated':true,");
  }

  @Test
  void shortensVectorsToLengthOne() throws Exception {
    ModelInferResponse vector = floats(1, List.of(), 3, 4, 12);

    assertThat(answer(read("/v1/embeddings", EMBEDDER, "{'input':'a','dimensions':2}"), vector))
        .contains("[0.6,0.8]");
    assertThat(answer(read("/v1/embeddings", EMBEDDER, "{'input':'a','dimensions':3}"), vector))
        .contains("[3.0,4.0,12.0]");
  }

  @Test
  void refusesTheNanOfAnOlderHolder() throws Exception {
    TaskRequest request = read("/v1/embeddings", EMBEDDER, "{'input':['a','b']}");

    assertThatThrownBy(() -> request.answer(floats(2, List.of(), 1, 2, 3, Float.NaN)))
        .hasMessageStartingWith("row 1: the model computed NaN");
  }

  @Test
  void answersInBothFormsOfOllama() throws Exception {
    assertThat(
            answer(
                read("/api/embed", EMBEDDER, "{'model':'m','input':['a','b']}"),
                floats(2, List.of(1), 3, 4, 0, 0)))
        .isEqualTo(
            "{'embeddings':[[0.6,0.8],[0.0,0.0]],'model':'m','prompt_eval_count':2,'truncated':[1]}");
    assertThat(
            answer(read("/api/embeddings", EMBEDDER, "{'prompt':'a'}"), floats(1, List.of(), 3, 4)))
        .startsWith("{'embedding':[3.0,4.0],");
  }

  @Test
  void ranksTheBestDocumentsFirst() throws Exception {
    TaskRequest task =
        read(
            "/v1/rerank",
            RANKER,
            "{'model':'m','documents':['a',{'id':[1],'text':'b'},'c'],'query':'q','top_n':2}");

    assertThat(request.getRawInputContents(0).toStringUtf8()).isEqualTo("\1\0\0\0q");
    assertThat(request.getRawInputContents(1).toStringUtf8())
        .isEqualTo("\1\0\0\0a\1\0\0\0b\1\0\0\0c");
    assertThat(answer(task, floats(3, List.of(2), -2, 0.5f, -1)))
        .isEqualTo(
            "{'results':[{'index':1,'relevance_score':0.62245935},{'index':2,'relevance_score':0.26894143,'truncated':true}],'model':'m','usage':{'prompt_tokens':6,'total_tokens':6}}");
  }

  @ParameterizedTest
  @CsvSource({
    "Identity,0,false,0.5",
    "Identity,0.5,true,0.5",
    "Sigmoid,0.5,false,0.5",
    "Sigmoid,0.5,true,0.0",
    "Tanh,0,false,0.5"
  })
  void scalesAScoreByItsModelsActivation(String activation, float given, boolean raw, String shown)
      throws Exception {
    ModelMetadataResponse.Builder ranker = RANKER.toBuilder();
    ranker
        .getOutputsBuilder(0)
        .putParameters(
            "activation", InferParameter.newBuilder().setStringParam(activation).build());
    String body = "{'query':'q','documents':['a'],'raw_scores':%s}".formatted(raw);

    assertThat(answer(read("/v1/rerank", ranker.build(), body), floats(1, List.of(), given)))
        .contains("'relevance_score':" + shown + "}");
  }

  @Test
  void passesTheChoiceOfAPromptOnSoThatAnOldHolderRefusesIt() throws Exception {
    read(
        "/api/embed",
        EMBEDDER,
        "{'input':'a','input_type':'query','user':'u','precision':'float32'}");

    assertThat(request.getParametersOrThrow("input_type").getStringParam()).isEqualTo("query");
    assertThat(request.getOutputs(0).getName()).isEqualTo("prompted_embedding");
  }

  @Test
  void refusesTheFieldsThatItWouldNotObey() {
    assertRefused(
        "/v1/embeddings", EMBEDDER, "{'input':'a','instruction':'Find'}", "'instruction'");
    assertRefused(
        "/v1/embeddings", EMBEDDER, "{'input':'a','embedding_types':['float','int8']}", "'int8'");
    assertRefused(
        "/api/embed",
        EMBEDDER,
        "{'input':'a','truncate_prompt_tokens':9}",
        "'truncate_prompt_tokens'");
    assertRefused("/v1/rerank", RANKER, "{'prompt_name':'query'}", "'prompt_name'");
    assertRefused(
        "/v1/embeddings",
        EMBEDDER,
        "{'input':'a','input_type':'query','task':'retrieval.passage'}",
        "twice, as 'query' and as 'retrieval.passage'");
    assertRefused("/v1/embeddings", EMBEDDER, "{'input':[{'image':'a'}]}", "embeds only texts");
    assertRefused(
        "/v1/embeddings",
        model("embedding", "text_or_image"),
        "{'input':'https://a.example/a.png','modality':'image'}",
        "fetch no URLs");
  }

  @Test
  void putsAPromptBeforeTheTextsOfAGgufEmbedder() throws Exception {
    byte[] body =
        "{\"input\":[\"a\",\"b\"],\"input_type\":\"query\",\"model\":\"m\"}"
            .getBytes(StandardCharsets.UTF_8);

    EngineRequest sent =
        PromptedTexts.apply(
            new EngineRequest("POST", "/v1/embeddings", Map.of(), body),
            Prompts.NONE.with(Map.of("prompt.query", "q: ")),
            1_000,
            new InFlightBytes(1 << 20, () -> 0).hold());

    assertThat(sent.body())
        .asString(StandardCharsets.UTF_8)
        .isEqualTo("{\"input\":[\"q: a\",\"q: b\"],\"model\":\"m\"}");
  }

  @Test
  void returnsLongDocumentsInPieces() throws Exception {
    String body =
        "{'query':'q','return_documents':true,'documents':['','%s']}"
            .formatted("👍\\n".repeat(50_000));
    TaskRequest task = read("/v1/rerank", RANKER, body);

    JsonNode answer =
        new ObjectMapper().readTree(answer(task, floats(2, List.of(), 0, 1)).replace('\'', '"'));

    assertThat(answer.findValuesAsText("text")).containsExactly("👍\n".repeat(50_000), "");
    assertThat(task.keptBytes()).isEqualTo(250_000);
  }

  private static String form(String name, String value) {
    return "--b\r\nContent-Disposition: form-data; name='file'; filename='a.wav'\r\n\r\nRIFF\r\n"
        + "--b\r\nContent-Disposition: form-data; name='%s'\r\n\r\n%s\r\n--b--\r\n"
            .formatted(name, value);
  }

  @Test
  void transcribesAsJsonOrText() throws Exception {
    String path = "/v1/audio/transcriptions";
    ModelInferResponse heard =
        ModelInferResponse.newBuilder()
            .addRawOutputContents(ByteString.copyFromUtf8("\2\0\0\0HI"))
            .build();

    assertThat(answer(read(path, LISTENER, form("language", "en")), heard))
        .isEqualTo("{'text':'HI'}");
    assertThat(request.getRawInputContents(0).toStringUtf8()).isEqualTo("\4\0\0\0RIFF");
    assertThat(answer(read(path, LISTENER, form("response_format", "text")), heard))
        .isEqualTo("HI\n");
  }

  private void assertRefused(
      String path, ModelMetadataResponse model, String body, String message) {
    assertThatThrownBy(() -> read(path, model, body))
        .isInstanceOf(MalformedException.class)
        .hasMessageContaining(message);
  }

  @Test
  void namesTheFieldThatIsWrong() {
    assertRefused("/v1/embeddings", EMBEDDER, "{'input':[[1]]}", "check_embedding_ctx_length");
    assertRefused("/v1/embeddings", EMBEDDER, "{'dimensions':'2'}", "not the text '2'");
    assertRefused("/v1/embeddings", RANKER, "{}", "ask it at /v1/rerank");
    assertRefused("/v1/rerank", RANKER, "{'documents':['a']}", "'query' has no text");
    assertRefused("/v1/rerank", RANKER, "{'documents':['a',{'title':'b'}]}", "documents[1]");
    assertRefused("/v1/rerank", RANKER, "{'rank_fields':['title']}", "'rank_fields'");
    assertRefused("/v1/rerank", RANKER, "{'top_n':-1}", "'top_n'");
    assertRefused("/v1/audio/transcriptions", LISTENER, "{}", "must be a form");
    assertRefused("/v1/audio/transcriptions", LISTENER, form("response_format", "srt"), "'srt'");
    assertRefused("/v1/audio/transcriptions", LISTENER, form("stream", "true"), "'stream'");
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.continuation;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.protocol.Reason;
import io.rhizome.node.serving.api.openai.ApiRoute;
import io.rhizome.node.serving.engine.Continuation;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.response.ResponseListener;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** JSON in this test has single quotes in place of double ones. */
class KeptResponseTest {
  private static final String CHAT = "/v1/chat/completions";
  private static final String BODY = "{'model':'m','messages':[{'role':'user','content':'Hi'}]%s}";
  private static final String FINISH =
      "data: {'choices':[{'delta':{},'finish_reason':'stop'}]}\n\n";
  private static final String DONE = "data: [DONE]\n\n";

  private final InFlightBytes budget = new InFlightBytes(8 << 20, () -> 0);

  private static byte[] bytes(String text) {
    return text.replace('\'', '"').getBytes(UTF_8);
  }

  private static String token(String text) {
    return "data: {'id':'a','choices':[{'delta':{'content':'" + text + "'}}]}\n\n";
  }

  private KeptResponse begin(String path, byte[] body, String weights) {
    KeptResponse answer =
        Objects.requireNonNull(
            KeptResponse.of(new EngineRequest("POST", path, Map.of(), body), budget));
    answer.begin(
        200,
        Map.of(
            "content-type",
            ApiRoute.of(path.split("\\?", 2)[0]).style().streamType(),
            ResponseListener.WEIGHTS,
            weights));
    return answer;
  }

  private KeptResponse chat(String fields) {
    return begin(CHAT, bytes(BODY.formatted(fields)), "w");
  }

  private static String pass(KeptResponse answer, String text) {
    return new String(answer.pass(bytes(text)), UTF_8).replace('"', '\'');
  }

  private static ResponseProgress progress(KeptResponse answer) throws IOException {
    assertThat(answer.obstacle()).isEmpty();
    return ResponseProgress.of(
        new ObjectMapper().readTree(answer.next().body()).path(ResponseProgress.MEMBER));
  }

  private static Continuation.Outcome refusal(KeptResponse answer) {
    return answer.obstacle().orElseThrow().outcome();
  }

  @Test
  void passesTheVeryBytesOfText() {
    byte[] event = bytes(token("Hello"));

    assertThat(chat("").pass(event)).isSameAs(event);
  }

  @Test
  void continuesFromWhatTheClientHasWhereverTheStreamBreaks() throws IOException {
    byte[] stream = bytes(token("Zü") + token("error") + token("[DONE]") + token("\\n") + FINISH);
    for (int cut = 0; cut <= stream.length; cut++) {
      KeptResponse answer = chat("");
      ByteArrayOutputStream client = new ByteArrayOutputStream();
      for (int at = 0; at < cut; at += 7) {
        client.writeBytes(answer.pass(Arrays.copyOfRange(stream, at, Math.min(cut, at + 7))));
      }
      List<TextEvent> got = TextEvent.readAll(TextApi.CHAT, client.toByteArray());

      assertThat(got).allMatch(event -> event.role() == TextEvent.Role.TEXT);
      assertThat(answer.breakAtEnd()).isPresent();
      assertThat(progress(answer).text())
          .isEqualTo(got.stream().map(TextEvent::text).collect(Collectors.joining()));
      answer.close();
    }
    assertThat(budget.held()).isZero();
  }

  @Test
  void namesTheWeightsHoweverTheTextEnds() throws IOException {
    for (String text : List.of("a", "a ", "a\\n", "a\\u00a0")) {
      KeptResponse answer = chat("");
      pass(answer, token(text));

      assertThat(progress(answer).weights()).isEqualTo("w");
      assertThat(new String(answer.next().body(), UTF_8)).contains("\"weights\"");
    }
  }

  @Test
  void holdsTheFinishBackUntilTheLastEvent() {
    KeptResponse answer = chat("");

    assertThat(pass(answer, token("a") + FINISH)).isEqualTo(token("a"));
    assertThat(pass(answer, DONE)).isEqualTo(FINISH + DONE);
    assertThat(answer.breakAtEnd()).isEmpty();
  }

  @Test
  void anAbortedAnswerNeverLooksComplete() {
    KeptResponse answer = chat("");

    assertThat(pass(answer, token("a") + FINISH.replace("stop", "abort") + DONE))
        .isEqualTo(token("a"));
    assertThat(answer.breakAtEnd().orElseThrow().reasons()).containsExactly(Reason.ENGINE_BROKE);
    assertThat(answer.remainder()).isEmpty();
    assertThat(answer.hasOwnEnd()).isFalse();
  }

  @Test
  void keepsAnEnginesErrorForTheCaseThatNoOtherGoesOn() throws IOException {
    KeptResponse answer = begin("/api/chat", bytes(BODY.formatted("")), "w");
    String error = "{'error':'unexpected EOF'}\n";

    assertThat(pass(answer, "{'message':{'content':'a'},'done':false}\n" + error))
        .doesNotContain("EOF");
    assertThat(progress(answer).text()).isEqualTo("a");
    assertThat(answer.remainder()).isEqualTo(bytes(error));
  }

  @Test
  void continuesOnlyARequestForOnePlainText() {
    for (String field :
        List.of(
            "'n':2",
            "'tools':[{}]",
            "'logprobs':true",
            "'response_format':{'type':'json_object'}",
            "'format':'json'",
            "'grammar':'x'",
            "'echo':true",
            "'context':[1]",
            "'store':true",
            "'add_generation_prompt':false",
            "'messages':[{'role':'assistant'}]",
            "'new_field':1")) {
      assertThat(refusal(chat("," + field)))
          .as(field)
          .isEqualTo(Continuation.Outcome.NOT_PLAIN_TEXT);
    }
    assertThat(
            chat(",'n':1,'tools':[],'logprobs':false,'format':'','response_format':{'type':'text'}")
                .obstacle())
        .isEmpty();
  }

  @Test
  void continuesOnlyAnAnswerOfPlainText() {
    for (String delta :
        List.of("'reasoning_content':'hm'", "'tool_calls':[{}]", "'content':'<think>'")) {
      KeptResponse answer = chat("");
      pass(answer, "data: {'choices':[{'delta':{" + delta + "}}]}\n\n" + token("a"));

      assertThat(refusal(answer)).as(delta).isEqualTo(Continuation.Outcome.NOT_PLAIN_TEXT);
    }
  }

  @Test
  void needsTheWeightsFromTheHeadOrFromANote() throws IOException {
    assertThat(refusal(begin(CHAT, bytes(BODY.formatted("")), "")))
        .isEqualTo(Continuation.Outcome.UNKNOWN_WEIGHTS);

    for (String path : List.of(CHAT, "/api/chat")) {
      KeptResponse answer = begin(path, bytes(BODY.formatted("")), "");
      assertThat(answer.pass(KeptResponse.weightsNote("gguf:12"))).isEmpty();
      assertThat(progress(answer).weights()).isEqualTo("gguf:12");
    }
  }

  @Test
  void theHeaderTurnsItOffAlsoForConnect() {
    EngineRequest request =
        new EngineRequest("POST", CHAT, Map.of(KeptResponse.HEADER, "false"), bytes("{}"));
    KeptResponse answer = Objects.requireNonNull(KeptResponse.of(request, budget));

    Map<String, String> head =
        answer.begin(
            200, Map.of("content-type", "text/event-stream", ResponseListener.WEIGHTS, "w"));
    KeptResponse atConnect =
        Objects.requireNonNull(
            KeptResponse.of(new EngineRequest("POST", CHAT, Map.of(), bytes("{}")), budget));
    var _ = atConnect.begin(200, head);

    assertThat(head).containsEntry(ResponseListener.WEIGHTS, "w");
    assertThat(refusal(answer)).isEqualTo(Continuation.Outcome.TURNED_OFF);
    assertThat(refusal(atConnect)).isEqualTo(Continuation.Outcome.TURNED_OFF);
  }

  @Test
  void boundsWhatItKeeps() throws IOException {
    KeptResponse answer = chat("");
    for (int i = 0; i < 10_000; i++) {
      pass(answer, token("a"));
      assertThat(budget.held()).isLessThan(2L * KeptResponse.MAX_UNREAD_BYTES);
    }
    assertThat(progress(answer).trimmed().events()).isEqualTo(10_000);

    for (int i = 0; i < KeptResponse.MAX_TEXT_CHARACTERS / 1024; i++) {
      pass(answer, token("a".repeat(1024)));
    }
    assertThat(refusal(answer)).isEqualTo(Continuation.Outcome.TOO_LONG);
    assertThat(budget.held()).isZero();
  }

  @Test
  void addsToTheProgressOfARequestThatAlreadyContinues() throws IOException {
    KeptResponse atConnect = chat("");
    pass(atConnect, token("one"));
    assertThat(atConnect.obstacle()).isEmpty();
    EngineRequest rest = atConnect.next();

    KeptResponse atEntry = begin(rest.path(), rest.body(), "w");
    pass(atEntry, token(" two"));

    assertThat(progress(atEntry).text()).isEqualTo("one two");
    assertThat(progress(atEntry).trimmed().events()).isEqualTo(2);
  }
}

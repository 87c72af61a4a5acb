// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.continuation;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.engines.FakeRequester;
import io.rhizome.node.engines.translate.Dialect;
import io.rhizome.node.mesh.members.EngineModel;
import io.rhizome.node.mesh.members.ModelOrigin;
import io.rhizome.node.mesh.members.Weights;
import io.rhizome.node.serving.api.continuation.KeptResponse;
import io.rhizome.node.serving.api.continuation.TextApi;
import io.rhizome.node.serving.api.continuation.TextEvent;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.engine.Requester;
import io.rhizome.node.serving.response.ResponseListener;
import io.rhizome.node.serving.response.StreamHandle;
import io.rhizome.node.serving.response.TokenReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * JSON in this test has single quotes in place of double ones. The events have the form of those of
 * llama.cpp build 9222 and Ollama 0.24.0.
 */
class ContinuedCallTest {
  private static final String CHAT = "/v1/chat/completions";
  private static final String HI = "'model':'m','messages':[{'role':'user','content':'Hi'}]";
  private static final Weights WEIGHTS = Weights.ofDescription(Weights.Source.GGUF, "m");
  private static final int PROMPT_TOKENS = 10;

  private final TurnProbes probes = new TurnProbes(() -> 0);

  /** The requests for text that the engine got, without the probes. */
  private final List<JsonNode> asked = new ArrayList<>();

  private Dialect dialect = Dialect.OPENAI;
  private boolean ollama;
  private String weights = WEIGHTS.toString();
  private List<String> pieces = List.of(" three", " four");
  private int tokensOfClosing;
  private int probeRequests;
  private boolean contextFull;

  /** What the client has got. */
  private final StringBuilder stream = new StringBuilder();

  private String failure = "";

  private static byte[] bytes(String text) {
    return text.replace('\'', '"').getBytes(UTF_8);
  }

  private static String opening(TextApi api) {
    return api == TextApi.MESSAGES
        ?
"""
event: message_start
data: {'type':'message_start','message':{}}

event: content_block_start
data: {'type':'content_block_start','index':0,'content_block':{'type':'text'}}

"""
        : "";
  }

  private static String event(TextApi api, String id, String text) {
    return switch (api) {
      case CHAT ->
          "data: {'id':'%s','choices':[{'delta':{'role':'assistant','content':'%s'}}]}\n\n"
              .formatted(id, text);
      case COMPLETION -> "data: {'id':'%s','choices':[{'text':'%s'}]}\n\n".formatted(id, text);
      case MESSAGES ->
          "event: content_block_delta\ndata: {'type':'content_block_delta','index':0,'delta':{'type':'text_delta','text':'%s'}}\n\n"
              .formatted(text);
      case OLLAMA_CHAT ->
          "{'message':{'role':'assistant','content':'%s'},'done':false}\n".formatted(text);
      case OLLAMA_GENERATE -> "{'response':'%s','done':false}\n".formatted(text);
    };
  }

  private static String end(TextApi api, int input, int output) {
    String template =
        switch (api) {
          case CHAT, COMPLETION ->
"""
data: {'id':'second','choices':[{'finish_reason':'stop'}]}

data: {'id':'second','choices':[],'usage':{'prompt_tokens':%d,'completion_tokens':%d}}

data: [DONE]

""";
          case MESSAGES ->
"""
event: message_delta
data: {'type':'message_delta','delta':{'stop_reason':'end_turn'},'usage':{'input_tokens':%d,'output_tokens':%d}}

event: message_stop
data: {'type':'message_stop'}

""";
          default ->
              "{'message':{'content':''},'done':true,'done_reason':'stop','prompt_eval_count':%d,'eval_count':%d}\n";
        };
    return template.formatted(input, output);
  }

  /** Answers as an engine whose tokens are words. Its tokenizer splits at hyphens, too. */
  private String answer(EngineRequest request) throws IOException {
    JsonNode body = Prefill.JSON.readTree(request.body());
    if (request.path().equals("/tokenize")) {
      return "{'tokens':"
          + Arrays.toString(new int[body.path("content").asText().split("[ -]", -1).length])
          + "}";
    }
    TextApi api = TextApi.of(request.path()).orElseThrow();
    String given =
        body.at("/messages/1/content").asText(body.path("prompt").asText().replace("Hi", ""));
    int input =
        PROMPT_TOKENS + (given.isEmpty() ? 0 : given.split("[ -]", -1).length + tokensOfClosing);
    if (body.at("/messages/0/content").asText().equals("Name a colour.")) {
      probeRequests++;
    } else {
      asked.add(body);
    }
    int limit = body.path("max_tokens").asInt(body.at("/options/num_predict").asInt(99));
    List<String> sent = pieces.stream().limit(limit).toList();
    return opening(api)
        + sent.stream().map(piece -> event(api, "second", piece)).collect(Collectors.joining())
        + end(api, input, sent.size());
  }

  private StreamHandle send(
      boolean large, Supplier<EngineRequest> request, Requester requester, ResponseListener reply) {
    boolean uncut = new String(request.get().body(), UTF_8).contains("\"truncate\":false");
    reply.onHead(contextFull && uncut ? 400 : 200, Map.of());
    try {
      reply.onChunk(bytes(answer(request.get())));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    reply.onCompleted();
    return StreamHandle.NONE;
  }

  /** Streams the old pieces to the client, breaks off, and lets the engine continue. */
  private void breakAfter(String path, String fields, String... old) {
    TextApi api = TextApi.of(path).orElseThrow();
    EngineRequest request = new EngineRequest("POST", path, Map.of(), bytes("{" + fields + "}"));
    KeptResponse kept =
        Objects.requireNonNull(KeptResponse.of(request, new InFlightBytes(1 << 20, () -> 0)));
    kept.begin(200, Map.of("content-type", "text/event-stream", ResponseListener.WEIGHTS, weights));
    String first =
        opening(api)
            + Stream.of(old).map(piece -> event(api, "first", piece)).collect(Collectors.joining());
    stream.setLength(0);
    stream.append(new String(kept.pass(bytes(first)), UTF_8));
    assertThat(kept.obstacle()).isEmpty();
    EngineModel model = EngineModel.named("m").withOrigin(new ModelOrigin(WEIGHTS, 0, ""));
    ContinuingEngine engine = new ContinuingEngine(model, dialect, ollama, probes, this::send);
    ContinuedCall.adapt(kept.next(), engine, FakeRequester.ANONYMOUS)
        .relay()
        .start(_ -> StreamHandle.NONE, new Client())
        .request(100);
  }

  private final class Client implements ResponseListener {
    @Override
    public void onHead(int status, Map<String, String> headers) {}

    @Override
    public void onChunk(byte[] bytes) {
      stream.append(new String(bytes, UTF_8));
    }

    @Override
    public void onCompleted() {}

    @Override
    public void onFailed(ServingError cause) {
      failure = cause.message();
    }
  }

  /** Returns the text, the input tokens and the output tokens that the client reads. */
  private String read(String path) {
    byte[] all = stream.toString().getBytes(UTF_8);
    TokenReader tokens = new TokenReader();
    tokens.read(all);
    List<TextEvent> events = TextEvent.readAll(TextApi.of(path).orElseThrow(), all);
    assertThat(failure).isEmpty();
    assertThat(events.get(events.size() - 1).role()).isEqualTo(TextEvent.Role.LAST);
    return events.stream().map(TextEvent::text).collect(Collectors.joining())
        + "|"
        + tokens.input()
        + "|"
        + tokens.output();
  }

  @Test
  void givesOneAnswerWithTheUsageOfAllInEachApi() {
    for (boolean isOllama : List.of(false, true)) {
      ollama = isOllama;
      for (TextApi api : TextApi.values()) {
        boolean chat = api != TextApi.COMPLETION && api != TextApi.OLLAMA_GENERATE;
        breakAfter(api.path(), chat ? HI : "'model':'m','prompt':'Hi'", "one", " two");

        assertThat(read(api.path())).as("%s", api).isEqualTo("one two three four|10|4");
        assertThat(stream).doesNotContain("second");
        assertThat(asked.get(asked.size() - 1).has("messages"))
            .isEqualTo(api != TextApi.COMPLETION || ollama);
      }
    }
  }

  @Test
  void opensAndClosesAnthropicsMessageOnce() {
    breakAfter("/v1/messages", HI, "one");

    assertThat(stream)
        .containsOnlyOnce("event: message_start")
        .containsOnlyOnce("event: content_block_start")
        .containsOnlyOnce("event: content_block_stop");
  }

  @Test
  void keepsTheLimitOnTokensByTheEnginesTokenizer() {
    dialect = Dialect.VLLM;
    breakAfter(CHAT, HI + ",'max_tokens':4", "one-and", " two");

    assertThat(read(CHAT)).isEqualTo("one-and two three|10|4");
    assertThat(asked.get(0).path("continue_final_message").asBoolean()).isTrue();
  }

  @Test
  void addsOnlyTheEndIfTheLimitWasReached() {
    breakAfter(CHAT, HI + ",'max_tokens':2", "one", " two");

    assertThat(read(CHAT)).isEqualTo("one two|10|2");
    assertThat(stream).contains("\"finish_reason\":\"length\"");
  }

  @Test
  void sendsWhiteSpaceAtTheSeamOnce() {
    pieces = List.of("\\n", "    x");
    breakAfter(CHAT, HI, "if:", "\\n", "  ");

    assertThat(asked.get(0).at("/messages/1/content").asText()).isEqualTo("if:");
    assertThat(read(CHAT)).isEqualTo("if:\n    x|10|3");
  }

  @Test
  void failsIfTheEngineChoosesOtherWhiteSpaceAndItsTemplateTrims() {
    for (String other : List.of("\\nreturn", "   return", "return")) {
      failure = "";
      pieces = List.of(other);
      breakAfter(CHAT, HI, "if:", "\\n  ");

      assertThat(failure).endsWith("after white space");
      assertThat(stream).doesNotContain("return");
    }
  }

  @Test
  void takesNoEndThatComesBeforeTheClientsWhiteSpace() {
    for (List<String> written : List.of(List.<String>of(), List.of("\\n"))) {
      failure = "";
      pieces = written;
      breakAfter(CHAT, HI, "if:", "\\n  ");

      assertThat(failure).endsWith("after white space");
      assertThat(stream).doesNotContain("finish_reason");
    }
  }

  @Test
  void forbidsOllamaToCutThePromptForTheBegunAnswer() {
    ollama = true;
    contextFull = true;
    breakAfter("/api/chat", HI, "one");

    assertThat(failure).isNotEmpty();
    assertThat(stream).doesNotContain("three");
    assertThat(asked.remove(0).findValuesAsText("content")).containsExactly("Hi", "one");
  }

  @Test
  void endsAtAStopStringThatCrossesTheSeam() {
    breakAfter(CHAT, HI + ",'stop':['two three f']", "one", " two");
    assertThat(read(CHAT)).isEqualTo("one two|10|2");
    assertThat(stream).contains("\"finish_reason\":\"stop\"");

    breakAfter(CHAT, HI + ",'stop':['two three x']", "one", " two");
    assertThat(read(CHAT)).isEqualTo("one two three four|10|4");
  }

  @Test
  void neverAsksAnEngineWhoseTemplateClosesTheTurn() {
    tokensOfClosing = 6;
    breakAfter(CHAT, HI, "one");
    breakAfter(CHAT, HI, "one");

    assertThat(failure).contains("does not continue a turn");
    assertThat(asked).isEmpty();
    assertThat(probeRequests).isEqualTo(2);
  }

  @Test
  void neverAsksAnEngineThatEchoesTheText() {
    pieces = List.of("The sky");
    breakAfter(CHAT, HI, "one");

    assertThat(failure).contains("does not continue a turn");
  }

  @Test
  void neverAsksAnEngineWithOtherWeights() {
    weights = "gguf:0";
    breakAfter(CHAT, HI, "one");

    assertThat(failure).contains("same weights");
    assertThat(asked.size() + probeRequests).isZero();
  }

  @Test
  void failsIfTheEngineGoesOnWithAToolCall() {
    pieces = List.of("','tool_calls':[{}],'x':'");
    breakAfter(CHAT, HI, "one");

    assertThat(failure).contains("something else than plain text");
    assertThat(stream).doesNotContain("tool_calls");
  }
}

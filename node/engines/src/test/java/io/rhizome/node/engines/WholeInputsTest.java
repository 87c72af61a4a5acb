// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.Patience;
import io.rhizome.node.base.error.ErrorResponse;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.response.ResponseListener;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** No engine cuts an input unless its client permits that. JSON here has single quotes. */
class WholeInputsTest {
  private static final EventLoops LOOPS = NodeRuntime.system().eventLoops(1);
  private static final String CHAT = "/v1/chat/completions";
  private static final List<String> FOREIGN =
      List.of(CHAT, "/v1/completions", "/v1/responses", "/v1/messages");

  @TempDir Path dir;
  private final List<AutoCloseable> open = new ArrayList<>();
  private EngineRegistry node;

  /** The client's response: an answer, or else that of the failure. */
  private static final class Answer implements ResponseListener {
    final CompletableFuture<Void> ended = new CompletableFuture<>();
    final StringBuilder body = new StringBuilder();
    int status;
    @Nullable String mark;

    @Override
    public void onHead(int given, Map<String, String> headers) {
      status = given;
      mark = headers.get("rhizome-truncated");
    }

    @Override
    public void onChunk(byte[] bytes) {
      body.append(new String(bytes, UTF_8).replace('"', '\''));
    }

    @Override
    public void onCompleted() {
      ended.complete(null);
    }

    @Override
    public void onFailed(ServingError failure) {
      ErrorResponse response = failure.response();
      status = response == null ? 0 : response.status();
      onChunk(response == null ? failure.message().getBytes(UTF_8) : response.body());
      onCompleted();
    }

    void hasRead(int tokens) {
      assertThat(body).contains("read " + tokens + ".");
      assertThat(status).isEqualTo(200);
      assertThat(mark).isNull();
    }

    void isRefused(String... parts) {
      assertThat(body).contains("'code':'context_length_exceeded'").contains(parts);
      assertThat(status).isEqualTo(400);
    }
  }

  @BeforeEach
  void startNode() throws Exception {
    node = EngineAdapterTest.openRegistry(dir, LOOPS);
    open.add(node);
  }

  @AfterEach
  void close() throws Exception {
    for (AutoCloseable each : open) {
      each.close();
    }
  }

  @AfterAll
  static void stop() {
    LOOPS.close();
  }

  @Test
  void aChatGoesToTheEngineThatReadsAllOfItWithoutAnotherLoad() throws Exception {
    SmallOllama small = attach(new SmallOllama(512, 8192));
    SmallOllama large = attach(new SmallOllama(2048, 8192));

    for (String path : FOREIGN) {
      chat(path, 1500, "").hasRead(1500);
      assertThat(large.asked).last().asString().startsWith(path);
    }
    chat("/api/chat", 1500, "").hasRead(1500);
    chat("/api/generate", 1500, "").hasRead(1500);

    assertThat(small.loads).isSubsetOf(512);
    assertThat(large.loads).containsExactly(2048);
  }

  @Test
  void aLongChatGetsALargerContextWhichShortOnesThenShare() throws Exception {
    SmallOllama ollama = attach(new SmallOllama(512, 8192));

    for (String path :
        List.of(
            CHAT,
            "/v1/completions",
            "/v1/responses",
            "/v1/messages",
            "/api/chat",
            "/api/generate")) {
      for (boolean stream : List.of(false, true)) {
        chat(path, 700, "'stream':" + stream + ",").hasRead(700);
        chat(path, 3, "'stream':" + stream + ",").hasRead(3);
      }
    }

    assertThat(ollama.loads).containsExactly(512, 1024);
  }

  @Test
  void theContextThatAnotherClientChoseIsNotTakenForOllamasOwn() throws Exception {
    SmallOllama ollama = new SmallOllama(512, 512);
    ollama.load(8192);
    attach(ollama);

    chat(CHAT, 600, "").isRefused("is 512 tokens", "free memory");
  }

  @Test
  void aShortChatIsReadWholeByAnOllamaWithATinyContext() throws Exception {
    attach(new SmallOllama(32, 8192));

    chat(CHAT, 60, "").hasRead(60);
  }

  @Test
  void aContextGrowsOnlyAsFarAsMemoryAndTheModelAllow() throws Exception {
    SmallOllama ollama = attach(new SmallOllama(2048, 3200));

    chat(CHAT, 2500, "").hasRead(2500);
    assertThat(ollama.loads).containsExactly(2048, 3072);
    for (String path : FOREIGN) {
      chat(path, 3500, "'stream':true,").isRefused("prompt is too long", "is 3072 tokens");
    }
    attach(new SmallOllama(2048, 1 << 20));
    chat(CHAT, SmallOllama.TRAINED_TOKENS + 1, "").isRefused("prompt is too long");
  }

  @Test
  void aChatThatLeavesItsAnswerNoRoomGetsMoreIfThereIsMemory() throws Exception {
    SmallOllama ollama = attach(new SmallOllama(512, 1024));

    chat(CHAT, 500, "'max_tokens':9,").hasRead(500);
    assertThat(ollama.loads).containsExactly(512);
    chat(CHAT, 500, "").hasRead(500);
    assertThat(ollama.loads).containsExactly(512, 1024);
    chat(CHAT, 1020, "").hasRead(1020);
  }

  @Test
  void onlyAChatWhoseClientPermitsItIsCutAndThenItIsMarked() throws Exception {
    attach(new SmallOllama(512, 512));
    attach(new SmallOllama(512, 512));

    for (Answer cut :
        List.of(
            chat("/api/chat", 600, ""),
            chat("/api/generate", 600, "'Truncate' : true ,"),
            chat("/v1/responses", 600, "'truncation':'auto',"))) {
      assertThat(cut.body).contains("read 256.");
      assertThat(cut.mark).isEqualTo("0");
    }
    Answer refused = chat("/api/chat", 600, "'truncate':false,");
    assertThat(refused.status).isEqualTo(400);
    assertThat(refused.body).startsWith("{'error':'prompt is too long");
  }

  @Test
  void aClientsOwnContextIsKept() throws Exception {
    SmallOllama ollama = attach(new SmallOllama(512, 8192));

    assertThat(chat("/api/chat", 90, "'options':{'num_ctx':64},").mark).isEqualTo("0");
    chat("/api/chat", 900, "'options':{'num_ctx':1000},").hasRead(900);

    assertThat(ollama.loads).containsExactly(64, 1000);
  }

  @Test
  void aChatWithAnUnknownPartIsCheckedWithItButNeverTranslated() throws Exception {
    attach(new SmallOllama(512, 8192));
    String item = "'input':[{'type':'new_item','text':'%s'}]";

    assertThat(post("/v1/responses", item.formatted("a ".repeat(200))).status).isEqualTo(200);
    post("/v1/responses", item.formatted("a ".repeat(600))).isRefused("OLLAMA_CONTEXT_LENGTH");
  }

  @Test
  void embeddingsAreCutOnlyWithPermissionAndTheMarkNamesTheTexts() throws Exception {
    attach(new SmallOllama(16, 8192));
    String input = "'input':['a','%s','a b']".formatted("a ".repeat(20));

    post("/v1/embeddings", input).isRefused("is 16 tokens", "truncate");
    assertThat(post("/api/embed", "'truncate':false," + input).status).isEqualTo(400);
    assertThat(post("/v1/embeddings", "'input':'a b'").body).contains("'embedding':[2.0]");
    Answer own = post("/api/embed", input);
    assertThat(own.body).contains("'embeddings':[[1],[16],[2]],'prompt_eval_count':3");
    assertThat(own.mark).isEqualTo("1");
    Answer permitted = post("/v1/embeddings", "'truncate':true," + input);
    assertThat(permitted.body).contains("'index':1,'embedding':[16.0]");
    assertThat(permitted.mark).isEqualTo("1");
  }

  @Test
  void aChatThatIsTooLargeToCheckIsTheClientsFault() throws Exception {
    attach(new SmallOllama(512, 8192));
    byte[] body =
        ("{\"model\":\"m\",\"messages\":[" + "0,".repeat(500_000) + "0]}").getBytes(UTF_8);
    RecordedResponse reply = new RecordedResponse();

    node.call("m", new EngineRequest("POST", CHAT, Map.of(), body), FakeRequester.ANONYMOUS, reply)
        .request(1);

    assertThat(reply.next()).startsWith("UNSUITABLE").endsWith("send less at once");
  }

  @Test
  void anyEnginesRefusalGetsOpenAisCode() throws Exception {
    attach(new RandomTextEngine("vllm", false));

    chat(CHAT, 500, "").isRefused("beyond the maximum context length");
  }

  private <T extends ScriptedServer.Script> T attach(T engine) throws Exception {
    ScriptedServer server = new ScriptedServer(engine);
    open.add(server);
    node.attach(server.address().toString(), Map.of(), "", "", EngineScope.DEFAULT);
    return engine;
  }

  private Answer chat(String path, int tokens, String more) throws Exception {
    String prompt =
        switch (path) {
          case "/v1/completions", "/api/generate" -> "'prompt':'%s'";
          case "/v1/responses" -> "'input':'%s'";
          default -> "'messages':[{'role':'user','content':'%s'}]";
        };
    return post(path, more + prompt.formatted("a ".repeat(tokens)));
  }

  private Answer post(String path, String members) throws Exception {
    byte[] body = ("{'model':'m'," + members + "}").replace('\'', '"').getBytes(UTF_8);
    Answer answer = new Answer();
    EngineRequest request = new EngineRequest("POST", path, Map.of(), body);
    node.call("m", request, FakeRequester.ANONYMOUS, answer).request(1000);
    answer.ended.get(Patience.LIMIT_SECONDS, TimeUnit.SECONDS);
    return answer;
  }
}

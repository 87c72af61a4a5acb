// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import static io.rhizome.node.engines.ScriptedServer.answer;
import static io.rhizome.node.engines.ScriptedServer.chunk;
import static io.rhizome.node.engines.ScriptedServer.write;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.rhizome.gossip.Bytes;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.Patience;
import io.rhizome.node.base.error.ErrorResponse;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.runtime.ParserThreads;
import io.rhizome.node.executor.ModelServer;
import io.rhizome.node.models.decisions.Decisions;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.engine.Requester;
import io.rhizome.node.serving.engine.ResponseOrigin;
import io.rhizome.node.serving.response.DeferredCall;
import io.rhizome.node.serving.response.ResponseListener;
import io.rhizome.store.Digest;
import io.rhizome.store.state.StateDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * JSON in this test has single quotes in place of double ones. The answers have the form of those
 * of llama.cpp build 9222.
 */
class EngineAdapterTest {
  private static final EventLoops LOOPS = NodeRuntime.system().eventLoops(1);
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final String HELLO = "{'model':'m','messages':[{'role':'user','content':'Hi'}]%s}";
  private static final String WHOLE =
      "{'choices':[{'finish_reason':'length','message':{'content':'ok','reasoning_content':'hm'}}],"
          + "'usage':{'prompt_tokens':5,'completion_tokens':7}}";
  private static final String VECTORS =
      "{'data':[{'index':1,'embedding':[0,2,9]},{'index':0,'embedding':[3,4,9]}],'usage':{'prompt_tokens':6}}";

  @TempDir Path dir;

  private final List<AutoCloseable> open = new ArrayList<>();
  private EngineRegistry engines;
  private Requester requester = FakeRequester.ANONYMOUS;

  /** An engine that gives one answer to every request for inference. */
  private final class Engine {
    final ScriptedServer server;
    volatile String answer = answer("200 OK", json(WHOLE));
    volatile String received = "";

    Engine(String owner) throws IOException {
      String list = json("{'data':[{'id':'m','owned_by':'" + owner + "','max_model_len':4096}]}");
      server =
          new ScriptedServer((out, self) -> {
            String request = self.requests.remove();
            if (request.startsWith("GET") && !request.contains("/responses")) {
              write(out, answer("200 OK", list));
            } else {
              received = request;
              write(out, answer);
            }
          });
      open.add(server);
    }

    Engine attach() throws Exception {
      engines.attach(server.address().toString(), Map.of(), "", "", EngineScope.DEFAULT);
      return this;
    }

    void answers(String status, String body) {
      answer = answer(status, json(body));
    }

    /** Streams events in pieces that ignore their ends. */
    void streams(String... events) {
      String text = json("data: " + String.join("\r\n\r\ndata: ", events) + "\n\n");
      StringBuilder pieces =
          new StringBuilder(
              ScriptedServer.STREAM_HEAD.replace("OK\r\n", "OK\r\nConnection: close\r\n"));
      for (int at = 0; at < text.length(); at += 23) {
        pieces.append(chunk(text.substring(at, Math.min(text.length(), at + 23))));
      }
      answer = pieces + chunk("");
    }

    JsonNode body() throws IOException {
      return JSON.readTree(received.substring(received.indexOf("\r\n\r\n")));
    }
  }

  /** A receiver that allows one chunk at a time. */
  private static final class Answer implements ResponseListener {
    final DeferredCall call = new DeferredCall();
    final AtomicInteger allowed = new AtomicInteger();
    final CompletableFuture<Void> ended = new CompletableFuture<>();
    int status;
    String text = "";
    String failure = "";

    @Override
    public void onHead(int code, Map<String, String> headers) {
      status = code;
      allowOne();
    }

    private void allowOne() {
      allowed.incrementAndGet();
      call.request(1);
    }

    @Override
    public void onChunk(byte[] bytes) {
      if (allowed.decrementAndGet() < 0) {
        ended.completeExceptionally(new AssertionError("a chunk came without demand"));
      }
      text += new String(bytes, UTF_8);
      allowOne();
    }

    @Override
    public void onCompleted() {
      ended.complete(null);
    }

    @Override
    public void onFailed(ServingError cause) {
      failure = cause.message();
      ErrorResponse response = cause.response();
      if (response != null) {
        status = response.status();
        text = new String(response.body(), UTF_8);
      }
      ended.complete(null);
    }

    JsonNode line(int index) throws IOException {
      return JSON.readTree(text.lines().toList().get(index));
    }
  }

  @BeforeEach
  void startNode() throws IOException {
    engines = openRegistry(dir, LOOPS);
    open.add(engines);
  }

  /** Opens the registry of a node without peers. */
  static EngineRegistry openRegistry(Path dir, EventLoops loops) throws IOException {
    MembershipView members =
        new MembershipView(NodeId.of(new byte[NodeId.BYTES]), 1, new TreeMap<>());
    return EngineRegistry.open(
        List.of(),
        StateDirectory.open(dir),
        new EngineRegistry.Dependencies(
            new ParserThreads(loops, Runnable::run),
            () -> members,
            Stream::empty,
            new Decisions(StateDirectory.open(dir), Runnable::run),
            node -> false,
            () -> "10.0.0.2",
            held -> {},
            List::of,
            () -> false,
            model -> false,
            () -> Bytes.of(new byte[32]),
            () -> 0));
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

  private static String json(String text) {
    return text.replace('\'', '"');
  }

  private static JsonNode tree(String text) throws IOException {
    return JSON.readTree(json(text));
  }

  private Answer post(String path, String body) throws Exception {
    return send("POST", path, body);
  }

  private Answer send(String method, String path, String body) throws Exception {
    Answer answer = new Answer();
    EngineRequest request = new EngineRequest(method, path, Map.of(), json(body).getBytes(UTF_8));
    answer.call.set(engines.call("m", request, requester, answer));
    answer.ended.get(Patience.LIMIT_SECONDS, TimeUnit.SECONDS);
    return answer;
  }

  @Test
  void translatesAChatWithImagesToolsAndOptions() throws Exception {
    Engine engine = new Engine("vllm").attach();

    Answer answer =
        post(
            "/api/chat",
            """
            {'model':'m','stream':false,'think':'low','format':{'type':'array'},'tools':[{'function':{'name':'a'}}],
             'options':{'num_predict':9,'seed':-1,'top_k':3,'repeat_penalty':1.5,'stop':['x'],'num_ctx':8,'lora':'y'},
             'messages':[{'role':'user','content':'Hi','images':['iVBORw0K']},
               {'role':'assistant','tool_calls':[{'function':{'name':'a','arguments':{}}},{'function':{'name':'b'}}]},
               {'role':'tool','tool_name':'b','content':'2'},{'role':'tool','content':'1'}]}
            """);

    assertThat(engine.received).startsWith("POST /v1/chat/completions ");
    assertThat(engine.body())
        .isEqualTo(
            tree(
                """
                {'model':'m','stream':false,'max_tokens':9,'top_k':3,'repetition_penalty':1.5,'stop':['x'],
                 'reasoning_effort':'low','chat_template_kwargs':{'enable_thinking':true,'thinking':true},
                 'response_format':{'type':'json_schema','json_schema':{'name':'response','schema':{'type':'array'}}},
                 'tools':[{'type':'function','function':{'name':'a'}}],
                 'messages':[{'role':'user','content':[{'type':'image_url','image_url':{'url':'data:image/png;base64,iVBORw0K'}},
                     {'type':'text','text':'Hi'}]},
                   {'role':'assistant','content':'','tool_calls':[
                     {'id':'call00000','type':'function','function':{'name':'a','arguments':'{}'}},
                     {'id':'call00001','type':'function','function':{'name':'b','arguments':'{}'}}]},
                   {'role':'tool','content':'2','tool_call_id':'call00001'},
                   {'role':'tool','content':'1','tool_call_id':'call00000'}]}
                """));
    assertThat(answer.line(0).path("message"))
        .isEqualTo(tree("{'role':'assistant','content':'ok','thinking':'hm'}"));
    assertThat(answer.text)
        .contains(
            json("'done':true,'done_reason':'length'"),
            json("'prompt_eval_count':5,'eval_count':7"));
  }

  @Test
  void streamsTextAndThenWholeToolCalls() throws Exception {
    Engine engine = new Engine("llamacpp").attach();
    String call = "{'choices':[{'delta':{'tool_calls':[{'index':%d,%s}]}}]}";
    engine.streams(
        "{'choices':[{'delta':{'role':'assistant','content':null}}]}",
        "{'choices':[{'delta':{'content':'One'}}]}",
        call.formatted(0, "'id':'x','function':{'name':'add','arguments':'{\\'a\\''}"),
        call.formatted(1, "'id':'y','function':{'name':'now'}"),
        call.formatted(0, "'function':{'arguments':':1}'}"),
        "{'choices':[{'finish_reason':'tool_calls','delta':{}}]}",
        "{'choices':[],'usage':{'prompt_tokens':5,'completion_tokens':7},'timings':{'predicted_ms':1.5}}",
        "[DONE]");

    Answer answer = post("/api/chat", HELLO.formatted(""));

    assertThat(engine.body().at("/stream_options/include_usage").asBoolean()).isTrue();
    assertThat(answer.text.lines()).hasSize(3);
    assertThat(answer.line(0).at("/message/content").asText()).isEqualTo("One");
    assertThat(answer.line(1).at("/message/tool_calls"))
        .isEqualTo(
            tree(
                "[{'id':'x','function':{'index':0,'name':'add','arguments':{'a':1}}},"
                    + "{'id':'y','function':{'index':1,'name':'now','arguments':{}}}]"));
    assertThat(answer.line(2).toString())
        .contains(
            json("'done_reason':'stop'"), json("'eval_duration':1500000"), json("'eval_count':7"));
  }

  @Test
  void neverCallsABrokenStreamDone() throws Exception {
    Engine engine = new Engine("vllm").attach();
    String token = "{'choices':[{'delta':{'content':'One'}}]}";

    engine.streams(token);
    Answer cut = post("/api/chat", HELLO.formatted(""));
    engine.streams(token, "{'error':{'message':'it died'}}", "[DONE]");
    Answer failed = post("/api/chat", HELLO.formatted(""));

    assertThat(cut.failure).contains("ends too early");
    assertThat(cut.text + failed.text).doesNotContain(json("'done':true"));
    assertThat(failed.line(1)).isEqualTo(tree("{'error':'it died'}"));
  }

  @Test
  void generatesWithTheTemplateUnlessThePromptIsRawOrHasASuffix() throws Exception {
    Engine engine = new Engine("llamacpp").attach();
    String body = "{'model':'m','prompt':'a','stream':false,%s}";

    Answer chat = post("/api/generate", body.formatted("'system':'s','think':false"));
    assertThat(engine.body().path("messages").findValuesAsText("content"))
        .containsExactly("s", "a");
    assertThat(chat.text).contains(json("'response':'ok'")).doesNotContain("thinking");

    engine.answers("200 OK", "{'choices':[{'text':'b'}]}");
    assertThat(post("/api/generate", body.formatted("'raw':true")).text)
        .contains(json("'response':'b'"))
        .doesNotContain("eval_count");
    assertThat(engine.received).startsWith("POST /v1/completions ");

    engine.answers(
        "200 OK", "{'content':'b','stop_type':'eos','tokens_evaluated':2,'tokens_predicted':1}");
    assertThat(post("/api/generate", body.formatted("'suffix':'c'")).text)
        .contains(json("'response':'b'"), json("'eval_count':1"));
    assertThat(engine.received).startsWith("POST /infill ").contains(json("'input_suffix':'c'"));
  }

  @Test
  void answersTheFirstCallsOfOllamaRunWithoutTheEngine() throws Exception {
    Engine engine = new Engine("vllm").attach();

    assertThat(post("/api/show", "{'model':'m'}").text)
        .contains(json("context_length':4096"), "completion");
    assertThat(
            post("/api/generate", "{'model':'m','prompt':''}").line(0).path("done_reason").asText())
        .isEqualTo("load");
    assertThat(post("/api/chat", "{'model':'m'}").line(0).path("done").asBoolean()).isTrue();
    assertThat(post("/api/embed", "{'model':'m','input':[]}").line(0))
        .isEqualTo(tree("{'model':'m','embeddings':[]}"));
    assertThat(engine.received).isEmpty();
  }

  @Test
  void ordersShortensAndNormalizesEmbeddings() throws Exception {
    new Engine("llamacpp").attach().answers("200 OK", VECTORS);

    assertThat(post("/api/embed", "{'model':'m','input':['a','b'],'dimensions':2}").line(0))
        .isEqualTo(tree("{'model':'m','embeddings':[[0.6,0.8],[0.0,1.0]],'prompt_eval_count':6}"));
    assertThat(post("/api/embeddings", "{'model':'m','prompt':'a'}").line(0).path("embedding"))
        .isEqualTo(tree("[3.0,4.0,9.0]"));
  }

  @Test
  void givesAGgufModelTheDimensionsThatItsServerIgnores() throws Exception {
    Engine engine = new Engine("llamacpp");
    engine.answers("200 OK", VECTORS);
    var instance = new ModelServer.Instance(engine.server.address().toString(), "", 512, 2);
    ModelServer server =
        new ModelServer() {
          @Override
          public Optional<Instance> instance() {
            return Optional.of(instance);
          }

          @Override
          public Instance acquire() {
            return instance;
          }

          @Override
          public void release() {}
        };
    byte[] body =
        json("{'model':'m','input':['a','b'],'dimensions':1,'encoding_format':'base64'}")
            .getBytes(UTF_8);
    Answer answer = new Answer();

    answer.call.set(
        engines.callServer(
            "m",
            Digest.sha256(new byte[0]),
            server,
            instance,
            new EngineRequest("POST", "/v1/embeddings", Map.of(), body),
            requester,
            answer));

    answer.ended.get(Patience.LIMIT_SECONDS, TimeUnit.SECONDS);
    assertThat(answer.line(0).findValuesAsText("embedding"))
        .containsExactly("AACAPw==", "AAAAAA==");
    assertThat(answer.line(0).at("/usage/prompt_tokens").asInt()).isEqualTo(6);
  }

  @Test
  void givesErrorsTheFormOfOllama() throws Exception {
    Engine engine = new Engine("organization_owner").attach();
    for (String[] error :
        new String[][] {
          {"400 Bad Request", "{'error':{'message':'bad seed'}}", "400", "bad seed"},
          {
            "400 Bad Request",
            "{'error':{'message':'beyond the context size'}}",
            "400",
            "beyond the context size"
          },
          {
            "200 OK",
            "{'error':'Unexpected endpoint or method'}",
            "404",
            "Unexpected endpoint or method"
          },
        }) {
      engine.answers(error[0], error[1]);
      Answer answer = post("/api/chat", HELLO.formatted(""));
      assertThat(answer.status).hasToString(error[2]);
      assertThat(answer.line(0).path("error").textValue()).isEqualTo(error[3]);
    }
  }

  @Test
  void namesTheFieldThatItCannotTranslate() throws Exception {
    new Engine("vllm").attach();
    for (String field :
        List.of(
            "'format':'xml'",
            "'think':3",
            "'options':[]",
            "'images':[1]",
            "'context':[1]",
            "'template':'x'")) {
      Answer answer = post("/api/generate", "{'model':'m','prompt':'a'," + field + "}");
      assertThat(answer.status).isEqualTo(400);
      assertThat(answer.line(0).path("error").asText())
          .startsWith("field " + field.substring(0, field.indexOf(':')));
    }
  }

  @Test
  void refusesWhatTheEngineWouldIgnore() throws Exception {
    Engine engine = new Engine("organization_owner").attach();
    Map<String, String> fields =
        Map.of(
            "keep_alive", "'keep_alive':'0s'",
            "suffix", "'prompt':'a','suffix':'b'",
            "system", "'prompt':'a','raw':true,'system':'b'",
            "logprobs", "'prompt':'a','raw':true,'logprobs':true",
            "format", "'prompt':'a','raw':true,'format':'json'",
            "typical_p", "'prompt':'a','Options':{'typical_p':0.5}",
            "repeat_last_n", "'prompt':'a','options':{'repeat_last_n':8,'repeat_penalty':2}");

    for (Map.Entry<String, String> field : fields.entrySet()) {
      Answer answer = post("/api/generate", "{'model':'m'," + field.getValue() + "}");
      assertThat(answer.status).as(field.getKey()).isEqualTo(400);
      assertThat(answer.text).contains("field '" + field.getKey());
    }
    assertThat(engine.received).isEmpty();

    String neutral =
        ",'options':{'typical_p':1,'mirostat':2,'repeat_last_n':64,'repeat_penalty':1.1}";
    assertThat(post("/api/chat", HELLO.formatted(neutral)).status).isEqualTo(200);
  }

  @Test
  void givesAnUnknownEngineABegunAnswerOnlyIfTheClientSaysSo() throws Exception {
    new Engine("other").attach();
    String begun = "{'model':'m','messages':[{'role':'assistant','content':'a'}]%s}";

    assertThat(post("/api/chat", begun.formatted("")).text).contains("may not continue");
    assertThat(post("/api/chat", begun.formatted(",'continue_final_message':true")).status)
        .isEqualTo(200);
  }

  @Test
  void leadsAResponseIdBackToItsEngineAfterARestart() throws Exception {
    List<Engine> both = List.of(new Engine("vllm").attach(), new Engine("vllm").attach());
    both.forEach(engine -> engine.answers("200 OK", "{'id':'resp_1'}"));
    for (String tenant : List.of("", "clinic")) {
      requester = FakeRequester.of(tenant);
      both.forEach(engine -> engine.received = "");
      String id = post("/v1/responses", "{'model':'m'}").line(0).path("id").asText();
      Engine keeper = both.get(both.get(0).received.isEmpty() ? 1 : 0);
      startNode();
      // An engine that is attached again comes last among equals.
      both.get(1 - both.indexOf(keeper)).attach();
      keeper.attach();

      assertThat(ResponseOrigin.inId(id).map(ResponseOrigin::model)).contains("m");
      assertThat(post("/v1/responses", "{'model':'m','previous_response_id':'" + id + "'}").status)
          .isEqualTo(200);
      assertThat(keeper.body().path("previous_response_id").asText()).isEqualTo("resp_1");
      for (String call : List.of("GET ", "DELETE ", "POST /cancel", "GET /input_items?limit=1")) {
        String[] parts = call.split(" ", -1);
        assertThat(send(parts[0], "/v1/responses/" + id + parts[1], "").line(0).path("id").asText())
            .isEqualTo(id);
        assertThat(keeper.received).startsWith(parts[0] + " /v1/responses/resp_1" + parts[1] + " ");
      }
      requester = FakeRequester.of("shop");
      assertThat(send("GET", "/v1/responses/" + id, "").status).isEqualTo(404);
    }
  }

  @Test
  void pagesThroughATenantsInputItemsAndPassesOnAnUnknownId() throws Exception {
    requester = FakeRequester.of("clinic");
    Engine engine = new Engine("vllm").attach();
    engine.answers("200 OK", "{'id':'resp_1'}");
    String path =
        "/v1/responses/" + post("/v1/responses", "{'model':'m'}").line(0).path("id").asText();
    engine.answers("200 OK", "{'data':[{'id':'msg_1'}],'last_id':'msg_1'}");

    Answer page = send("GET", path + "/input_items", "");
    send("GET", path + "/input_items?after=" + page.line(0).path("last_id").asText(), "");

    assertThat(page.text).doesNotContain("msg_1");
    assertThat(engine.received).contains("input_items?after=msg_1 ");
    engine.answers("404 Not Found", "{'error':{'message':'gone'}}");
    Answer unknown = send("GET", path, "");
    assertThat(unknown.status).isEqualTo(404);
    assertThat(unknown.text).contains("gone");
  }
}

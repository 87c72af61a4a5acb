// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rhizome.gossip.Residency;
import io.rhizome.node.Patience;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.executor.Executor.Cancellable;
import io.rhizome.node.mesh.members.EngineResidency;
import io.rhizome.node.protocol.RequestHead;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.node.serving.api.json.InferRequestReader;
import io.rhizome.node.serving.api.json.OpenInferenceJson;
import io.rhizome.node.serving.engine.EnginePaths;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.ingress.Sender;
import io.rhizome.node.serving.ports.rest.ScriptedEngines.Call;
import io.rhizome.node.serving.response.Response;
import io.rhizome.node.serving.response.ResponseListener;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Requests of the Open Inference Protocol for the models of engines. */
@Timeout(Patience.LIMIT_SECONDS)
@Tag("slow")
class BridgedRequestsTest {
  private static final String PROMPT =
      "{'name':'text_input','datatype':'BYTES','shape':[1],'data':['Hi']}";
  private static final String STREAM =
      ",{'name':'stream','datatype':'BOOL','shape':[1],'data':[true]}";
  private static final String TENSOR = "{'name':'x','datatype':'INT8','shape':[2],'data':[1,2]}";
  private static final String TOKEN = json("data: {'choices':[{'text':' a'}]}\n\n");
  private static final String END =
      json(
          "data: {'choices':[],'usage':{'prompt_tokens':5,'completion_tokens':7}}\n\ndata: [DONE]\n\n");

  @AutoClose private final RestFixture node = new RestFixture();

  private final class Client implements ResponseListener.Unary {
    final CompletableFuture<ModelInferResponse> last = new CompletableFuture<>();
    final CompletableFuture<ServingError> error = new CompletableFuture<>();
    final List<String> parts = new ArrayList<>();
    final List<Runnable> unsent = new ArrayList<>();
    final Cancellable running;

    Client(String model, String inputs) throws Exception {
      this(model, "", inputs);
    }

    Client(String model, String version, String inputs) throws Exception {
      byte[] message =
          InferRequestReader.read(json("{'id':'r','inputs':[" + inputs + "]}").getBytes(UTF_8))
              .request()
              .setModelName(model)
              .setModelVersion(version)
              .build()
              .toByteArray();
      running =
          node.ingress.infer(
              new Sender.JobItem("acme", "", Long.MAX_VALUE / 4, request -> new TreeSet<>()),
              message,
              0,
              (part, onSent) -> {
                parts.add(text(part));
                unsent.add(onSent);
              },
              this);
    }

    @Override
    public void onResponse(Response response) {
      try {
        last.complete(response.tensors());
      } catch (IOException e) {
        last.completeExceptionally(e);
      }
    }

    @Override
    public void onFailed(ServingError failure) {
      error.complete(failure);
      last.completeExceptionally(new AssertionError(failure));
    }
  }

  private static String json(String text) {
    return text.replace('\'', '"');
  }

  private static String text(ModelInferResponse response) {
    return response.getRawOutputContents(0).substring(4).toStringUtf8();
  }

  private Call answer(int status, String body) throws InterruptedException {
    Call call = node.engines.next();
    call.begin(status, "");
    call.send(body);
    call.reply.onCompleted();
    return call;
  }

  @BeforeEach
  void attachTriton() {
    node.policy.put("Tenant", "acme", json("{'tokensPerMinute':10}"));
    node.engines.offered.add(
        EngineResidency.asOpenInference(
            new Residency("triton", 1, "0".repeat(64), Residency.State.READY)));
  }

  @Test
  void passesTheVersionsOfAServerOnInBothDirections() throws Exception {
    var metadata = node.begin(node.to("/v2/models/triton").build());
    answer(200, json("{'versions':['3']}"));
    assertThat(RestFixture.json(metadata.get()).path("versions")).hasToString(json("['3']"));

    Client client = new Client("triton", "3", TENSOR);
    assertThat(answer(200, json("{'outputs':[" + TENSOR + "]}")).request.path())
        .isEqualTo("/v2/models/triton/versions/3/infer");
    assertThat(client.last.get().getModelVersion()).isEqualTo("3");
  }

  @Test
  void generatesTextAfterThePromptAndChargesTheTenant() throws Exception {
    String sampling =
        ",{'name':'sampling_parameters','datatype':'BYTES','shape':[1],'data':['{\\'top_p\\':\\'0.5\\'}']}";
    Client client = new Client(ScriptedEngines.MODEL, PROMPT + sampling);
    assertThat(answer(200, TOKEN + TOKEN + END).body())
        .contains(json("'top_p':0.5"), json("'prompt':'Hi'"));
    assertThat(text(client.last.get())).isEqualTo("Hi a a");
    assertThat(new Client(ScriptedEngines.MODEL, PROMPT).error.get().message())
        .contains("used up its 10 tokens");
  }

  @Test
  void readsOnlyAsFastAsPartsAreSentAndStopsOnCancellation() throws Exception {
    Client client = new Client(ScriptedEngines.MODEL, PROMPT + STREAM);
    Call call = node.engines.next();
    call.begin(200, "");
    for (int i = 0; i < 4; i++) {
      call.send(TOKEN);
    }
    assertThat(client.parts).hasSize(4).containsOnly(" a");
    assertThat(call.wanted.availablePermits()).isZero();
    client.unsent.get(0).run();
    assertThat(call.wanted.availablePermits()).isOne();
    client.running.cancel();
    assertThat(call.cancelled.getCount()).isZero();
    assertThat(client.error.get().code()).isEqualTo(ErrorCode.CANCELLED);
  }

  @Test
  void reportsAnAnswerThatIsRefusedFailsOrEndsEarly() throws Exception {
    node.policy.put("Tenant", "acme", "{}");
    assertThat(errorAfter(400, "no")).isEqualTo(ErrorCode.INVALID);
    assertThat(errorAfter(200, json("data: {'error':'oom'}\n\n")))
        .isEqualTo(ErrorCode.MODEL_FAILED);
    assertThat(errorAfter(200, TOKEN)).isEqualTo(ErrorCode.MAY_HAVE_RUN);
  }

  private ErrorCode errorAfter(int status, String body) throws Exception {
    Client client = new Client(ScriptedEngines.MODEL, PROMPT + STREAM);
    answer(status, body);
    return client.error.get().code();
  }

  @Test
  void namesAWrongInput() throws Exception {
    assertThat(new Client(ScriptedEngines.MODEL, TENSOR).error.get().message())
        .contains("no input 'x'", "text_input");
    assertThat(
            new Client(ScriptedEngines.MODEL, TENSOR.replace("'x'", "'text_input'"))
                .error
                .get()
                .message())
        .contains("one element of BYTES");
  }

  @Test
  void findsAPromptAmongOtherInputs() throws Exception {
    byte[] message =
        InferRequestReader.read(json("{'inputs':[" + TENSOR + "," + PROMPT + "]}").getBytes(UTF_8))
            .request()
            .build()
            .toByteArray();
    assertThat(RequestHead.hasInput(message, ByteString.copyFromUtf8("text_input"))).isTrue();
    assertThat(RequestHead.hasInput(message, ByteString.copyFromUtf8("y"))).isFalse();
  }

  @Test
  void convertsTensorsForAnAttachedServer() throws Exception {
    Client client = new Client("triton", TENSOR);
    Call call = answer(200, json("{'model_name':'own','outputs':[" + TENSOR + "]}"));
    assertThat(call.request.path()).isEqualTo("/v2/models/triton/infer");
    assertThat(call.body()).endsWith(json("'inputs':[" + TENSOR + "]}"));
    assertThat(client.last.get().getId()).isEqualTo("r");
    assertThat(client.last.get().getRawOutputContents(0).toByteArray()).containsExactly(1, 2);
  }

  @Test
  void passesBinaryTensors() throws Exception {
    Client client = new Client("triton", TENSOR.replace("INT8", "FP16"));
    Call call = node.engines.next();
    assertThat(call.request.headers())
        .containsEntry(
            OpenInferenceJson.JSON_BYTES, Integer.toString(call.request.body().length - 4));
    String head =
        json(
            "{'outputs':["
                + TENSOR.replace("'data':[1,2]", "'parameters':{'binary_data_size':2}")
                + "]}");
    call.reply.onHead(200, Map.of(OpenInferenceJson.JSON_BYTES, Integer.toString(head.length())));
    call.send(head + "ab");
    call.reply.onCompleted();
    assertThat(client.last.get().getRawOutputContents(0).toStringUtf8()).isEqualTo("ab");
  }

  /** As KServe 0.21.0 and MLServer 1.7.1 describe a Python model. */
  @Test
  void sendsAnImageInBase64ToAServerThatNamesNoPlatform() throws Exception {
    var response = node.begin(image());
    answer(200, json("{'name':'own','platform':'','inputs':[],'outputs':[]}"));

    assertThat(answer(200, json("{'outputs':[" + TENSOR + "]}")).body())
        .contains("input-0", json("'content_type':'base64'"), json("['/9g=']"));
    assertThat(response.get().statusCode()).isEqualTo(200);
  }

  @Test
  void sendsAnImageAsBinaryDataToTriton() throws Exception {
    var response = node.begin(image());
    answer(
        200,
        json("{'platform':'ensemble','inputs':[{'name':'raw','datatype':'BYTES','shape':[-1]}]}"));

    assertThat(answer(200, json("{'outputs':[" + TENSOR + "]}")).body())
        .contains("raw", "binary_data_size");
    assertThat(response.get().statusCode()).isEqualTo(200);
  }

  private HttpRequest image() {
    return node.to("/v2/models/triton/infer")
        .header("content-type", "image/jpeg")
        .POST(HttpRequest.BodyPublishers.ofByteArray(new byte[] {-1, -40}))
        .build();
  }

  @Test
  void answersKServesFirstProtocolForAModelOfTheMesh() throws Exception {
    assertThat(predict("echo", "{'instances':[1,2.5,null]}"))
        .isEqualTo(json("{'predictions':[1.0,2.5,'NaN']}"));
    assertThat(
            predict(
                "minilm",
                "{'instances':['a',{'text':'b'},{'b64':'Yw=='},{'data':{'b64':'Yw=='}}]}"))
        .isEqualTo(json("{'predictions':[[0.0,0.5],[1.0,0.5],[2.0,0.5],[3.0,0.5]]}"));
    assertThat(predict("echo", "{'instances':[]}")).contains("instances is missing or empty");
    assertThat(predict("echo", "{'instances':[1,[2]]}")).contains("differ in length or depth");
    assertThat(predict("echo", "{'instances':[{'a':1,'b':2}]}")).contains("one value for each");
    assertThat(predict("echo", "{'instances':[[1")).contains("error");
  }

  private String predict(String model, String body) throws Exception {
    return new String(
        node.post("/v1/models/" + model + ":predict", json(body).getBytes(UTF_8)).body(), UTF_8);
  }

  @Test
  void namesTheModelOfAPredictionAsItsEngineDoes() throws Exception {
    EngineRequest request =
        new EngineRequest("POST", "/v1/models/alias:predict", Map.of(), new byte[1]);

    assertThat(EnginePaths.allows(request, List.of())).isTrue();
    assertThat(request.withModel("own").path()).isEqualTo("/v1/models/own:predict");
  }

  @Test
  void listsTheTensorsOfAnAttachedServer() throws Exception {
    var response = node.begin(node.to("/v2/models/triton").build());
    answer(200, json("{'name':'own','inputs':[" + TENSOR + "]}"));
    assertThat(RestFixture.json(response.get()).at("/inputs/0/datatype").asText())
        .isEqualTo("INT8");
  }

  @Test
  void endsARestRequestAtItsOwnTimeout() throws Exception {
    byte[] body = json("{'inputs':[" + TENSOR + "],'parameters':{'timeout':1000}}").getBytes(UTF_8);
    assertThat(InferRequestReader.timeoutMicros(body, 1_000)).isEqualTo(1000);
    assertThat(InferRequestReader.timeoutMicros(body, body.length - 3)).isZero();
    assertThat(node.post("/v2/models/triton/infer", body).statusCode()).isEqualTo(504);
  }
}

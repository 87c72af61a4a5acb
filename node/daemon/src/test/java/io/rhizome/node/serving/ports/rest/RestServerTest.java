// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest;

import static io.rhizome.node.Patience.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.node.Patience;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.store.Datatype;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.http.HttpClient;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class RestServerTest {
  private static final String INFER = "/v2/models/echo/infer";
  private static final String JSON_BYTES = "Inference-Header-Content-Length";
  private static final byte[] GOOD = body("[1,2,3]", 3);

  @AutoClose private static final RestFixture node = new RestFixture();

  @BeforeEach
  void answerWell() {
    node.executor.answerWell();
  }

  @Test
  void answersEveryPathThatTheProtocolHas() throws Exception {
    for (String path :
        List.of(
            "/v2/health/live",
            "/v2/health/ready",
            "/v2/models/echo/ready",
            "/v2/models/echo/versions/3/ready")) {
      assertThat(node.get(path).statusCode()).as(path).isEqualTo(200);
    }
    assertThat(json("/v2/health/ready").toString()).isEqualTo("{\"live\":true,\"ready\":true}");
    assertThat(json("/v2/models/echo/ready").toString())
        .isEqualTo("{\"name\":\"echo\",\"ready\":true}");
    assertThat(json("/v2/models").toString())
        .isEqualTo("{\"models\":[\"echo\",\"eye\",\"minilm\"]}");
    assertThat(json("/v2").path("version").asText()).isEqualTo("1.2.3");
    for (String model : List.of("/v2/models/echo", "/v2/models/echo/versions/3")) {
      assertThat(json(model).at("/inputs/0").toString())
          .isEqualTo("{\"name\":\"x\",\"datatype\":\"FP32\",\"shape\":[-1]}");
      assertThat(json(model + "/config").at("/input/0/data_type").asText()).isEqualTo("TYPE_FP32");
      assertThat(json(model + "/config").at("/parameters/batching/string_value").asText())
          .startsWith("undecided");
      assertThat(json(model + "/stats").at("/model_stats/0/name").asText()).isEqualTo("echo");
    }
    assertThat(json("/v2/models/stats").has("model_stats")).isTrue();
    HttpResponse<byte[]> index = node.post("/v2/repository/index", new byte[0]);
    assertThat(RestFixture.json(index).get(0).toString())
        .isEqualTo("{\"name\":\"echo\",\"version\":\"3\",\"state\":\"READY\",\"reason\":\"\"}");
  }

  @Test
  @Tag("slow")
  void blamesTheMeshAndNotTheClientIfNoAnswerComes() throws Exception {
    try (RestFixture hasty = new RestFixture(HttpClient.Version.HTTP_1_1, Duration.ofSeconds(1))) {
      hasty.pipelines = new CompletableFuture<>();

      HttpResponse<byte[]> answer = hasty.get("/admin/v1/pipelines");

      assertThat(answer.statusCode()).isEqualTo(503);
      assertThat(RestFixture.json(answer).toString()).contains("the mesh did not answer in time");
    }
  }

  @Test
  void loadsAndUnloadsModelsAsTritonsClientsAsk() throws Exception {
    String model = "/v2/repository/models/echo";
    assertThat(node.post(model + "/load", new byte[0]).statusCode()).isEqualTo(200);
    byte[] tritons = "{\"parameters\":{\"unload_dependents\":false}}".getBytes(UTF_8);
    JsonNode unloaded = RestFixture.json(node.post(model + "/unload", tritons));
    assertThat(unloaded.toString()).isEqualTo("{\"name\":\"echo\",\"unload\":true}");
    assertThat(node.changed).containsExactly("echo", "echo");

    byte[] config = "{\"parameters\":{\"config\":\"{}\"}}".getBytes(UTF_8);
    assertError(node.post(model + "/load", config), 400, "parameters.config");
    assertError(node.get(model + "/load"), 405, "GET");
  }

  @Test
  void reportsTheServingNodeAndPath() throws Exception {
    JsonNode answer = RestFixture.json(node.post(INFER, GOOD));

    assertThat(answer.at("/outputs/0/data").toString()).isEqualTo("[1.0,2.0,3.0]");
    assertThat(answer.at("/parameters/rhizome_served_by").asText()).isNotEmpty();
    assertThat(answer.at("/parameters/rhizome_path").asText())
        .isEqualTo(answer.at("/parameters/rhizome_served_by").asText());
  }

  @Test
  void tellsPagesOfOtherOriginsWhereTheTimeWent() throws Exception {
    HttpResponse<byte[]> answer = node.post(INFER, GOOD, "Origin", "https://app.example");

    RestFixture.assertTimed(answer);
    assertThat(answer.headers().firstValue("access-control-expose-headers").orElseThrow())
        .contains("server-timing");
    RestFixture.assertTimed(
        node.post("/v1/models/echo:predict", "{\"instances\":[1]}".getBytes(UTF_8)));
  }

  @Test
  void anUnreadyNodeAnswers503WithRetryAfter() throws Exception {
    node.ready(false);
    try {
      HttpResponse<byte[]> answer = node.get("/v2/health/ready");

      assertError(answer, 503, "draining");
      assertThat(answer.headers().firstValue("retry-after")).contains("1");
      assertThat(node.get("/v2/health/live").statusCode()).isEqualTo(200);
    } finally {
      node.ready(true);
    }
  }

  @Test
  void mapsEveryFailureToAStatusAndMessage() throws Exception {
    assertError(node.post(INFER, "{".getBytes(UTF_8)), 400, "JSON");
    assertError(node.post(INFER, body("[1,2]", 3)), 400, "inputs[0].data");
    assertError(node.post("/v2/models/echo/versions/x/infer", GOOD), 400, "model_version");
    assertError(node.post("/v2/models/nope/infer", GOOD), 404, "nope");
    assertError(node.post("/v2/models/echo/versions/9/infer", GOOD), 404, "9");
    assertError(node.get("/v2/models/nope"), 404, "nope");
    assertError(node.get("/v2/models/nope/stats"), 404, "nope");
    assertError(node.get("/v2/models/nope/ready"), 404, "nope");
    assertError(node.get("/v2/nothing"), 404, "/v2/nothing");
    assertError(node.get(INFER), 405, "GET");
    assertError(node.post("/v2", GOOD), 405, "POST");
    assertError(node.post("/v2/repository/index", "[]".getBytes(UTF_8)), 400, "object");
    assertError(failing(Code.INVALID_ARGUMENT), 400, "of a model");
    assertError(failing(Code.MODEL_FAILED), 500, "of a model");
    HttpResponse<byte[]> overloaded = failing(Code.OVERLOADED);
    assertError(overloaded, 429, "of a model");
    assertThat(overloaded.headers().firstValue("retry-after")).contains("1");
    HttpResponse<byte[]> unavailable = failing(Code.NOT_LOADED);
    assertError(unavailable, 503, "echo");
    assertThat(unavailable.headers().firstValue("retry-after")).contains("1");
  }

  private static HttpResponse<byte[]> failing(Code code) throws Exception {
    node.executor.failure = new InferenceException(code, "the failure of a model");
    return node.post(INFER, GOOD);
  }

  @Test
  void enforcesARequestsTimeout() throws Exception {
    node.executor.hangs = true;
    String body =
        new String(GOOD, UTF_8).replaceFirst("\\{", "{\"parameters\":{\"timeout\":50000},");

    assertError(node.post(INFER, body.getBytes(UTF_8)), 504, "deadline");
  }

  @Test
  void aMalformedModelOutputYields500() throws Exception {
    node.executor.brokenAnswers = true;

    assertError(node.post(INFER, GOOD), 500, "output 'x'");
  }

  @Test
  void floatsOf16BitsAreNumbersInJson() throws Exception {
    node.executor.answers = Datatype.BF16;

    JsonNode data = RestFixture.json(node.post(INFER, GOOD)).at("/outputs/0/data");

    assertThat(data).isNotEmpty().allMatch(JsonNode::isNumber);
  }

  @Test
  void nonUtf8ByteOutputsRequireABinaryResponse() throws Exception {
    node.executor.answers = Datatype.BYTES;
    byte[] jpeg = {(byte) 0xff, (byte) 0xd8, (byte) 0xff, 'x'};
    assertError(node.post("/v2/models/eye/infer", jpeg), 400, "binary_data_output");

    node.executor.answers = Datatype.FP32;
    String wanted =
        new String(GOOD, UTF_8)
            .replaceFirst("\\{", "{\"parameters\":{\"binary_data_output\":true},");
    HttpResponse<byte[]> answer = node.post(INFER, wanted.getBytes(UTF_8));
    assertThat(answer.statusCode()).isEqualTo(200);
    assertThat(answer.headers().firstValue(JSON_BYTES)).isPresent();
  }

  @Test
  void aLargeAnswerComesWholeAsJsonAndAsBinary() throws Exception {
    byte[] large = large();
    JsonNode json = RestFixture.json(node.post(INFER, large));
    assertThat(json.at("/outputs/0/data").size()).isEqualTo(50_000);

    String binary =
        new String(large, UTF_8)
            .replaceFirst("\\{", "{\"parameters\":{\"binary_data_output\":true},");
    HttpResponse<byte[]> answer = node.post(INFER, binary.getBytes(UTF_8));
    int head = Integer.parseInt(answer.headers().firstValue(JSON_BYTES).orElseThrow());
    assertThat(answer.body()).hasSize(head + 200_000);
    assertThat(answer.headers().firstValue("content-length")).contains("" + (head + 200_000));
  }

  @Test
  void binaryTensorsOfEveryDatatypePassAsTheyAre() throws Exception {
    byte[] raw = {5, 0, 0, 0, 'h', 'e', 'l', 'l', 'o'};
    for (Datatype datatype : List.of(Datatype.BYTES, Datatype.FP16, Datatype.BF16, Datatype.INT8)) {
      node.executor.answers = datatype;
      String head =
          "{\"inputs\":[{\"name\":\"x\",\"datatype\":\"%s\",\"shape\":[1],\"parameters\":{\"binary_data_size\":9}}],\"outputs\":[{\"name\":\"x\",\"parameters\":{\"binary_data\":true}}]}"
              .formatted(datatype);
      HttpResponse<byte[]> answer =
          node.post(
              INFER,
              BodyPublishers.concat(BodyPublishers.ofString(head), BodyPublishers.ofByteArray(raw)),
              JSON_BYTES,
              String.valueOf(head.length()));
      assertThat(answer.statusCode()).as(datatype.name()).isEqualTo(200);
      int json = Integer.parseInt(answer.headers().firstValue(JSON_BYTES).orElseThrow());
      assertThat(answer.body()).endsWith(raw).hasSize(json + raw.length);
    }
  }

  @Test
  void treatsABodyWithoutJsonAsTheRawInputTensor() throws Exception {
    byte[] floats = {0, 0, (byte) 0x80, 63, 0, 0, 0, 64};
    HttpResponse<byte[]> answer = node.post(INFER, floats, JSON_BYTES, "0");
    int json = Integer.parseInt(answer.headers().firstValue(JSON_BYTES).orElseThrow());
    assertThat(new String(answer.body(), 0, json, UTF_8)).contains("\"shape\":[2]");
    assertThat(answer.body()).endsWith(floats).hasSize(json + floats.length);

    byte[] text = "ab".getBytes(UTF_8);
    assertThat(node.post("/v2/models/eye/infer", text, JSON_BYTES, "0").body())
        .endsWith(2, 0, 0, 0, 'a', 'b');

    assertError(node.post(INFER, new byte[7], JSON_BYTES, "0"), 400, "7 bytes");
  }

  @Test
  void rejectsANegativeNumberOfClasses() throws Exception {
    String wanted =
        new String(GOOD, UTF_8)
            .replaceFirst(
                "\\{", "{\"outputs\":[{\"name\":\"x\",\"parameters\":{\"classification\":%d}}],");

    assertError(node.post(INFER, wanted.formatted(-3).getBytes(UTF_8)), 400, "classification");
    assertThat(node.post(INFER, wanted.formatted(0).getBytes(UTF_8)).statusCode()).isEqualTo(200);
  }

  @Test
  void anImageOrARecordingIsTheInputOfAModelThatTakesByteStrings() throws Exception {
    node.executor.answers = Datatype.UINT8;
    byte[] png = {(byte) 0x89, 'P', 'N', 'G', 13, 10, 26, 10};
    byte[] jpeg = {(byte) 0xff, (byte) 0xd8, (byte) 0xff, 'x'};

    for (String type : List.of("image/png", "application/x-www-form-urlencoded")) {
      JsonNode answer =
          RestFixture.json(node.post("/v2/models/eye/infer", png, "Content-Type", type));
      assertThat(answer.at("/outputs/0/name").asText()).as(type).isEqualTo("x");
      assertThat(answer.at("/outputs/0/shape").toString()).isEqualTo("[1]");
      assertThat(answer.at("/outputs/0/data").toString()).startsWith("[8,0,0,0,137,80,78,71,");
    }
    assertThat(node.post("/v2/models/eye/versions/3/infer", jpeg).statusCode()).isEqualTo(200);
    byte[] wav = "RIFF....WAVEfmt ".getBytes(UTF_8);
    assertThat(node.post("/v2/models/eye/infer", wav).statusCode()).isEqualTo(200);
    assertError(node.post(INFER, png), 400, "model 'echo' takes [x:FP32[-1]]");
    assertError(node.post("/v2/models/nope/infer", png), 404, "nope");
  }

  @Test
  void takesTheFilesOfAFormInTheirOrder() throws Exception {
    String part = "--b\r\nContent-Disposition: form-data; name=\"f\"%s\r\n\r\n%s\r\n";
    String form =
        part.formatted("; filename=a", "one")
            + part.formatted("", "note")
            + part.formatted("; filename=b", "two")
            + "--b--\r\n";

    node.executor.answers = Datatype.BYTES;
    HttpResponse<byte[]> answer =
        node.post(
            "/v2/models/eye/infer",
            form.getBytes(UTF_8),
            "Content-Type",
            "multipart/form-data; boundary=b");

    assertThat(RestFixture.json(answer).at("/outputs/0/data")).hasToString("[\"one\",\"two\"]");
  }

  @Test
  void allowsCorsOnlyForConfiguredOriginsAndLocalhost() throws Exception {
    for (String origin : List.of("https://app.example", "http://localhost:3000")) {
      HttpResponse<byte[]> preflight = preflight(origin);
      assertThat(preflight.statusCode()).isEqualTo(200);
      assertThat(preflight.headers().firstValue("access-control-allow-origin")).contains(origin);
      assertThat(preflight.headers().firstValue("access-control-allow-headers"))
          .contains("traceparent,rhizome-class");
      for (String path : List.of("/v2", "/v2/models/nope", "/nothing")) {
        HttpResponse<byte[]> answer = node.send(node.to(path).header("Origin", origin).build());
        assertThat(answer.headers().firstValue("access-control-allow-origin"))
            .as(path)
            .contains(origin);
      }
    }
    assertError(preflight("https://elsewhere.example"), 403, "http.corsOrigins");
  }

  private static HttpResponse<byte[]> preflight(String origin) throws Exception {
    return node.send(
        node.to(INFER)
            .method("OPTIONS", BodyPublishers.noBody())
            .header("Origin", origin)
            .header("Access-Control-Request-Method", "POST")
            .header("Access-Control-Request-Headers", "traceparent,rhizome-class")
            .build());
  }

  /**
   * Threat model: a caller of an open port cannot "call the REST port from another site's web
   * page".
   */
  @Test
  void rejectsForeignOriginsAndHostsOnALoopbackPort() throws Exception {
    assertError(node.post(INFER, GOOD, "Origin", "https://elsewhere.example"), 403, "corsOrigins");
    assertError(node.post("/v1/jobs?id=a", GOOD, "Origin", "null"), 403, "pages of 'null'");
    assertThat(node.post(INFER, GOOD, "Origin", "https://app.example").statusCode()).isEqualTo(200);
    assertThat(node.post(INFER, GOOD, "Origin", "http://localhost:3000").statusCode())
        .isEqualTo(200);
    // DNS rebinding can point a foreign host name at this port.
    assertThat(statusFor("elsewhere.example:8000")).isEqualTo("403");
    for (String host : List.of("localhost", "127.0.0.1:8000", "[::1]:8000", "app.example")) {
      assertThat(statusFor(host)).as(host).isEqualTo("200");
    }
  }

  private static String statusFor(String host) throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), node.port())) {
      String request = "GET /v2/health/live HTTP/1.1\r\nHost: %s\r\n\r\n".formatted(host);
      socket.getOutputStream().write(request.getBytes(UTF_8));
      byte[] answer = socket.getInputStream().readNBytes("HTTP/1.1 200".length());
      return new String(answer, UTF_8).substring("HTTP/1.1 ".length());
    }
  }

  @Test
  void refusesAWrongHeaderLengthOrEncoding() throws Exception {
    for (String length : List.of("-1", "x", "99999", "1e3")) {
      assertError(node.post(INFER, GOOD, JSON_BYTES, length), 400, JSON_BYTES);
    }
    assertError(node.post(INFER, GOOD, "Content-Encoding", "br"), 400, "Content-Encoding");
    assertError(node.post(INFER, GOOD, "Content-Encoding", "gzip"), 400, "Content-Encoding");
  }

  @Test
  void decompressesBodiesAndCompressesLargeResponsesIfAccepted() throws Exception {
    byte[] body = body("[" + "1,".repeat(999) + "1]", 1000);
    for (String encoding : List.of("gzip", "deflate")) {
      HttpResponse<byte[]> answer =
          node.post(
              INFER,
              packed(body, encoding),
              "Content-Encoding",
              encoding,
              "Accept-Encoding",
              "gzip");
      assertThat(answer.statusCode()).as(encoding).isEqualTo(200);
      assertThat(answer.headers().firstValue("content-encoding")).contains("gzip");
      try (InputStream unpacked = new GZIPInputStream(new ByteArrayInputStream(answer.body()))) {
        assertThat(new String(unpacked.readAllBytes(), UTF_8)).contains("\"shape\":[1000]");
      }
    }
  }

  @Test
  void neverCompressesMetadata() throws Exception {
    HttpResponse<byte[]> answer =
        node.send(node.to("/openapi.json").header("Accept-Encoding", "gzip, deflate").build());

    // Triton's asynchronous client accepts packed metadata, but cannot read it.
    assertThat(answer.headers().firstValue("content-encoding")).isEmpty();
    assertThat(RestFixture.json(answer).has("paths")).isTrue();
  }

  @Test
  void rejectsOversizedBodiesWithAMessageInEveryEncoding() throws Exception {
    byte[] large = new byte[RestFixture.MAX_BYTES + 1];
    assertError(node.post(INFER, large), 413, "request.maxBytes");
    assertError(
        node.post(INFER, BodyPublishers.ofInputStream(() -> new ByteArrayInputStream(large))),
        413,
        "request.maxBytes");
    byte[] bomb = packed(new byte[64 << 20], "gzip");
    assertThat(bomb.length).isLessThan(RestFixture.MAX_BYTES);
    assertError(node.post(INFER, bomb, "Content-Encoding", "gzip"), 413, "request.maxBytes");
    assertError(node.post("/v2/repository/index", large), 413, "65536");
    assertThat(node.post(INFER, GOOD).statusCode()).isEqualTo(200);
  }

  @Test
  void servesMetricsInThePrometheusTextFormat() throws Exception {
    HttpResponse<byte[]> answer = node.get("/metrics");

    assertThat(answer.statusCode()).isEqualTo(200);
    assertThat(answer.headers().firstValue("content-type"))
        .contains("text/plain; version=0.0.4; charset=utf-8");
    assertThat(new String(answer.body(), UTF_8)).isEqualTo(RestFixture.METRICS);
  }

  @Test
  void speaksHttp2InPlainTextToo() throws Exception {
    try (RestFixture second = new RestFixture(HttpClient.Version.HTTP_2)) {
      assertThat(second.post(INFER, GOOD).version()).isEqualTo(HttpClient.Version.HTTP_2);
      byte[] large = new byte[RestFixture.MAX_BYTES + 1];
      assertError(second.post(INFER, large), 413, "request.maxBytes");
      assertError(second.post(INFER, GOOD, "Content-Encoding", "gzip"), 400, "Content-Encoding");
      assertError(second.get("/v2/nothing"), 404, "/v2/nothing");
      assertThat(second.post(INFER, GOOD).statusCode()).isEqualTo(200);
    }
  }

  @Test
  void completesRunningRequestsBeforeShutdown() throws Exception {
    try (RestFixture leaving = new RestFixture()) {
      leaving.executor.hangs = true;
      CompletableFuture<HttpResponse<byte[]>> answer = leaving.begin(INFER, GOOD);
      Runnable finish = leaving.executor.waiting.poll(Patience.LIMIT_SECONDS, TimeUnit.SECONDS);
      CompletableFuture<Void> drained =
          CompletableFuture.runAsync(() -> {
            try {
              leaving.drain();
            } catch (InterruptedException e) {
              throw new IllegalStateException(e);
            }
          });
      await()
          .alias("later requests to be sent elsewhere")
          .untilAsserted(() -> assertError(leaving.get("/v2"), 503, "draining"));
      assertThat(drained).isNotDone();

      assertThat(finish).isNotNull();
      finish.run();

      assertThat(answer.get(Patience.LIMIT_SECONDS, TimeUnit.SECONDS).statusCode()).isEqualTo(200);
      drained.get(Patience.LIMIT_SECONDS, TimeUnit.SECONDS);
    }
  }

  @Test
  void partialBodiesCountAgainstTheInFlightMemoryBudget() throws Exception {
    int half = RestFixture.MAX_BYTES / 2;
    List<Socket> slow = new ArrayList<>();
    try {
      for (int i = 0; i < 3; i++) {
        slow.add(beginBody(half));
      }
      await().until(() -> node.memory.held() >= 3L * half);
    } finally {
      for (Socket socket : slow) {
        socket.close();
      }
    }
    await().until(() -> node.memory.held() == 0);
  }

  private static byte[] large() {
    return body("[" + "1,".repeat(49_999) + "1]", 50_000);
  }

  /** Sends part of a body and then stalls. */
  private static Socket beginBody(int bytes) throws IOException {
    Socket socket = new Socket(InetAddress.getLoopbackAddress(), node.port());
    OutputStream out = socket.getOutputStream();
    String head =
        "POST %s HTTP/1.1\r\nHost: localhost\r\nContent-Length: %d\r\n\r\n"
            .formatted(INFER, RestFixture.MAX_BYTES);
    out.write(head.getBytes(UTF_8));
    out.write(new byte[bytes]);
    out.flush();
    return socket;
  }

  private static JsonNode json(String path) throws Exception {
    HttpResponse<byte[]> answer = node.get(path);
    assertThat(answer.statusCode()).as(path).isEqualTo(200);
    return RestFixture.json(answer);
  }

  private static void assertError(HttpResponse<byte[]> answer, int status, String word)
      throws IOException {
    String body = new String(answer.body(), UTF_8);
    assertThat(answer.statusCode()).as(body).isEqualTo(status);
    assertThat(answer.headers().firstValue("content-type")).contains("application/json");
    assertThat(answer.headers().firstValue("rhizome-reason")).isPresent();
    JsonNode json = RestFixture.json(answer);
    assertThat(json.size()).isEqualTo(1);
    assertThat(json.path("error").asText()).contains(word);
  }

  private static byte[] packed(byte[] body, String encoding) throws IOException {
    ByteArrayOutputStream packed = new ByteArrayOutputStream();
    try (OutputStream out =
        encoding.equals("gzip") ? new GZIPOutputStream(packed) : new DeflaterOutputStream(packed)) {
      out.write(body);
    }
    return packed.toByteArray();
  }

  private static byte[] body(String data, int elements) {
    return "{\"inputs\":[{\"name\":\"x\",\"datatype\":\"FP32\",\"shape\":[%d],\"data\":%s}]}"
        .formatted(elements, data)
        .getBytes(UTF_8);
  }

  @Test
  void onlyTheConfigurationOfAModelOfImageFilesNamesItsSteps() throws Exception {
    assertThat(json("/v2/models/eye/config").at("/parameters/preprocess/string_value").asText())
        .isEqualTo("decode(gray) resize(8,8)");
    assertThat(json("/v2/models/minilm/config").path("parameters").has("preprocess")).isFalse();
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.NodeState;
import io.rhizome.gossip.Residency;
import io.rhizome.node.policy.access.Role;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Every HTTP route that names a model, while that model's holders are away. */
final class AbsentModelsTest {
  private static final RestFixture NODE = new RestFixture();
  private static final String STRANGER = NODE.policy.key("stranger", Role.CLIENT);
  private static final String ENGINE_DIGEST = "656e67696e650000" + "0".repeat(48);

  /** A request in which {@code NAME} stands for the model; a GET if the body is empty. */
  record Call(String path, String contentType, String body) {
    static Call json(String path, String body) {
      return new Call(path, "application/json", body);
    }

    HttpResponse<byte[]> send(String model, String... headers) throws Exception {
      HttpRequest.Builder request =
          NODE.to(path.replace("NAME", model)).header("Content-Type", contentType);
      if (headers.length > 0) {
        request.headers(headers);
      }
      String text = body.replace("NAME", model);
      return NODE.send(
          (text.isEmpty() ? request : request.POST(BodyPublishers.ofString(text))).build());
    }
  }

  static Stream<Call> calls() {
    String tensor =
        "{\"inputs\":[{\"name\":\"x\",\"datatype\":\"FP32\",\"shape\":[1],\"data\":[1]}]}";
    String form =
        "--b\r\nContent-Disposition: form-data; name=\"image\"; filename=\"a\"\r\n\r\nx\r\n--b--\r\n";
    return Stream.of(
            Stream.of("", "/ready", "/config", "/stats", "/versions/1")
                .map(end -> Call.json("/v2/models/NAME" + end, "")),
            Stream.of(
                    "/v1/chat/completions",
                    "/v1/embeddings",
                    "/v1/messages",
                    "/api/chat",
                    "/api/show")
                .map(path -> Call.json(path, "{\"model\":\"NAME\",\"input\":\"a\"}")),
            Stream.of(
                Call.json("/v1/models/NAME", ""),
                Call.json("/v2/models/NAME/infer", tensor),
                new Call("/v2/models/NAME/infer", "image/png", "x"),
                new Call("/v1/vision/custom/NAME", "multipart/form-data; boundary=b", form)))
        .flatMap(calls -> calls);
  }

  @BeforeAll
  static void loseTwoSites() {
    Residency file = new Residency("far", 1, "1".repeat(64), Residency.State.READY);
    Residency chat = new Residency("far-chat", 1, ENGINE_DIGEST, Residency.State.READY);
    Residency unloaded = new Residency("unloaded", 1, "2".repeat(64), Residency.State.STORED);
    NODE.absent.add(member("north", Member.Status.DEAD, file, chat, unloaded));
    NODE.absent.add(member("south", Member.Status.LEFT, file, chat));
    NODE.policy.put("Tenant", "stranger", "{\"models\":[\"echo\"]}");
    NODE.policy.put("Model", "prod", "{\"model\":\"far\",\"versions\":[1]}");
    NODE.policy.put("Model", "declared", "{\"versions\":[1]}");
  }

  private static Member member(String site, Member.Status status, Residency... models) {
    Endpoint address = new Endpoint("127.0.0.1", 1);
    NodeState state =
        new NodeState(address, address, new TreeMap<>(Map.of("site", site)), List.of(models));
    return new Member(NodeId.ofPublicKey(site.getBytes(UTF_8)), status, 1, state, -1);
  }

  @AfterAll
  static void stop() {
    NODE.close();
  }

  @ParameterizedTest
  @MethodSource("calls")
  void namesTheSitesAndAsksToTryAgain(Call call) throws Exception {
    for (String model : List.of("far", "far-chat", "prod")) {
      HttpResponse<byte[]> answer = call.send(model);

      assertThat(answer.body()).asString(UTF_8).contains("at sites north, south");
      assertThat(answer.statusCode()).isEqualTo(503);
      assertThat(answer.headers().firstValue("retry-after")).isPresent();
    }
  }

  @ParameterizedTest
  @MethodSource("calls")
  void countsAModelThatPolicyNamesAsKnown(Call call) throws Exception {
    assertThat(call.send("declared").statusCode()).isEqualTo(503);
  }

  @ParameterizedTest
  @MethodSource("calls")
  void knowsAModelThatAnAbsentNodeOnlyStored(Call call) throws Exception {
    assertThat(call.send("unloaded").statusCode()).isEqualTo(503);
  }

  @ParameterizedTest
  @MethodSource("calls")
  void doesNotFindAModelThatNeverExisted(Call call) throws Exception {
    assertThat(call.send("nothing").statusCode()).isEqualTo(404);
  }

  @ParameterizedTest
  @MethodSource("calls")
  void treatsAnotherTenantsModelLikeAnUnknownOne(Call call) throws Exception {
    HttpResponse<byte[]> known = call.send("far", "x-api-key", STRANGER);
    HttpResponse<byte[]> unknown = call.send("nothing", "x-api-key", STRANGER);

    assertThat(known.statusCode()).isEqualTo(unknown.statusCode()).isIn(403, 404);
    assertThat(new String(known.body(), UTF_8).replace("'far'", "'nothing'"))
        .isEqualTo(new String(unknown.body(), UTF_8));
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.policy.access.Role;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Keys and limits at the HTTP port. */
@Tag("slow")
class RestAccessTest {
  private static final String INFER = "/v2/models/echo/infer";
  private static final String BODY =
      "{\"inputs\":[{\"name\":\"x\",\"shape\":[1],\"datatype\":\"FP32\",\"data\":[1]}]}";

  @AutoClose private final RestFixture node = new RestFixture();

  private HttpResponse<byte[]> get(String path, @Nullable String key) throws Exception {
    HttpRequest.Builder request = node.to(path).GET();
    if (key != null) {
      request.header("authorization", "Bearer " + key);
    }
    return node.send(request.build());
  }

  private HttpResponse<byte[]> infer(@Nullable String key) throws Exception {
    HttpRequest.Builder request = node.to(INFER).POST(BodyPublishers.ofString(BODY));
    if (key != null) {
      request.header("x-api-key", key);
    }
    return node.send(request.build());
  }

  private static String text(HttpResponse<byte[]> response) {
    return new String(response.body(), StandardCharsets.UTF_8);
  }

  @Test
  void refusesALongNodeIdWithoutRepeatingIt() throws Exception {
    try (RestFixture open = new RestFixture()) {
      var response = open.get("/admin/v1/nodes/" + "1".repeat(3000) + "/engines");

      assertThat(response.statusCode()).isEqualTo(400);
      assertThat(RestFixture.json(response).toString()).contains("52 base32").hasSizeLessThan(300);
    }
  }

  @Test
  void refusesInferenceWithAProofThatDoesNotHoldEvenOnAnOpenPort() throws Exception {
    String[] proof = {
      "Rhizome-Operator",
      "01".repeat(32),
      "Rhizome-Nonce",
      "01",
      "Rhizome-Signature",
      "01".repeat(64)
    };
    try (RestFixture open = new RestFixture()) {
      for (String path : new String[] {"/v2/models/echo/infer", "/v1/chat/completions"}) {
        assertThat(open.post(path, new byte[0], proof).statusCode()).isEqualTo(401);
        assertThat(open.post(path, new byte[0], proof[0], proof[1]).statusCode()).isEqualTo(401);
      }
    }
  }

  /**
   * Threat model: a caller of a port that needs keys cannot "do anything else without an API key or
   * client certificate".
   */
  @Test
  void onlyHealthIsOpenIfTheMeshRequiresKeys() throws Exception {
    assertThat(infer(null).statusCode()).isEqualTo(200);
    node.policy.put("Mesh", "mesh", "{\"clients\":\"keys\"}");

    HttpResponse<byte[]> refused = infer(null);
    assertThat(refused.statusCode()).isEqualTo(401);
    assertThat(text(refused)).startsWith("{\"error\":\"").contains("authorization: Bearer rzk1");
    assertThat(refused.headers().firstValue("www-authenticate")).contains("Bearer");
    for (String path : new String[] {"/v2", "/v2/models/echo", "/metrics", "/v2/models/stats"}) {
      assertThat(get(path, null).statusCode()).as(path).isEqualTo(401);
    }
    assertThat(get("/v2/health/live", null).statusCode()).isEqualTo(200);
    assertThat(get("/v2/health/ready", null).statusCode()).isEqualTo(200);
  }

  /**
   * Threat model: a caller without a key cannot "send a REST body over 256 KiB, except to the
   * camera route".
   */
  @Test
  void aBodyThatCarriesItsOwnProofIsLimited() throws Exception {
    node.policy.put("Mesh", "mesh", "{\"clients\":\"keys\"}");
    String path = "/admin/v1/policy/proposals";

    assertThat(node.post(path, new byte[256 << 10]).statusCode()).isEqualTo(400);
    HttpResponse<byte[]> refused = node.post(path, new byte[(256 << 10) + 1]);
    assertThat(refused.statusCode()).isEqualTo(413);
    assertThat(text(refused)).contains("the most that this path takes");
  }

  /**
   * Threat model: the holder of a client key cannot "read status, metrics or policy". The holder of
   * a viewer key cannot "run inference".
   */
  @Test
  void eachRoleSeesItsPaths() throws Exception {
    node.policy.put("Mesh", "mesh", "{\"clients\":\"keys\"}");
    String client = node.policy.key("acme", Role.CLIENT);
    String viewer = node.policy.key("acme", Role.VIEWER);

    assertThat(infer(client).statusCode()).isEqualTo(200);
    assertThat(get("/v2/models/echo", client).statusCode()).isEqualTo(200);
    assertThat(get("/metrics", client).statusCode()).isEqualTo(403);
    assertThat(get("/metrics", viewer).statusCode()).isEqualTo(200);
    HttpResponse<byte[]> refused = infer(viewer);
    assertThat(refused.statusCode()).isEqualTo(403);
    assertThat(text(refused)).contains("role viewer is not for inference");
  }

  /**
   * Threat model: the holder of a client key cannot "learn the names or request counts of other
   * models".
   */
  @Test
  void aTenantSeesOnlyItsOwnModels() throws Exception {
    assertThat(infer(null).statusCode()).isEqualTo(200);
    String client = node.policy.key("acme", Role.CLIENT);
    String viewer = node.policy.key("acme", Role.VIEWER);
    node.policy.put("Tenant", "acme", "{\"models\":[\"eye\"]}");

    assertThat(text(get("/v2/models", client))).isEqualTo("{\"models\":[\"eye\"]}");
    assertThat(text(get("/v2/models/stats", client))).doesNotContain("echo");
    assertThat(text(node.post("/v2/repository/index", new byte[0], "x-api-key", client)))
        .contains("eye")
        .doesNotContain("echo");
    for (String path : List.of("", "/ready", "/config", "/stats", "/versions/3/config")) {
      assertThat(get("/v2/models/eye" + path, client).statusCode()).as(path).isEqualTo(200);
      assertThat(get("/v2/models/echo" + path, client).statusCode()).as(path).isEqualTo(403);
      assertThat(get("/v2/models/none" + path, client).statusCode()).as(path).isEqualTo(403);
    }
    assertThat(
            node.post("/v2/repository/models/echo/unload", new byte[0], "x-api-key", client)
                .statusCode())
        .isEqualTo(403);
    assertThat(text(get("/v2/models/stats", viewer))).contains("echo");
  }

  @Test
  void aTenantOverItsRateGetsARetryHint() throws Exception {
    String key = node.policy.key("acme", Role.CLIENT);
    node.policy.put("Tenant", "acme", "{\"rate\":0.001}");

    assertThat(infer(key).statusCode()).isEqualTo(200);
    HttpResponse<byte[]> refused = infer(key);
    assertThat(refused.statusCode()).isEqualTo(429);
    assertThat(refused.headers().firstValue("retry-after")).isPresent();
    assertThat(text(refused)).contains("tenant 'acme' is over its");
  }

  @Test
  void aTenantsRequestsAreCountedUntilTheyEndHoweverTheyEnd() throws Exception {
    String key = node.policy.key("acme", Role.CLIENT);
    node.policy.put("Tenant", "acme", "{\"concurrency\":1}");
    for (int i = 0; i < 3; i++) {
      assertThat(infer(key).statusCode()).isEqualTo(200);
      HttpRequest unknown =
          node.to("/v2/models/nobodys/infer")
              .header("x-api-key", key)
              .POST(BodyPublishers.ofString(BODY))
              .build();
      assertThat(node.send(unknown).statusCode()).isEqualTo(404);
    }
  }

  @Test
  void throttlesRepeatedInvalidKeys() throws Exception {
    int guesses = 0;
    while (infer("rzk1.aaaaaaaaaaaaaaaa." + "A".repeat(43)).statusCode() == 401) {
      guesses++;
    }
    assertThat(guesses).isBetween(10, 40);
    assertThat(infer("rzk1.aaaaaaaaaaaaaaaa." + "A".repeat(43)).statusCode()).isEqualTo(429);
    assertThat(infer(null).statusCode()).isEqualTo(200);
  }

  @Test
  void reportsStalePolicyAndEnforcesTheMaximumAge() throws Exception {
    node.policy.age(TimeUnit.SECONDS.toNanos(90));
    HttpResponse<byte[]> answer = infer(null);
    assertThat(answer.statusCode()).isEqualTo(200);
    assertThat(answer.headers().firstValue("rhizome-policy-age-seconds")).contains("90");

    node.policy.put("Route", "r", "{\"maxPolicyAge\":\"60s\",\"models\":\"*\"}");
    HttpResponse<byte[]> refused = infer(null);
    assertThat(refused.statusCode()).isEqualTo(503);
    assertThat(text(refused)).contains("policy at this node is 90 s old");
  }
}

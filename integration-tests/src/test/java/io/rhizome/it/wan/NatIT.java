// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.wan;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.it.Checkout;
import io.rhizome.it.Command;
import io.rhizome.it.Digits;
import io.rhizome.it.SteadyLoad;
import io.rhizome.it.engine.MockEngine;
import io.rhizome.v1.ListNodesRequest;
import io.rhizome.v1.NodeInfo;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/**
 * Two reachable nodes, a near and a far one, and two nodes behind NATs that have the same private
 * address. The tests share the mesh, and the last one kills a node.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@SuppressWarnings("NullAway.Init") // Set before all tests.
final class NatIT {
  private static final Duration LIMIT = Duration.ofMinutes(2);
  private static final String INFER = "/v2/models/digits/infer";

  private final Checkout checkout = Checkout.find();
  private final Digits digits = Digits.read(checkout.digitsTest());
  private final byte[] image = Files.readAllBytes(checkout.sevenImage());
  private WanBed bed;
  private WanMesh mesh;
  private WanNode far;
  private WanNode near;
  private WanNode holder;
  private WanNode caller;

  NatIT() throws IOException {}

  @BeforeAll
  void startMesh() throws Exception {
    WanBed.missing().ifPresent(Assumptions::abort);
    bed = WanBed.open();
    WanHost a1 = bed.addSite("a", WanLink.ofMillis(40)).addHost();
    WanHost b1 = bed.addSite("b", WanLink.ofMillis(5)).addHost();
    WanHost c1 = bed.addNatSite("c", WanLink.ofMillis(5)).addHost();
    WanHost d1 = bed.addNatSite("d", WanLink.ofMillis(5)).addHost();
    mesh = WanMesh.create(checkout, List.of(a1, b1));
    mesh.startAll();
    far = mesh.node(1);
    near = mesh.node(2);
    holder = mesh.join(c1);
    caller = mesh.join(d1);
    mesh.awaitMembers();
    holder.pushDigits();
    mesh.awaitHolders(Digits.MODEL, 1);
    for (WanNode observer : mesh.nodes()) {
      for (WanNode hidden : List.of(holder, caller)) {
        await("two relays", () -> seen(observer, hidden).getRelaysCount() == 2);
      }
    }
  }

  @AfterAll
  void stopMesh() {
    if (mesh != null) {
      System.out.println(mesh.logTails());
      mesh.close();
    }
    if (bed != null) {
      bed.close();
    }
  }

  @Test
  @Order(1)
  void servesRequestsOfReachableNodesAndOfOthersBehindANat() throws Exception {
    for (WanNode entry : List.of(far, near, caller)) {
      HttpResponse<String> answer = entry.post(INFER, image);
      assertThat(answer.statusCode()).as(answer.body()).isEqualTo(200);
    }
    assertThat(holder.operate("status").out()).containsPattern("relays +node-., node-.");
    assertThat(caller.operate("node", "ls").out()).containsPattern("node-3 .* via node-");
    assertThat(seen(far, near).getRelaysList()).isEmpty();
  }

  @Test
  @Order(2)
  void streamsAChat() throws Exception {
    Path log = mesh.directory().resolve("engine.log");
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    String classes = System.getProperty("java.class.path");
    Process engine =
        holder
            .host()
            .start(log, List.of(java, "-cp", classes, MockEngine.class.getName(), "models=chat"));
    Pattern ready = Pattern.compile("ready: (\\S+)\\n");
    await("the engine", () -> ready.matcher(Files.readString(log)).find());
    Matcher url = ready.matcher(Files.readString(log));
    assertThat(url.find()).isTrue();
    holder.operate("engine", "add", url.group(1));
    mesh.awaitHolders("chat", 1);

    String chat =
        """
        {"model": "chat", "stream": true, "max_tokens": 20,
         "messages": [{"role": "user", "content": "hello"}]}\
        """;
    HttpResponse<String> answer = caller.post("/v1/chat/completions", chat.getBytes(UTF_8));

    assertThat(answer.body()).contains("chat.completion.chunk").contains("data: [DONE]");
    engine.destroy();
  }

  @Test
  @Order(3)
  void takesAJobOfAnotherSite(@TempDir Path items) throws Exception {
    Files.write(items.resolve("seven.png"), image);

    Command job =
        caller.tryToOperate(
            "job",
            "submit",
            Digits.MODEL,
            items.toString(),
            "--wait",
            "--api-key",
            mesh.clientKey());

    assertThat(job.exit()).as(job.err()).isZero();
  }

  @Test
  @Order(4)
  void givesAndFetchesModelsAsPlacementAsks() throws Exception {
    String file = checkout.digitsModel().resolveSibling("digits.onnx").toString();
    holder.operate("model", "push", file, "--name", "given");
    far.operate("model", "push", file, "--name", "fetched");
    mesh.awaitHolders("given", 1);
    mesh.awaitHolders("fetched", 1);

    far.operate("model", "load", "fetched", "--on", holder.name());
    far.operate("node", "logs", "--on", holder.name());
    far.tryToApply("{kind: Placement, name: given, spec: {model: given, replicas: {min: 4}}}")
        .orThrow();

    mesh.awaitHolders("fetched", 2);
    mesh.awaitHolders("given", 4);
  }

  @Test
  @Order(5)
  void passesOnlyThroughRelaysThatTheRouteAllows() throws Exception {
    String route = "{kind: Route, name: eu, spec: {models: digits, residencyZones: [eu]}}";
    far.tryToApply(String.join("\n---\n", route, inEurope("c"), inEurope("d"))).orThrow();
    await("the route", () -> caller.post(INFER, image).body().contains("behind the relay node-"));
    assertThat(caller.post(INFER, image).body()).contains("residencyZones [eu] exclude zone");
    assertThat(caller.tryToOperate("model", "load", Digits.MODEL).err())
        .contains("behind a relay: residencyZones [eu]");

    far.tryToApply(inEurope("a")).orThrow();
    await("the zone", () -> caller.post(INFER, image).statusCode() == 200);

    far.operate("policy", "rm", "Route/eu");
    await("no route", () -> near.post(INFER, image).statusCode() == 200);
  }

  private static String inEurope(String site) {
    return "{kind: Site, name: %s, spec: {tier: edge, region: eu, residencyZone: eu}}"
        .formatted(site);
  }

  @Test
  @Order(6)
  void losesNoRequestWhenItsRelayIsKilled() throws Exception {
    await("the shortest path", () -> seen(caller, holder).getVia().equals(near.name()));
    try (SteadyLoad load = new SteadyLoad(digits)) {
      SteadyLoad.Entry entry = load.enter(caller.client(), 8, false);
      SteadyLoad.awaitAnswers(List.of(entry), 100, LIMIT);
      near.process().kill();
      SteadyLoad.awaitAnswers(List.of(entry), 200, LIMIT);

      assertThat(entry.failures()).isEmpty();
    }
  }

  private static NodeInfo seen(WanNode observer, WanNode node) throws Exception {
    return observer
        .client()
        .admin(LIMIT)
        .listNodes(ListNodesRequest.getDefaultInstance())
        .getNodesList()
        .stream()
        .filter(info -> info.getLabelsOrDefault("name", "").equals(node.name()))
        .findFirst()
        .orElse(NodeInfo.getDefaultInstance());
  }

  private static void await(String what, Callable<Boolean> condition) {
    Awaitility.await(what).atMost(LIMIT).pollInterval(Duration.ofMillis(250)).until(condition);
  }
}

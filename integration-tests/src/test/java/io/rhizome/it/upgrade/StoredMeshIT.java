// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.upgrade;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.it.Checkout;
import io.rhizome.it.Command;
import io.rhizome.it.LocalMesh;
import io.rhizome.it.NodeProcess;
import io.rhizome.it.RealMesh;
import io.rhizome.it.engine.MockEngine;
import io.rhizome.it.sources.WebhookReceiver;
import java.io.IOException;
import java.net.http.HttpClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/** The data that earlier releases stored, opened by the present one. */
final class StoredMeshIT {
  /** The API keys of tenant acme in the stored meshes. */
  private static final String FIRST_API_KEY =
      "rzk1.fjvmhvyzd6e3nm73.KnO2fnG-NDBpCSS-FAx9ndTC5JJ1x9-U0MX0VYcp0bk";

  private static final String SECOND_API_KEY =
      "rzk1.2iqs7sl2fd5ebx4b.lS7Aei8M-y1T20yKf4-1hYmMysWWp8NE__pZaxC9o4U";

  /** The resources that the first two stored meshes have. */
  private static final List<String> POLICY =
      List.of("Site/a", "Tenant/acme", "Model/prod", "Route/r1", "Placement/p1");

  /** The pipeline of the stored meshes since release 0.3, with a webhook that answers. */
  private static final String DOOR =
      """
      kind: Pipeline
      name: door
      spec:
        site: a
        source: {mqtt: "mqtt://127.0.0.1:26091", topic: door}
        steps: [{model: digits}]
        sinks: [{webhook: "%s", tokenSecret: hook}]
      """;

  /** The measures of an Iris virginica, which is class 2. */
  private static final String FLOWER =
      """
      {"inputs": [{"name": "X", "datatype": "FP32", "shape": [1, 4], "data": [6.9, 3.1, 5.8, 2.3]}]}
      """;

  private static final String NIGHTLY = "takes a minute: mvn -Pnightly verify";
  private static final Duration LIMIT = Duration.ofMinutes(6);
  private static final int FINISHED_ITEMS = 50;
  private static final int PENDING_ITEMS = 4_000;

  @Test
  void opensPolicyKeysModelsAndJobsOfTheFirstRelease() throws Exception {
    Checkout checkout = Checkout.find();
    try (LocalMesh mesh = new Release(checkout, Release.FIRST).storedMesh()) {
      mesh.startAll();
      mesh.awaitMembers();
      RestClient rest = new RestClient(HttpClient.newHttpClient(), mesh.node(3));

      await("policy").until(() -> resources(mesh, 3).containsAll(POLICY));
      assertThat(resources(mesh, 3)).contains("ApiKey/fjvmhvyzd6e3nm73");

      // Node 3 does not hold the model: the request hops.
      byte[] seven = Files.readAllBytes(checkout.sevenImage());
      await("model").until(() -> rest.infer("prod", seven, FIRST_API_KEY).endsWith(":7"));

      await("job").until(() -> rest.done("pending") == PENDING_ITEMS);
      assertEachItemHasOneResult(rest, "pending", PENDING_ITEMS);
      assertEachItemHasOneResult(rest, "done1", FINISHED_ITEMS);
      assertEachItemHasOneResult(rest, "done2", FINISHED_ITEMS);
      awaitJobStoresWithoutEnvironment(mesh);

      assertTakesWritesOnceProtected(mesh);
      assertThat(mesh.operate(3, "placement", "status").out())
          .contains("Placement/p1 only reports its plan: an earlier release stored it");
    }
  }

  @Test
  void opensEnginesRolloutsPinsAndDrainsOfTheSecondRelease() throws Exception {
    Checkout checkout = Checkout.find();
    try (LocalMesh mesh = new Release(checkout, Release.SECOND).storedMesh();
        MockEngine engine = Release.startEngine(mesh)) {
      mesh.startAll();
      mesh.awaitMembers();
      RestClient rest = new RestClient(HttpClient.newHttpClient(), mesh.node(3));

      await("policy").until(() -> resources(mesh, 3).containsAll(POLICY));
      assertThat(resources(mesh, 3)).contains("ApiKey/2iqs7sl2fd5ebx4b", "Rollout/rolled");

      byte[] seven = Files.readAllBytes(checkout.sevenImage());
      await("model").until(() -> rest.infer("prod", seven, SECOND_API_KEY).endsWith(":7"));

      await("engine").until(() -> !rest.chat("talk").isEmpty());
      assertThat(engine.lastRequest().body()).asString(UTF_8).contains("tiny:1b");

      awaitOutput(mesh, "rollout status", "reverted");
      await("version 1 to serve the reverted rollout")
          .until(() -> rest.answer("rolled", seven).path("model_version").asText().equals("1"));

      awaitOutput(mesh, "placement status", "pinned", "node-2", "drained");
      awaitOutput(mesh, "model ls", "resting");
      assertThat(rest.get("/v2/models")).as("served models").doesNotContain("resting");

      await("job").until(() -> rest.done("done1") == FINISHED_ITEMS);
      assertEachItemHasOneResult(rest, "done1", FINISHED_ITEMS);
      awaitJobStoresWithoutEnvironment(mesh);

      assertTakesWritesOnceProtected(mesh);
    }
  }

  /** Meshes from before release 0.5 are not protected. */
  private static void assertTakesWritesOnceProtected(LocalMesh mesh) {
    Callable<Command> write =
        () -> mesh.tryToOperate(3, "key", "create", "new", "--tenant", "acme");
    await("a refusal").until(() -> write.call().err().contains("rhizome policy protect"));
    RealMesh.repeatUntilDone(() -> mesh.tryToOperate(1, "policy", "protect", "--yes"));
    RealMesh.repeatUntilDone(write);
  }

  /** Those releases stored the JVM's properties together with the environment. */
  private static void awaitJobStoresWithoutEnvironment(LocalMesh mesh) {
    for (NodeProcess node : mesh.nodes()) {
      String jobs = node.directory().resolve("jobs").toString();
      ProcessBuilder search = new ProcessBuilder("grep", "-rqF", "sun.boot.library.path", jobs);
      await("a clean job store").until(() -> search.start().waitFor() == 1);
    }
  }

  @Test
  @EnabledIfSystemProperty(named = "rhizome.nightly", matches = "true", disabledReason = NIGHTLY)
  void opensTheQueuedResultsOfTheThirdRelease() throws Exception {
    try (LocalMesh mesh = new Release(Checkout.find(), Release.THIRD).storedMesh()) {
      mesh.setEnvironment("RHIZOME_SECRET_HOOK", WebhookReceiver.TOKEN);
      start(mesh);
      assertHasPolicyEngineAndJob(mesh);
      assertTakesWritesOnceProtected(mesh);
      assertDeliversQueuedResults(mesh);
    }
  }

  @Test
  @EnabledIfSystemProperty(named = "rhizome.nightly", matches = "true", disabledReason = NIGHTLY)
  void opensTheSealedNodeAndClosedJobStoreOfTheFourthRelease() throws Exception {
    try (LocalMesh mesh = new Release(Checkout.find(), Release.FOURTH).storedMesh()) {
      start(mesh);
      assertTakesWritesOnceProtected(mesh);
      assertHasWhatWasRecorded(mesh);
    }
  }

  @Test
  @EnabledIfSystemProperty(named = "rhizome.nightly", matches = "true", disabledReason = NIGHTLY)
  void opensTheProtectedPolicyAndTableModelOfTheFifthRelease() throws Exception {
    try (LocalMesh mesh = new Release(Checkout.find(), Release.FIFTH).storedMesh()) {
      start(mesh);
      assertHasWhatWasRecorded(mesh);
      assertClassifiesAFlower(mesh);
      awaitOutput(mesh, "status --json", "conversion-outdated");
    }
  }

  /** {@link RollingUpgradeIT} opens this mesh node by node. */
  @Test
  @EnabledIfSystemProperty(named = "rhizome.nightly", matches = "true", disabledReason = NIGHTLY)
  void opensTheModelsOfAReplacedOperatorKeyOfTheLastRelease() throws Exception {
    try (LocalMesh mesh = new Release(Checkout.find(), Release.LAST).storedMesh()) {
      start(mesh);
      assertHasWhatWasRecorded(mesh);
      assertClassifiesAFlower(mesh);
    }
  }

  private static void start(LocalMesh mesh) throws IOException, InterruptedException {
    mesh.own(Release.startEngine(mesh));
    mesh.startAll();
    mesh.awaitMembers();
  }

  private static void assertHasPolicyEngineAndJob(LocalMesh mesh) throws Exception {
    RestClient rest = new RestClient(HttpClient.newHttpClient(), mesh.node(3));
    await("policy")
        .until(() ->
            resources(mesh, 3).containsAll(List.of("Tenant/acme", "Model/prod", "Pipeline/door")));
    await("engine").until(() -> !rest.chat("talk").isEmpty());
    await("job").until(() -> rest.done("done1") == FINISHED_ITEMS);
    await("results").untilAsserted(() -> assertEachItemHasOneResult(rest, "done1", FINISHED_ITEMS));
  }

  /** Checks what the script {@code record} stores with every release. Node 3 is the sealed one. */
  static void assertHasWhatWasRecorded(LocalMesh mesh) throws Exception {
    assertHasPolicyEngineAndJob(mesh);
    RestClient rest = new RestClient(HttpClient.newHttpClient(), mesh.node(3));
    assertThat(rest.get("/v1/jobs/cancelled"))
        .containsPattern("(?i)\"state\" *: *\"[a-z_]*cancelled");

    byte[] seven = Files.readAllBytes(mesh.checkout().sevenImage());
    String stored = Files.readString(mesh.directory().resolve("stored-key.txt")).strip();
    String deleted = Files.readString(mesh.directory().resolve("deleted-key.txt")).strip();
    await("key").until(() -> rest.infer("prod", seven, stored).endsWith(":7"));
    assertThatThrownBy(() -> rest.infer("prod", seven, deleted)).hasMessageContaining("401");

    String former = "--operator-key=" + mesh.directory().resolve("former.key");
    assertThat(mesh.ask(3, "key", "create", "forged", former).err())
        .contains("does not belong to an operator");
    assertDeliversQueuedResults(mesh);
  }

  private static void assertClassifiesAFlower(LocalMesh mesh) {
    RestClient rest = new RestClient(HttpClient.newHttpClient(), mesh.node(3));
    await("the table model")
        .until(
            () -> rest.answer("iris", FLOWER.getBytes(UTF_8)).at("/outputs/0/data/0").asInt() == 2);
  }

  /** Gives the stored pipeline a webhook, and awaits its stored results. */
  private static void assertDeliversQueuedResults(LocalMesh mesh) throws Exception {
    try (WebhookReceiver hook = new WebhookReceiver()) {
      Path door =
          Files.writeString(mesh.directory().resolve("door.yaml"), DOOR.formatted(hook.url()));
      RealMesh.repeatUntilDone(() -> mesh.tryToOperate(1, "apply", "-f", door.toString()));
      await("the stored results")
          .until(() ->
              hook.results().stream().map(result -> result.path("id")).distinct().count() == 20);
    }
  }

  /** Waits until a command at node 1 prints all of the words. */
  static void awaitOutput(LocalMesh mesh, String command, String... words) {
    await(command)
        .untilAsserted(
            () -> assertThat(mesh.tryToOperate(1, command.split(" ")).out()).contains(words));
  }

  /** Waits for an answer that a node may not be able to give at first. */
  static ConditionFactory await(String what) {
    return Awaitility.await(what)
        .atMost(LIMIT)
        .pollInterval(Duration.ofMillis(500))
        .ignoreExceptionsInstanceOf(IOException.class);
  }

  /** The resources that node i shows, as {@code KIND/NAME}; none if it does not answer. */
  static List<String> resources(LocalMesh mesh, int i) throws IOException, InterruptedException {
    Command shown = mesh.tryToOperate(i, "policy", "ls", "--json");
    List<String> names = new ArrayList<>();
    if (shown.exit() == 0) {
      shown
          .json()
          .forEach(one -> names.add(one.path("kind").asText() + "/" + one.path("name").asText()));
    }
    return names;
  }

  static void assertEachItemHasOneResult(RestClient rest, String job, int items)
      throws IOException, InterruptedException {
    assertThat(rest.results(job))
        .as("results of %s", job)
        .allMatch(result -> result.has("outputs"))
        .extracting(result -> result.path("item").asInt())
        .containsExactlyElementsOf(IntStream.range(0, items).boxed().toList());
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.containers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.it.Checkout;
import io.rhizome.it.Command;
import io.rhizome.it.Digits;
import io.rhizome.it.Directories;
import io.rhizome.it.InProcessCli;
import io.rhizome.it.MeshConvergence;
import io.rhizome.it.PublicPortClient;
import io.rhizome.it.SteadyLoad;
import io.rhizome.v1.ListModelsRequest;
import io.rhizome.v1.ListNodesRequest;
import io.rhizome.v1.ModelInfo;
import io.rhizome.v1.NodeInfo;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.assertj.core.api.ThrowingConsumer;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfEnvironmentVariable;
import org.junit.jupiter.api.io.TempDir;
import org.testcontainers.containers.ContainerLaunchException;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.Network;
import org.testcontainers.containers.wait.strategy.Wait;
import org.testcontainers.utility.DockerImageName;

/** Runs the pods that the Helm chart renders, in two clusters. No kubelet takes part. */
final class ChartPodsIT {
  private static final Duration LIMIT = Duration.ofMinutes(3);
  private static final long ANSWERS_BETWEEN = 30;

  private static final String COMMON_VALUES =
      """
      image: {repository: %s, tag: latest}
      stopDelaySeconds: 1
      env: [{name: RHIZOME_JAVA_OPTS, value: "-XX:TieredStopAtLevel=1 -Drhizome.warmUp=false"}]
      settings: {executor.queue: 128}
      """;

  /** An invalid document, to follow those of {@link #FOUNDING_VALUES}. */
  private static final String MISTAKE =
      "  - {kind: Placement, name: mistake, spec: {modle: digits}}\n";

  private static final String FOUNDING_VALUES =
      """
      tls: {hosts: [%s]}
      policy:
        - {kind: Mesh, name: mesh, spec: {clients: open}}
        - {kind: Placement, name: digits, spec: {model: digits, replicas: {min: 2}}}
      """
          .formatted(ChartCluster.outsideAddress(1, 0));

  private static final String EXPOSING_VALUES =
      "expose: {hosts: [%s, %s]}"
          .formatted(ChartCluster.outsideAddress(1, 0), ChartCluster.outsideAddress(1, 1));

  private static final String JOINING_VALUES =
      """
      replicas: 2
      site: edge
      tls: {enabled: false}
      join: {token: %s}
      """;

  @TempDir Path directory;

  private final List<ChartCluster> clusters = new ArrayList<>();

  @Test
  @EnabledIfEnvironmentVariable(
      named = ChartRelease.TOOLS,
      matches = ".+",
      disabledReason = "takes minutes, and needs Helm: .ci/nightly kubernetes")
  void twoReleasesFormOneMeshThatFailsNoRequestWhileItsPodsAreReplaced() throws Exception {
    ContainerImage.assume(getClass(), ContainerImage.isRoot() ? "" : "needs root");
    String image = ContainerImage.build(Checkout.find(), getClass());
    try (Network internet = ChartCluster.network(ChartCluster.INTERNET)) {
      try {
        ChartCluster main = found(image, internet);
        restartAll(main, ChartCluster::startAtOnce);
        main.release.upgrade(COMMON_VALUES.formatted(image) + FOUNDING_VALUES + EXPOSING_VALUES);
        restartAll(main, ChartCluster::startInOrder);

        ChartCluster edge = install(image, JOINING_VALUES.formatted(token("edge", 2)), internet);
        awaitWholeMesh();
        awaitRelays("edge-rhizome-0");
        Map<String, String> members = members(main.client(0));
        assertThat(members).hasSize(5);

        // The second release's token is spent by now.
        replace(main, 2, false);
        replace(main, 1, false);
        replace(main, 0, true);
        replace(edge, 1, true);
        replace(edge, 0, false);

        assertThat(main.pod(0).log()).contains("rejoins").doesNotContain("founding a mesh");
        assertThat(main.logs()).doesNotContain("does not name this node's address");
        assertThat(members(main.client(0))).isEqualTo(members);
        rejoinAfterRevocation(main, members);
        joinFromOutside(image, internet);
      } catch (Throwable e) {
        clusters.forEach(cluster -> System.err.println(cluster.logs()));
        throw e;
      } finally {
        clusters.forEach(ChartCluster::close);
      }
    }
  }

  private ChartCluster install(String image, String values, Network internet) throws Exception {
    ChartRelease release =
        new ChartRelease(directory, "rhizome", COMMON_VALUES.formatted(image) + values);
    ChartCluster cluster = new ChartCluster(release, directory, clusters.size() + 1, internet);
    clusters.add(cluster);
    cluster.startInOrder();
    return cluster;
  }

  /** Installs the first release, fetches its keys as the chart's notes say, and pushes a model. */
  private ChartCluster found(String image, Network internet) throws Exception {
    ChartCluster main = install(image, FOUNDING_VALUES + MISTAKE, internet);
    expectRefusedPolicy(main);
    main.release.upgrade(COMMON_VALUES.formatted(image) + FOUNDING_VALUES);
    main.runHooks();
    Path key = directory.resolve("operator.key");
    Files.writeString(
        key, main.release.files("Secret", "rhizome-keys").orElseThrow().get("operator.key"));
    Files.setPosixFilePermissions(key, PosixFilePermissions.fromString("rw-------"));
    Files.copy(main.claims(0).resolve("data/node/ca.pem"), directory.resolve("ca.pem"));
    operate(Digits.pushArguments(Checkout.find().digitsModel(), Digits.MODEL));
    awaitWholeMesh();
    return main;
  }

  /** A failed policy Job leaves the mesh marked as founded, and closed to clients without keys. */
  private static void expectRefusedPolicy(ChartCluster main) {
    assertThatThrownBy(main::runHooks).isInstanceOf(ContainerLaunchException.class);
    assertThat(main.release.files("ConfigMap", "rhizome-founded")).isPresent();
    for (PublicPortClient client : main.clients()) {
      assertThatThrownBy(() -> nodes(client)).hasMessageContaining("UNAUTHENTICATED");
    }
  }

  /**
   * Kills all pods and starts them at new addresses, so that only DNS tells where the peers are.
   */
  private void restartAll(ChartCluster cluster, ThrowingConsumer<ChartCluster> start)
      throws Exception {
    Map<String, String> before = members(cluster.client(0));
    cluster.killAll();
    start.accept(cluster);
    awaitWholeMesh();
    assertThat(members(cluster.client(0))).isEqualTo(before);
    assertThat(token("spare", 1)).as("a token, which takes a quorum").isNotEmpty();
  }

  /** Replaces a pod as a rolling update does, while clients send requests to all ready pods. */
  private void replace(ChartCluster cluster, int ordinal, boolean loseVolume) throws Exception {
    Digits digits = Digits.read(Checkout.find().digitsTest());
    String oldAddress = cluster.pod(ordinal).address();
    List<SteadyLoad.Entry> entries = new ArrayList<>();
    try (SteadyLoad load = new SteadyLoad(digits)) {
      allClients().stream()
          .filter(client -> !client.equals(cluster.client(ordinal)))
          .forEach(client -> entries.add(load.enter(client, 1, false)));
      SteadyLoad.Entry leaving;
      try (SteadyLoad untilRemoved = new SteadyLoad(digits)) {
        leaving = untilRemoved.enter(cluster.client(ordinal), 1, false);
        cluster.pod(ordinal).preStop();
      }
      assertThat(cluster.pod(ordinal).terminate()).as("exit status").isZero();
      cluster.remove(ordinal);
      if (loseVolume) {
        Directories.delete(cluster.claims(ordinal));
      }
      cluster.start(ordinal);
      entries.add(load.enter(cluster.client(ordinal), 1, false));
      SteadyLoad.awaitAnswers(entries, ANSWERS_BETWEEN, LIMIT);
      entries.add(leaving);
    }
    assertThat(entries).flatMap(SteadyLoad.Entry::failures).isEmpty();
    assertThat(cluster.pod(ordinal).address()).isNotEqualTo(oldAddress);
    System.out.printf(
        "replaced pod %d, volume lost: %b; %d answers, no failure%n",
        ordinal, loseVolume, entries.stream().mapToLong(SteadyLoad.Entry::answered).sum());
    awaitWholeMesh();
  }

  /** Scales down and up again, with the node retired in between. */
  private void rejoinAfterRevocation(ChartCluster main, Map<String, String> before)
      throws Exception {
    String node = "main-rhizome-2";
    operate(List.of("node", "retire", node));
    main.remove(2);
    Directories.delete(main.claims(2));
    main.start(2);
    assertThat(members(main.client(2)).get(node)).isNotNull().isNotEqualTo(before.get(node));
  }

  private void joinFromOutside(String image, Network internet) throws Exception {
    try (GenericContainer<?> machine =
        new GenericContainer<>(DockerImageName.parse(image))
            .withImagePullPolicy(wanted -> false)
            .withNetwork(internet)
            .withCommand("join", token("office", 1), "/data/node", "--name=desk", "--up")
            .waitingFor(Wait.forLogMessage("(?s)^ready: node .*", 1).withStartupTimeout(LIMIT))) {
      machine.start();
      Awaitility.await("the second cluster to see the machine")
          .atMost(LIMIT)
          .until(() -> members(clusters.get(1).client(0)).containsKey("desk"));
    }
  }

  private void awaitRelays(String node) {
    Awaitility.await("the relays of " + node)
        .atMost(LIMIT)
        .until(() ->
            nodes(clusters.get(0).client(0)).stream()
                .anyMatch(info -> name(info).equals(node) && info.getRelaysCount() > 0));
  }

  /** Waits until all pods see each other, two hold the model, and three can vote. */
  private void awaitWholeMesh() {
    MeshConvergence.awaitMembers(allClients());
    Awaitility.await("two copies and three voters")
        .atMost(LIMIT)
        .pollInterval(Duration.ofSeconds(1))
        .untilAsserted(() -> {
          JsonNode status = operate(List.of("policy", "status", "--json")).json();
          assertThat(status.path("voters")).as("%s", status).hasSize(3);
          assertThat(copies()).isGreaterThanOrEqualTo(2);
        });
  }

  private int copies() {
    return clusters
        .get(0)
        .client(0)
        .admin(LIMIT)
        .listModels(ListModelsRequest.getDefaultInstance())
        .getModelsList()
        .stream()
        .mapToInt(ModelInfo::getReadyOnCount)
        .sum();
  }

  private List<PublicPortClient> allClients() {
    return clusters.stream().flatMap(cluster -> cluster.clients().stream()).toList();
  }

  private static List<NodeInfo> nodes(PublicPortClient client) {
    return client.admin(LIMIT).listNodes(ListNodesRequest.getDefaultInstance()).getNodesList();
  }

  private static String name(NodeInfo node) {
    return node.getLabelsOrDefault("name", node.getNodeId());
  }

  /** Returns the members' ids by name. */
  private static Map<String, String> members(PublicPortClient client) {
    return nodes(client).stream().collect(Collectors.toMap(ChartPodsIT::name, NodeInfo::getNodeId));
  }

  private String token(String site, int uses) throws InterruptedException {
    return operate(List.of("token", "create", "--uses=" + uses, "--label=site=" + site))
        .out()
        .strip();
  }

  private Command operate(List<String> words) throws InterruptedException {
    List<String> all = new ArrayList<>(words);
    all.add("--node=" + ChartCluster.outsideAddress(1, 0) + ":8001");
    all.add("--operator-key=" + directory.resolve("operator.key"));
    return InProcessCli.get().run(LIMIT, all).orThrow();
  }
}

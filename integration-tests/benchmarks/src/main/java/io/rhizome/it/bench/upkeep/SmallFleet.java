// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.upkeep;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.rhizome.it.Checkout;
import io.rhizome.it.Command;
import io.rhizome.it.LaterReleases;
import io.rhizome.it.RealMesh;
import io.rhizome.it.bench.MeshRow;
import io.rhizome.it.bench.wan.ConnectClient;
import io.rhizome.it.bench.wan.ThreeSites;
import io.rhizome.it.wan.WanHost;
import io.rhizome.it.wan.WanLink;
import io.rhizome.it.wan.WanMesh;
import io.rhizome.it.wan.WanNode;
import io.rhizome.it.wan.WanSite;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A head office of three nodes and two ships, which run an installed package.
 *
 * @param client asks the head office's model through {@code rhizome connect}
 */
record SmallFleet(WanMesh mesh, LaterReleases releases, Callable<String> client)
    implements MeshRow.Workload {
  /** The model that only the ship b has. */
  static final String SHIP_MODEL = "aboard";

  static final Duration ROW_LIMIT = Duration.ofMinutes(10);

  static SmallFleet start(Checkout checkout) throws IOException, InterruptedException {
    WanMesh mesh =
        WanMesh.create(
            checkout,
            bed -> {
              WanSite office = bed.addSite("a", WanLink.ofMillis(5));
              return List.of(office.addHost(), office.addHost(), office.addHost());
            });
    return mesh.setUp(() -> {
      LaterReleases releases = mesh.own(LaterReleases.install(checkout));
      mesh.nodes().forEach(node -> install(node, releases));
      mesh.setEnvironment("RHIZOME_UPGRADES_ALLOW", "true");
      mesh.startAll();
      WanNode first = mesh.node(1);
      for (String ship : List.of("b", "c")) {
        String site =
            "{kind: Site, name: %s, spec: {tier: edge, region: sea, uplink: {pricePerGb: 1}}}"
                .formatted(ship);
        Path file = Files.writeString(mesh.directory().resolve("site.yaml"), site);
        RealMesh.repeatUntilDone(() -> first.tryToOperateInProcess("apply", "-f", file.toString()));
        String token =
            first
                .tryToOperateInProcess("token", "create", "--label", "site=" + ship)
                .orThrow()
                .out()
                .trim();
        WanNode node = mesh.add(mesh.bed().addNatSite(ship, WanLink.ofMillis(40)).addHost());
        install(node, releases);
        node.process().join(token);
      }
      mesh.awaitReady();
      mesh.awaitMembers();
      new ThreeSites(mesh).pushModel(first);
      mesh.load(2, "timer");
      mesh.pushBuiltInAs(4, SHIP_MODEL, "timer", "service_millis=1");
      WanHost laptop = mesh.bed().addNatSite("office", WanLink.ofMillis(5)).addHost();
      return new SmallFleet(mesh, releases, ConnectClient.start(mesh, laptop, first));
    });
  }

  private static void install(WanNode node, LaterReleases releases) {
    node.process().useLauncher(releases.launcher());
    node.process().useShippedJit();
    node.process().setEnvironment("RHIZOME_JAVA_OPTS", LaterReleases.JAVA_OPTS);
  }

  /** The node of the first wave. */
  WanNode ship() {
    return mesh.nodeOn("b1");
  }

  List<WanNode> office() {
    return mesh.nodes().subList(0, 3);
  }

  /** Runs an operator's command at the first node of the head office that takes it. */
  Command tryToOperate(String... arguments) throws IOException, InterruptedException {
    Command done = office().get(0).tryToOperateInProcess(arguments);
    return done.exit() == 0 ? done : office().get(1).tryToOperateInProcess(arguments);
  }

  void upgrade(Path file, String trial) throws IOException, InterruptedException {
    tryToOperate(
            "upgrade", file.toString(), "--wave", "b", "--wave", "a", "--trial", trial, "--no-wait")
        .orThrow();
  }

  /** Returns the status of the upgrade; it is missing if no node answers. */
  JsonNode status() throws IOException, InterruptedException {
    Command status = tryToOperate("upgrade", "status", "--json");
    return status.exit() == 0 ? status.json() : MissingNode.getInstance();
  }

  /** The stage of a present node; empty if it is away. */
  static String stageOf(WanNode node, JsonNode status) {
    return status
        .path("nodes")
        .valueStream()
        .filter(each ->
            each.path("name").asText().equals(node.name()) && each.path("present").asBoolean())
        .map(each -> each.path("stage").asText())
        .findFirst()
        .orElse("");
  }

  /** The names in a node's directory of releases, but for the probation's, which time changes. */
  static Set<String> releaseFiles(WanNode node) {
    String[] names = node.process().directory().resolve("releases").toFile().list();
    return Stream.ofNullable(names)
        .flatMap(Stream::of)
        .filter(name -> !name.startsWith("probation."))
        .collect(Collectors.toSet());
  }

  static boolean isOnTrial(WanNode node) {
    return releaseFiles(node).stream().anyMatch(name -> name.startsWith("trial."));
  }
}

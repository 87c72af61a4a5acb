// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.it.Checkout;
import io.rhizome.it.Command;
import io.rhizome.it.LaterReleases;
import io.rhizome.it.LocalMesh;
import io.rhizome.it.NodeProcess;
import io.rhizome.it.RealMesh;
import io.rhizome.it.SmallDisk;
import io.rhizome.it.wan.WanBed;
import io.rhizome.it.wan.WanLink;
import io.rhizome.it.wan.WanMesh;
import io.rhizome.it.wan.WanNode;
import io.rhizome.it.wan.WanSite;
import java.io.IOException;
import java.net.http.HttpClient;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/**
 * Upgrades small meshes with real packages. {@code deploy/bench upkeep} does it under load, {@code
 * HomeIT} at home, and {@code .ci/packages/service} under systemd.
 */
@EnabledIfSystemProperty(
    named = "rhizome.nightly",
    matches = "true",
    disabledReason = "takes minutes: .ci/nightly upgrades")
final class SelfUpgradeIT {
  private static final Duration LIMIT = Duration.ofMinutes(5);

  /** One command sends the package, and waits for its unpacking, a restart and the trial. */
  private static final Duration UPGRADE_LIMIT = Duration.ofMinutes(10);

  private static final int JOB_ITEMS = 200;

  /** Fewer than four priced sites are no leaves. */
  private static final List<String> SHIPS = List.of("b", "c", "d", "e");

  @Test
  void upgradesTheMachinesWhoseOwnersAllowItAndYieldsToAPackageInstalledByHand() throws Exception {
    SmallDisk.missingForExt4().ifPresent(Assumptions::abort);
    Checkout checkout = Checkout.find();
    try (LaterReleases releases = LaterReleases.install(checkout);
        LocalMesh mesh = LocalMesh.create(checkout, 2)) {
      try {
        upgrade(releases, mesh);
      } catch (Exception | AssertionError e) {
        System.out.println(mesh.logTails());
        throw e;
      }
    }
  }

  private static void upgrade(LaterReleases releases, LocalMesh mesh) throws Exception {
    NodeProcess desktop = mesh.node(1);
    NodeProcess laptop = mesh.node(2);
    mesh.nodes().forEach(node -> node.useLauncher(releases.launcher()));
    mesh.setEnvironment("RHIZOME_JAVA_OPTS", LaterReleases.JAVA_OPTS);
    desktop.setEnvironment("RHIZOME_UPGRADES_ALLOW", "true");
    laptop.setEnvironment("RHIZOME_UPGRADES_ALLOW", "false");
    mesh.startAll();
    mesh.awaitMembers();
    mesh.operate(1, "model", "push", example(releases), "--name", "digits");
    LaterReleases.Tree release = releases.next();
    long pid = desktop.pid();

    Command upgraded =
        Command.run(
                mesh.directory(),
                UPGRADE_LIMIT,
                List.of(
                    releases.launcher().toString(),
                    "upgrade",
                    releases.packForDebian(release).toString(),
                    "--trial=1m",
                    "--node=" + desktop.address(),
                    "--operator-key=" + mesh.operatorKey()))
            .orThrow();

    System.out.println(upgraded.err() + upgraded.out());
    assertThat(upgraded.out()).contains("completed", "1 of 2 nodes run it", "upgrades.allow");
    assertThat(laptop.directory().resolve("releases")).doesNotExist();
    assertThat(ProcessHandle.of(pid).orElseThrow().isAlive())
        .as("the process that the owner started")
        .isTrue();
    assertThat(LaterReleases.versionOf(desktop)).isEqualTo(release.version());

    catchUpOnABadDisk(mesh, release.version());
    assertThat(mesh.operate(1, "upgrade", "status", "--wait").out())
        .contains("2 of 2 nodes run it");

    restart(mesh, 1);
    assertThat(LaterReleases.versionOf(desktop)).isEqualTo(release.version());
    assertThat(ProcessHandle.of(desktop.pid()).orElseThrow().info().command().orElseThrow())
        .contains("/releases/")
        .endsWith("/java");

    LaterReleases.Tree byHand = releases.next();
    desktop.useLauncher(byHand.home().resolve("bin/rhizome"));
    restart(mesh, 1);
    assertThat(LaterReleases.versionOf(desktop)).isEqualTo(byHand.version());
    assertThat(mesh.operate(1, "upgrade", "status", "--wait").out()).contains("newer release");
    mesh.awaitHolders("digits", 1);
  }

  /**
   * The second node is allowed later. Its disk is full, then loses power, and is then full again.
   */
  private static void catchUpOnABadDisk(LocalMesh mesh, String version) throws Exception {
    NodeProcess laptop = mesh.node(2);
    Path releases = laptop.directory().resolve("releases");
    stop(laptop);
    SmallDisk disk = SmallDisk.mountExt4(laptop.directory(), 600);
    mesh.own((AutoCloseable) disk::unmount);
    var unused = disk.fill();
    laptop.setEnvironment("RHIZOME_UPGRADES_ALLOW", "true");
    // As if the temporary directory were full too, so that the process cannot replace itself.
    laptop.setEnvironment("RHIZOME_JAVA_OPTS", LaterReleases.JAVA_OPTS + " -Djna.nounpack=true");
    mesh.restart(2);
    await(() -> mesh.tryToOperate(2, "status", "--json").out().contains("upgrade-blocked"));

    disk.free();
    await(() -> Files.exists(releases.resolve("trial.1")));
    List<ProcessHandle> processes =
        ProcessHandle.of(laptop.pid()).orElseThrow().descendants().toList();
    disk.abort();
    laptop.kill();
    processes.forEach(process -> process.onExit().join());
    disk.repair();

    unused = disk.fill();
    mesh.restart(2);
    await(() -> Files.exists(releases.resolve("current")));
    assertThat(LaterReleases.versionOf(laptop)).isEqualTo(version);
    disk.free();
  }

  @Test
  void upgradesOneLeafOverItsLinkAndAnotherByABundle() throws Exception {
    WanBed.missing().ifPresent(Assumptions::abort);
    Checkout checkout = Checkout.find();
    try (LaterReleases releases = LaterReleases.install(checkout);
        WanMesh mesh =
            WanMesh.create(
                checkout, bed -> List.of(bed.addSite("a", WanLink.ofMillis(5)).addHost()))) {
      try {
        upgradeLeaves(releases, mesh);
      } catch (Exception | AssertionError e) {
        System.out.println(mesh.logTails());
        throw e;
      }
    }
  }

  private static void upgradeLeaves(LaterReleases releases, WanMesh mesh) throws Exception {
    WanNode office = mesh.node(1);
    install(releases, office.process());
    office.process().start();
    LaterReleases.Tree release = releases.next();
    String archive = releases.pack(release, ".tar").toString();
    office.awaitReady();
    for (String ship : SHIPS) {
      Path site =
          Files.writeString(
              mesh.directory().resolve("site.yaml"),
              "{kind: Site, name: %s, spec: {tier: edge, region: sea, policyExcerpt: true, uplink: {pricePerGb: 1}}}"
                  .formatted(ship));
      RealMesh.repeatUntilDone(() -> office.tryToOperateInProcess("apply", "-f", site.toString()));
    }
    WanNode linked = join(releases, mesh, mesh.bed().addNatSite("b", WanLink.ofMillis(40)));
    WanSite atSea = mesh.bed().addNatSite("c", WanLink.ofMillis(40));
    List<WanNode> aboard = List.of(join(releases, mesh, atSea), join(releases, mesh, atSea));
    mesh.awaitReady();
    // A leaf looks for the other holders of its models before it switches.
    for (WanNode holder : List.of(linked, aboard.get(0))) {
      RealMesh.repeatUntilDone(() ->
          holder.tryToOperateInProcess(
              "model", "push", example(releases), "--name", holder.host().site().name()));
    }
    RealMesh.repeatUntilDone(() -> aboard.get(1).tryToOperateInProcess("model", "load", "c"));
    atSea.cut();

    operate(office, "upgrade", archive, "--wave", "b", "--trial", "1m", "--no-wait");
    awaitConfirmed(linked, release);
    assertThat(operate(linked, "upgrade", "status")).contains("other leaves are left out");
    awaitConfirmed(office, release);

    String bundle = mesh.directory().resolve("c.bundle").toString();
    operate(office, "upgrade", "complete");
    operate(office, "bundle", "write", bundle, "--site", "c", "--release");
    // A node that still counts on the head office would wait for it to confirm the release.
    for (WanNode node : aboard) {
      await(() -> node.tryToOperateInProcess("status").out().contains(" 2 usable of "));
    }
    assertThat(mesh.rhizome(aboard.get(0).host(), "bundle", "import", bundle).orThrow().out())
        .contains("the site will switch to it");
    for (WanNode node : aboard) {
      awaitConfirmed(node, release);
    }

    atSea.restore();
    await(() -> operate(office, "upgrade", "status").contains("4 of 4 nodes run it"));
  }

  @Test
  void aReleasePassesAlongALine() throws Exception {
    WanBed.missing().ifPresent(Assumptions::abort);
    Checkout checkout = Checkout.find();
    try (LaterReleases releases = LaterReleases.install(checkout);
        WanMesh mesh =
            WanMesh.create(
                checkout, bed -> List.of(bed.addSite("a", WanLink.UNSHAPED).addHost()))) {
      try {
        upgradeLine(releases, mesh);
      } catch (Exception | AssertionError e) {
        System.out.println(mesh.logTails());
        throw e;
      }
    }
  }

  /** The far end switches first, so the release must pass two relays. */
  private static void upgradeLine(LaterReleases releases, WanMesh mesh) throws Exception {
    WanNode office = mesh.node(1);
    install(releases, office.process());
    office.process().start();
    LaterReleases.Tree release = releases.next();
    String archive = releases.pack(release, ".tar").toString();
    office.awaitReady();
    WanNode last = office;
    for (String name : List.of("b", "c", "d")) {
      WanSite site = mesh.bed().addSite(name, WanLink.UNSHAPED);
      site.cut();
      site.connectTo(last.host().site(), WanLink.ofMillis(5));
      last = join(releases, mesh, last, site);
      last.awaitReady();
    }
    mesh.awaitMembers();

    operate(office, "upgrade", archive, "--wave", "d", "--trial", "1m", "--no-wait");

    for (int i = 4; i >= 1; i--) {
      awaitConfirmed(mesh.node(i), release);
    }
    await(() -> operate(office, "upgrade", "status").contains("4 of 4 nodes run it"));
  }

  private static void install(LaterReleases releases, NodeProcess node) {
    node.useLauncher(releases.launcher());
    node.useShippedJit();
    node.setEnvironment("RHIZOME_JAVA_OPTS", LaterReleases.JAVA_OPTS);
    node.setEnvironment("RHIZOME_UPGRADES_ALLOW", "true");
  }

  private static WanNode join(LaterReleases releases, WanMesh mesh, WanSite site) throws Exception {
    return join(releases, mesh, mesh.node(1), site);
  }

  private static WanNode join(LaterReleases releases, WanMesh mesh, WanNode seed, WanSite site)
      throws Exception {
    String token =
        RealMesh.repeatUntilDone(() ->
                seed.tryToOperateInProcess(
                    "token", "create", "--label", "site=" + site.name(), "--no-vote"))
            .out();
    WanNode node = mesh.add(site.addHost());
    install(releases, node.process());
    node.process().join(token.strip());
    return node;
  }

  private static String operate(WanNode node, String... arguments) throws Exception {
    return node.tryToOperateInProcess(arguments).orThrow().out();
  }

  private static void awaitConfirmed(WanNode node, LaterReleases.Tree release) throws Exception {
    await(() -> Files.exists(node.process().directory().resolve("releases/current")));
    assertThat(LaterReleases.versionOf(node.process())).isEqualTo(release.version());
  }

  @Test
  void aVoterThatGoesBackKeepsTheJobsAndPolicyOfBothReleases() throws Exception {
    Checkout checkout = Checkout.find();
    try (LaterReleases releases = LaterReleases.install(checkout);
        LocalMesh mesh = LocalMesh.create(checkout, 1)) {
      try {
        goBackDuringJobs(releases, mesh);
      } catch (Exception | AssertionError e) {
        System.out.println(mesh.logTails());
        throw e;
      }
    }
  }

  private static void goBackDuringJobs(LaterReleases releases, LocalMesh mesh) throws Exception {
    NodeProcess voter = mesh.node(1);
    RestClient rest = new RestClient(HttpClient.newHttpClient(), voter);
    String items =
        "{\"inputs\": [{\"name\": \"x\", \"datatype\": \"FP32\", \"shape\": [1], \"data\": [1]}]}\n"
            .repeat(JOB_ITEMS);
    Path broken = mesh.directory().resolve("broken");
    LaterReleases.Tree release = releases.nextThatRuns("[ ! -e '%s' ] || exit 1".formatted(broken));
    install(releases, voter);
    mesh.startAll();
    mesh.pushBuiltIn(1, "timer", "service_millis=100");
    StoredMeshIT.await("a job").until(() -> rest.submit("early", "timer", items));
    mesh.operate(
        1, "upgrade", releases.pack(release, ".tar").toString(), "--trial", "1h", "--no-wait");

    await(() -> Files.exists(voter.directory().resolve("releases/serving")));
    StoredMeshIT.await("a job").until(() -> rest.submit("late", "timer", items));
    StoredMeshIT.await("a result").until(() -> rest.done("late") > 0);
    RealMesh.repeatUntilDone(() -> mesh.tryToOperate(1, "key", "create", "on-trial"));
    Files.createFile(broken);
    ProcessHandle.of(voter.pid())
        .orElseThrow()
        .descendants()
        .filter(process -> process.info().command().orElse("").endsWith("/java"))
        .forEach(ProcessHandle::destroyForcibly);

    await(() -> mesh.tryToOperate(1, "upgrade", "status").out().contains("exited three times"));
    assertThat(mesh.operate(1, "key", "ls").out()).contains("on-trial");
    for (String job : List.of("early", "late")) {
      StoredMeshIT.await(job).until(() -> rest.done(job) == JOB_ITEMS);
      StoredMeshIT.assertEachItemHasOneResult(rest, job, JOB_ITEMS);
    }
  }

  @Test
  void waitsForItsWindowAndItsOwnerAndGoesBackWhenRequestsFail() throws Exception {
    Checkout checkout = Checkout.find();
    try (LaterReleases releases = LaterReleases.install(checkout);
        LocalMesh mesh = LocalMesh.create(checkout, 1)) {
      try {
        waitAndFail(releases, mesh);
      } catch (Exception | AssertionError e) {
        System.out.println(mesh.logTails());
        throw e;
      }
    }
  }

  private static void waitAndFail(LaterReleases releases, LocalMesh mesh) throws Exception {
    install(releases, mesh.node(1));
    mesh.startAll();
    mesh.operate(
        1, "model", "push", example(releases), "--name=digits", "--postprocess=softmax topk(1)");
    assertThat(mesh.operate(1, "node", "restart").out()).contains("restarted");
    String installed = LaterReleases.versionOf(mesh.node(1));
    String archive = releases.pack(releases.next(), ".tar").toString();
    Callable<String> status = () -> mesh.tryToOperate(1, "upgrade", "status", "--json").out();
    LocalTime now = LocalTime.now(ZoneOffset.UTC).truncatedTo(ChronoUnit.MINUTES);
    RestClient rest = new RestClient(HttpClient.newHttpClient(), mesh.node(1));

    mesh.operate(
        1,
        "upgrade",
        archive,
        "--no-wait",
        "--window=" + now.plusHours(2) + "-" + now.plusHours(3));
    await(() -> status.call().contains("daily window"));
    mesh.operate(1, "node", "pause");
    mesh.operate(
        1,
        "upgrade",
        archive,
        "--no-wait",
        "--trial=2m",
        "--window=" + now + "-" + now.plusHours(2));
    await(() -> status.call().contains("it is paused"));
    mesh.operate(1, "node", "resume");
    await(() -> status.call().contains("COMPLETED"));

    byte[] failing = overflowingRequest();
    assertThatThrownBy(() -> rest.infer("digits", failing)).hasMessageContaining("answered 500");
    await(() -> {
      assertThatThrownBy(() -> rest.infer("digits", failing)).isInstanceOf(IOException.class);
      return Files.exists(mesh.node(1).directory().resolve("releases/failed.requests"));
    });
    await(() ->
        status.call().contains("most requests")
            && LaterReleases.versionOf(mesh.node(1)).equals(installed));
    StoredMeshIT.await("the metric")
        .until(() -> rest.get("/metrics").contains("rhizome_upgrade_failed 1"));
  }

  /** The model digits overflows on this request, which stands in for a broken model or release. */
  static byte[] overflowingRequest() {
    return "{\"inputs\": [{\"name\": \"pixels\", \"datatype\": \"FP32\", \"shape\": [1, 1, 8, 8], \"data\": %s}]}"
        .formatted(Collections.nCopies(64, "3e38"))
        .getBytes(StandardCharsets.UTF_8);
  }

  static String example(LaterReleases releases) {
    return releases.installation().resolve("examples/digits.onnx").toString();
  }

  private static void await(Callable<Boolean> condition) {
    Awaitility.await()
        .pollInSameThread()
        .pollInterval(Duration.ofMillis(500))
        .atMost(LIMIT)
        .until(condition);
  }

  private static void stop(NodeProcess node) throws InterruptedException {
    node.terminate();
    assertThat(node.awaitExit(LIMIT)).isZero();
  }

  private static void restart(LocalMesh mesh, int i) throws Exception {
    stop(mesh.node(i));
    mesh.restart(i);
  }
}

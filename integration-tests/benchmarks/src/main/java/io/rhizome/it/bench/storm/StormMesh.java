// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.storm;

import io.rhizome.it.Checkout;
import io.rhizome.it.Command;
import io.rhizome.it.NativeLibrary;
import io.rhizome.it.NodeProcess;
import io.rhizome.it.RealMesh;
import io.rhizome.it.ReleasedDistribution;
import io.rhizome.it.SmallDisk;
import io.rhizome.it.WallClock;
import io.rhizome.it.engine.MockEngine;
import io.rhizome.it.sources.Mosquitto;
import io.rhizome.it.sources.ProgramHost;
import io.rhizome.it.sources.WebhookReceiver;
import io.rhizome.it.wan.WanBed;
import io.rhizome.it.wan.WanHost;
import io.rhizome.it.wan.WanLink;
import io.rhizome.it.wan.WanMesh;
import io.rhizome.it.wan.WanNode;
import io.rhizome.it.wan.WanSite;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;

/**
 * A running mesh as {@link Layout} describes it, with its engines, its broker and its webhook. The
 * webhook is at a site without nodes, so a site that loses its uplink must queue results and
 * alerts.
 */
final class StormMesh implements AutoCloseable {
  /** Far more than a node needs, so that only a fault makes it report a full disk. */
  private static final int DISK_MEGABYTES = 1024;

  private static final int ENGINE_PORT = 11500;
  private static final int WEBHOOK_PORT = 8080;

  private final Map<String, MockEngine> engines = new TreeMap<>();
  private final Map<String, SmallDisk> disks = new TreeMap<>();
  private final Map<String, WallClock> clocks = new TreeMap<>();
  private final WanMesh mesh;
  private final Purpose purpose;
  private final Mosquitto broker;
  private final WebhookReceiver webhook;
  private final String webhookUrl;

  /** The use of a mesh. */
  enum Purpose {
    /** Disks and clocks can fail, and two nodes run the last release. */
    STORM,
    /** Disks and clocks can fail. All nodes run this build, so they write its newest formats. */
    STORM_OF_ONE_RELEASE,
    /** All nodes run this build, and their heaps are resident from the start. */
    SOAK
  }

  /** Returns the prerequisite that this machine lacks, if any. */
  static Optional<String> missing(Purpose purpose) throws IOException, InterruptedException {
    Optional<String> missing =
        WanBed.missing()
            .or(() ->
                ProgramHost.missing("mosquitto", "mosquitto_pub", "openssl").stream()
                    .findFirst()
                    .map(program -> program + " is not installed"));
    if (missing.isPresent() || purpose == Purpose.SOAK) {
      return missing;
    }
    return NativeLibrary.isCompilerAvailable()
        ? SmallDisk.missingForExt4()
        : Optional.of("there is no C compiler `cc`");
  }

  /**
   * Starts all nodes, and waits until they know each other.
   *
   * @param logs receives the nodes' logs when the mesh closes
   */
  static StormMesh start(Checkout checkout, Purpose purpose, Path logs)
      throws IOException, InterruptedException {
    WanMesh mesh = WanMesh.create(checkout, StormMesh::addFounders);
    return mesh.setUp(() -> new StormMesh(mesh, purpose, logs));
  }

  private static List<WanHost> addFounders(WanBed bed) throws IOException, InterruptedException {
    Map<String, WanSite> sites =
        Map.of(
            "a",
            bed.addSite("a", WanLink.ofMillis(5)),
            "b",
            bed.addSite("b", WanLink.ofMillis(20)),
            "c",
            bed.addSite("c", WanLink.ofMillis(50)));
    List<WanHost> founders = new ArrayList<>();
    for (String host : Layout.FOUNDERS) {
      founders.add(find(sites, Layout.siteOf(host)).addHost());
    }
    return founders;
  }

  private StormMesh(WanMesh mesh, Purpose purpose, Path logs)
      throws IOException, InterruptedException {
    this.mesh = mesh;
    this.purpose = purpose;
    WanBed bed = mesh.bed();
    var _ =
        mesh.add(bed.addNatSite(Layout.siteOf(Layout.BEHIND_NAT), WanLink.ofMillis(15)).addHost());
    WanHost brokerHost = node(Layout.PIPELINE_SITE + 1).host().site().addHost();
    Path brokerFiles = Files.createDirectory(mesh.directory().resolve("broker"));
    broker =
        mesh.own(
            new Mosquitto(
                new ProgramHost(brokerFiles, brokerHost.address(), brokerHost.wrap(List.of()))));
    webhook = mesh.own(new WebhookReceiver());
    WanHost webhookHost = bed.addSite("outside", WanLink.ofMillis(5)).addHost();
    webhookHost.offer(WEBHOOK_PORT, webhook.port());
    webhookUrl = "http://" + webhookHost.address() + ":" + WEBHOOK_PORT;

    attachEngines();
    if (purpose == Purpose.STORM) {
      useLastRelease(mesh.checkout());
    }
    if (purpose != Purpose.SOAK) {
      prepareForFaults(mesh.checkout());
    } else {
      // Otherwise a heap of fixed size would look like growth while its pages are first used.
      mesh.setEnvironment("JDK_JAVA_OPTIONS", "-XX:+AlwaysPreTouch");
    }
    mesh.own(() -> keepLogs(logs));
    startNodes();
  }

  private static <T> T find(Map<String, T> map, String name) {
    return Objects.requireNonNull(map.get(name), name);
  }

  private void attachEngines() throws IOException, InterruptedException {
    String models = Layout.CHAT_MODEL + "," + Layout.JOB_CHAT_MODEL;
    for (String host : Layout.ENGINE_HOSTS) {
      MockEngine engine =
          mesh.own(MockEngine.start("kind=ollama", "models=" + models, "stepMillis=60"));
      engines.put(host, engine);
      node(host).host().offer(ENGINE_PORT, engine.port());
      node(host).process().setEnvironment("RHIZOME_ENGINES", "http://127.0.0.1:" + ENGINE_PORT);
    }
  }

  private void useLastRelease(Checkout checkout) throws IOException, InterruptedException {
    Path launcher =
        new ReleasedDistribution(checkout).unpackInto(mesh.directory().resolve("last-release"));
    Layout.LAST_RELEASE.forEach(host -> node(host).process().useLauncher(launcher));
    for (String host : Layout.FOUNDERS) {
      writeAsLastRelease(node(host).process().directory());
    }
  }

  private void prepareForFaults(Checkout checkout) throws IOException, InterruptedException {
    Path library = NativeLibrary.build(checkout, "wallclock", mesh.directory());
    for (String host : Layout.NEW_FOUNDERS) {
      NodeProcess process = node(host).process();
      clocks.put(host, WallClock.install(library, process));
      SmallDisk disk = SmallDisk.mountExt4(process.directory(), DISK_MEGABYTES);
      mesh.own(disk::unmount);
      disks.put(host, disk);
    }
  }

  /** The last release cannot run in a mesh that is founded from this build's files. */
  private static void writeAsLastRelease(Path node) throws IOException {
    Files.writeString(node.resolve("roster.yaml"), "# protect: true\n", StandardOpenOption.APPEND);
    Files.deleteIfExists(node.resolve("oldest-reader"));
    Files.deleteIfExists(node.resolve(".oldest-reader.checked"));
  }

  private void startNodes() throws IOException, InterruptedException {
    mesh.setEnvironment("RHIZOME_SECRET_HOOK", WebhookReceiver.TOKEN);
    mesh.setEnvironment("NO_PROXY", "*");
    start(Layout.FOUNDERS);
    String label = "site=" + Layout.siteOf(Layout.BEHIND_NAT);
    Command token =
        RealMesh.repeatUntilDone(
            () -> at(Layout.PUSH_HOST).operate("token", "create", "--label", label));
    WanNode joining = node(Layout.BEHIND_NAT);
    joining.process().join(token.out().strip());
    var _ = mesh.clientKey();
    joining.awaitReady();
    mesh.awaitMembers();
  }

  /** Starts stopped nodes together, and waits until they are ready. */
  void start(List<String> hosts) throws IOException, InterruptedException {
    for (String host : hosts) {
      node(host).process().start();
    }
    for (String host : hosts) {
      node(host).awaitReady();
    }
  }

  WanBed bed() {
    return mesh.bed();
  }

  WanMesh mesh() {
    return mesh;
  }

  WanNode node(String host) {
    return mesh.nodeOn(host);
  }

  NodeCalls at(String host) {
    return new NodeCalls(mesh, node(host));
  }

  /** Returns the host of a node's name such as node-1, or the name itself if no node has it. */
  String hostOf(String name) {
    return Layout.HOSTS.stream()
        .filter(host -> node(host).name().equals(name))
        .findFirst()
        .orElse(name);
  }

  /** Returns true if the nodes store large jobs in blocks, which the last release cannot read. */
  boolean hasBlocks() {
    return purpose != Purpose.STORM;
  }

  /** Returns true if the node of a name such as node-1 runs the last release. */
  boolean runsLastRelease(String name) {
    return purpose == Purpose.STORM && Layout.LAST_RELEASE.contains(hostOf(name));
  }

  MockEngine engine(String host) {
    return find(engines, host);
  }

  SmallDisk disk(String host) {
    return find(disks, host);
  }

  WallClock clock(String host) {
    return find(clocks, host);
  }

  /** Returns the broker. Hold its lock to publish, stop or start. */
  Mosquitto broker() {
    return broker;
  }

  WebhookReceiver webhook() {
    return webhook;
  }

  /** Returns the URL under which the nodes reach a path of the webhook. */
  String webhookUrl(String path) {
    return webhookUrl + path;
  }

  private void keepLogs(Path logs) throws IOException {

    for (WanNode node : mesh.nodes()) {
      if (Files.exists(node.process().log())) {
        String name = node.host().name() + "-" + node.name() + ".log";
        Files.copy(node.process().log(), logs.resolve(name));
      }
    }
  }

  @Override
  public void close() {
    mesh.close();
  }
}

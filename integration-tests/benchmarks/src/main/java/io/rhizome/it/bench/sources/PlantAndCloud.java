// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.sources;

import io.rhizome.it.Checkout;
import io.rhizome.it.RealMesh;
import io.rhizome.it.bench.MeshRow;
import io.rhizome.it.bench.resources.ProcessCounters;
import io.rhizome.it.sources.Mosquitto;
import io.rhizome.it.sources.ProgramHost;
import io.rhizome.it.sources.RtspCamera;
import io.rhizome.it.wan.WanHost;
import io.rhizome.it.wan.WanLink;
import io.rhizome.it.wan.WanMesh;
import io.rhizome.it.wan.WanNode;
import io.rhizome.it.wan.WanSite;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A running mesh in the sites plant and cloud, with its brokers and cameras. Not thread-safe. */
public final class PlantAndCloud implements MeshRow.Workload {
  /** The topic to which pipelines send their results. */
  static final String RESULTS = "results";

  /** The picture of a camera that costs little to encode. */
  static final String BLANK_PICTURE = "-f lavfi -i color=white:size=64x64:rate=10";

  private static final WanLink UPLINK = WanLink.ofMillis(10);

  private final WanMesh mesh;

  private PlantAndCloud(WanMesh mesh) {
    this.mesh = mesh;
  }

  static PlantAndCloud start(Checkout checkout, int plantNodes)
      throws IOException, InterruptedException {
    WanMesh mesh =
        WanMesh.create(
            checkout,
            bed -> {
              List<WanHost> hosts =
                  new ArrayList<>(List.of(bed.addSite("cloud", UPLINK).addHost()));
              WanSite plant = bed.addSite("plant", UPLINK);
              for (int i = 0; i < plantNodes; i++) {
                hosts.add(plant.addHost());
              }
              return hosts;
            });
    return mesh.setUp(() -> {
      mesh.setEnvironment("RHIZOME_SECRET_CAMERA", RtspCamera.PASSWORD);
      mesh.startAll();
      mesh.awaitMembers();
      return new PlantAndCloud(mesh);
    });
  }

  Checkout checkout() {
    return mesh.checkout();
  }

  @Override
  public WanMesh mesh() {
    return mesh;
  }

  WanNode cloudNode() {
    return mesh.node(1);
  }

  /** Returns the plant's first node. */
  WanNode plantNode() {
    return mesh.node(2);
  }

  WanSite plant() {
    return plantNode().host().site();
  }

  WanNode node(String name) {
    return mesh.nodes().stream().filter(node -> node.name().equals(name)).findFirst().orElseThrow();
  }

  /** Starts a broker on a new host of the site. */
  Mosquitto addBroker(WanSite site) throws IOException, InterruptedException {
    return mesh.own(new Mosquitto(addProgramHost(site)));
  }

  /** Starts a camera on a new host of the plant. The picture is the input options of ffmpeg. */
  RtspCamera addCamera(String picture) throws IOException, InterruptedException {
    return mesh.own(new RtspCamera(addProgramHost(plant()), picture));
  }

  private ProgramHost addProgramHost(WanSite site) throws IOException, InterruptedException {
    WanHost host = site.addHost();
    Path directory = Files.createTempDirectory(mesh.directory(), host.name());
    return new ProgramHost(directory, host.address(), host.wrap(List.of()));
  }

  /** Puts a model on all nodes of the plant. */
  void push(String model, String... options) throws IOException, InterruptedException {
    List<String> words = new ArrayList<>(List.of("model", "push", "--name", model));
    words.addAll(List.of(options));
    words.addAll(List.of("--on", "site=plant"));
    plantNode().operate(words.toArray(String[]::new));
    mesh.awaitHolders(model, mesh.nodes().size() - 1);
  }

  /** Puts a model that takes an image and this long to run on all nodes of the plant. */
  void pushTimer(String model, int runMillis) throws IOException, InterruptedException {
    String options =
        "--engine timer --input image:BYTES[1] --output score:FP32[1] --param service_millis=";
    push(model, (options + runMillis).split(" ", -1));
  }

  /** Applies a pipeline of the plant with one step. The source and the sinks are YAML mappings. */
  void applyPipeline(String source, String model, String... sinks) {
    apply(
        "{kind: Pipeline, name: line, spec: {site: plant, source: %s, steps: [{model: %s}], sinks: [%s]}}"
            .formatted(source, model, String.join(", ", sinks)));
  }

  /** Applies a document, as soon as the new mesh has a leader. */
  void apply(String yaml) {
    RealMesh.repeatUntilDone(() -> plantNode().tryToApply(yaml));
  }

  /** A counter of a process, as in {@link ProcessCounters}. */
  interface Counter {
    double of(long pid) throws IOException;
  }

  /** Adds up a counter of the plant's first node and of its {@code ffmpeg}. */
  double sumOverPlantProcesses(Counter counter) throws IOException {
    return sumOverProcesses(plantNode().process().pid(), counter);
  }

  /** Adds up a counter of a process and of its descendants. */
  static double sumOverProcesses(long pid, Counter counter) throws IOException {
    ProcessHandle node = ProcessHandle.of(pid).orElseThrow();
    double sum = counter.of(node.pid());
    for (ProcessHandle child : node.descendants().toList()) {
      sum += counter.of(child.pid());
    }
    return sum;
  }

  static String source(RtspCamera camera, int fps) {
    return "{rtsp: '%s', username: %s, passwordSecret: camera, fps: %d}"
        .formatted(camera.url(), RtspCamera.USER, fps);
  }

  static String sink(String name, Mosquitto broker, boolean snapshot) {
    return "{name: %s, mqtt: '%s', topic: %s, snapshot: %s}"
        .formatted(name, broker.url(), RESULTS, snapshot);
  }
}

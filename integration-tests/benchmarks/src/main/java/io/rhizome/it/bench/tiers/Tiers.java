// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.tiers;

import io.rhizome.it.Checkout;
import io.rhizome.it.Command;
import io.rhizome.it.InferResponses;
import io.rhizome.it.NodeProcess;
import io.rhizome.it.bench.MeshRow;
import io.rhizome.it.wan.WanBed;
import io.rhizome.it.wan.WanHost;
import io.rhizome.it.wan.WanLink;
import io.rhizome.it.wan.WanMesh;
import io.rhizome.it.wan.WanNode;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.v1.ListModelsRequest;
import io.rhizome.v1.ModelInfo;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The running mesh of the guide, with the live model on every node. */
record Tiers(WanMesh mesh) implements MeshRow.Workload {
  static final String PLANT = "plant";
  static final String METRO = "metro";
  static final String CLOUD_EU = "cloud-eu";
  static final String CLOUD_US = "cloud-us";
  static final List<String> SITES = List.of(PLANT, METRO, CLOUD_EU, CLOUD_US);
  static final String LIVE_MODEL = "inspect";

  /** The live requests a second that the plant's workers can run. */
  static final double CAPACITY = 20;

  /** The size of the file of each job's model. */
  static final int MODEL_BYTES = 2_000_000;

  private static final Duration LIVE_RUN = Duration.ofMillis(200);
  private static final List<Integer> DELAYS_MILLIS = List.of(5, 5, 15, 45);
  private static final List<Integer> WORKERS = List.of(4, 16, 16, 16);
  private static final Duration CALL_LIMIT = Duration.ofSeconds(30);
  private static final Pattern DOCUMENT =
      Pattern.compile("(?s)cat > tiers.yaml <<'END'\n(.*?\n)END\n");

  static Tiers start(Checkout checkout) throws IOException, InterruptedException {
    WanMesh mesh = WanMesh.create(checkout, Tiers::addHosts);
    return mesh.setUp(new Tiers(mesh)::startNodes);
  }

  private static List<WanHost> addHosts(WanBed bed) throws IOException, InterruptedException {
    List<WanHost> hosts = new ArrayList<>();
    for (int i = 0; i < SITES.size(); i++) {
      hosts.add(bed.addSite(SITES.get(i), WanLink.ofMillis(DELAYS_MILLIS.get(i))).addHost());
    }
    return hosts;
  }

  private Tiers startNodes() throws IOException, InterruptedException {
    for (int i = 0; i < SITES.size(); i++) {
      NodeProcess process = node(SITES.get(i)).process();
      // Without the warm-up of a user's node, the region stalls at its first requests, and is full.
      // Four optimising compilers would take both cores.
      process.useQuickJitAndWarmUp();
      process.start("--set", "executor.workers=" + WORKERS.get(i));
    }
    mesh.startAll();
    mesh.awaitMembers();
    // A mesh from `mesh init` has it from the start.
    operate("placement", "default");
    applyGuide();
    push(LIVE_MODEL, LIVE_RUN);
    mesh.awaitHolders(LIVE_MODEL, SITES.size());
    return this;
  }

  WanNode node(String site) {
    return mesh.node(SITES.indexOf(site) + 1);
  }

  /** Returns the site whose node gave an answer. */
  String siteOf(ModelInferResponse answer) {
    String name = InferResponses.servedBy(answer);
    return SITES.stream().filter(site -> node(site).name().equals(name)).findFirst().orElseThrow();
  }

  /** Runs a command against the plant's node; it must succeed. */
  Command operate(String... words) throws IOException, InterruptedException {
    return node(PLANT).tryToOperateInProcess(words).orThrow();
  }

  /** Applies the guide's document, which also restores its prices. */
  void applyGuide() throws IOException, InterruptedException {
    Path guide = mesh.checkout().root().resolve("docs/guides/tiers.md");
    Matcher document = DOCUMENT.matcher(Files.readString(guide));
    if (!document.find()) {
      throw new IllegalStateException(guide + " does not write tiers.yaml");
    }
    apply(document.group(1));
  }

  void apply(String yaml) throws IOException, InterruptedException {
    Path file = Files.writeString(mesh.directory().resolve("tiers.yaml"), yaml);
    operate("apply", "-f", file.toString());
  }

  /** Pushes a timer model to the plant. No two models share a chunk. */
  void push(String model, Duration runTime) throws IOException, InterruptedException {
    byte[] weights = new byte[MODEL_BYTES];
    new Random(model.hashCode()).nextBytes(weights);
    Path file = Files.write(mesh.directory().resolve("weights"), weights);
    List<String> words =
        new ArrayList<>(List.of("model", "push", file.toString(), "--engine", "timer"));
    words.addAll(List.of("--name", model, "--param", "service_millis=" + runTime.toMillis()));
    words.addAll(List.of("--input", "x:FP32[-1]", "--output", "y:FP32[-1]"));
    operate(words.toArray(String[]::new));
  }

  /** Returns the sites that have loaded a model, as the plant knows them. */
  Set<String> sitesServing(String model) throws IOException, InterruptedException {
    List<String> ids =
        node(PLANT)
            .client()
            .admin(CALL_LIMIT)
            .listModels(ListModelsRequest.getDefaultInstance())
            .getModelsList()
            .stream()
            .filter(known -> known.getName().equals(model))
            .map(ModelInfo::getReadyOnList)
            .flatMap(List::stream)
            .toList();
    Set<String> sites = new TreeSet<>();
    for (String site : SITES) {
      if (ids.contains(node(site).process().key().id().toString())) {
        sites.add(site);
      }
    }
    return sites;
  }

  /** Returns the size of the model store of a site's node. */
  long storedBytes(String site) throws IOException {
    try (Stream<Path> files = Files.walk(node(site).process().directory().resolve("models"))) {
      return files.filter(Files::isRegularFile).mapToLong(file -> file.toFile().length()).sum();
    }
  }
}

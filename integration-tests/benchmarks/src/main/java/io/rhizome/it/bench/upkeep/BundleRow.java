// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.upkeep;

import io.grpc.StatusRuntimeException;
import io.rhizome.it.Checkout;
import io.rhizome.it.Digits;
import io.rhizome.it.InferResponses;
import io.rhizome.it.PaddedModel;
import io.rhizome.it.RealMesh;
import io.rhizome.it.bench.MeshRow;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import io.rhizome.it.bench.wan.ThreeSites;
import io.rhizome.it.bench.wan.WanLoad;
import io.rhizome.it.wan.WanBed;
import io.rhizome.it.wan.WanLink;
import io.rhizome.it.wan.WanMesh;
import io.rhizome.it.wan.WanNode;
import io.rhizome.it.wan.WanSite;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.v1.ListNodesRequest;
import io.rhizome.v1.NodeInfo;
import java.io.IOException;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;

/** A site that is cut off gets a model version and a deleted key by hand, and later its link. */
final class BundleRow implements MeshRow<MeshRow.Workload> {
  private static final String MODEL = "carried";
  private static final int MODEL_BYTES = 32 << 20;
  private static final Duration EFFECT_LIMIT = Duration.ofMinutes(1);
  private static final Duration REQUEST_PAUSE = Duration.ofMillis(200);

  /** Placement has planned for the whole mesh again by then. */
  private static final Duration WATCH = Duration.ofSeconds(20);

  private static final Pattern SERVED =
      Pattern.compile("(?m)^rhizome_transfer_bytes_total\\{.*direction=\"out\".*} (\\S+)$");

  private static final String POLICY =
      """
      {kind: Site, name: c, spec: {tier: edge, region: sea, uplink: {pricePerGb: 1}}}
      ---
      {kind: Placement, name: aboard, spec: {model: carried, nodes: 'site = "c"', replicas: {min: 2, per: site}}}
      """;

  @Override
  public String name() {
    return "bundle";
  }

  @Override
  public List<String> method(Scale scale) {
    return """
    On a mesh of its own, from the build's distribution: a1, and c1 and c2, which serve a model to a
    client on board. c is cut. A key is deleted, and version 2 of %d MiB is pushed. c1 imports a
    bundle of both, with no key. not_applied: nodes of c that then take the key or answer with
    version 1, and again %d s after policy has come over the link. model_bytes: the bytes of models
    that a1 sent from the cut on. link_share: all IP bytes over c's uplink in that time, both ways,
    over the model's size.
    """
        .formatted(MODEL_BYTES >> 20, WATCH.toSeconds())
        .lines()
        .toList();
  }

  @Override
  public Optional<String> skipReason() throws IOException {
    return WanBed.missing();
  }

  @Override
  public String kind() {
    return "one ship";
  }

  @Override
  public MeshRow.Workload createMesh(Checkout checkout) throws IOException, InterruptedException {
    WanMesh mesh =
        WanMesh.create(checkout, bed -> List.of(bed.addSite("a", WanLink.ofMillis(5)).addHost()));
    return mesh.setUp(() -> {
      mesh.startAll();
      Path policy = Files.writeString(mesh.directory().resolve("ship.yaml"), POLICY);
      RealMesh.repeatUntilDone(
          () -> mesh.node(1).tryToOperateInProcess("apply", "-f", policy.toString()));
      WanSite ship = mesh.bed().addNatSite("c", WanLink.ofMillis(40));
      for (int i = 0; i < 2; i++) {
        String token = operate(mesh, "token", "create", "--label", "site=c", "--no-vote");
        mesh.add(ship.addHost()).process().join(token);
      }
      mesh.awaitReady();
      mesh.awaitMembers();
      return new ThreeSites(mesh);
    });
  }

  @Override
  public Readings run(MeshRow.Workload workload, Scale scale)
      throws IOException, InterruptedException {
    WanMesh mesh = ((ThreeSites) workload).mesh();
    WanNode first = mesh.nodeOn("c1");
    WanSite site = first.host().site();
    ModelInferRequest request =
        Digits.read(mesh.checkout().digitsModel().resolveSibling("digits-test.json"))
            .rawRequest(0)
            .toBuilder()
            .setModelName(MODEL)
            .build();
    Ship ship =
        new Ship(
            List.of(first, mesh.nodeOn("c2")), request, operate(mesh, "key", "create", "bridge"));
    push(mesh, 0);
    ThreeSites.require("version 1 and the key on board", () -> ship.countOthers(1, 200) == 0);

    Callable<String> client =
        () -> InferResponses.servedBy(first.client().infer(request, EFFECT_LIMIT));
    try (WanLoad load =
        new WanLoad(List.of(client), REQUEST_PAUSE, Integer.MAX_VALUE, this::note)) {
      site.cut();
      double servedBefore = servedBytes(mesh);
      long linkBefore = site.bytesIn() + site.bytesOut();
      operate(mesh, "key", "rm", "bridge");
      push(mesh, MODEL_BYTES);
      String file = mesh.directory().resolve("c.bundle").toString();
      operate(mesh, "bundle", "write", file, "--site", "c", "--model", MODEL);
      note(mesh.rhizome(first.host(), "bundle", "import", file).orThrow().out());
      double seconds = ThreeSites.secondsUntil(EFFECT_LIMIT, () -> ship.countOthers(2, 401) == 0);
      int notApplied = ship.countOthers(2, 401);

      site.restore();
      String later = operate(mesh, "key", "create", "later");
      for (WanNode node : ship.nodes()) {
        ThreeSites.require("policy over the link", () -> statusFor(node, later) == 200);
      }
      // The row waits for a download that must not come.
      var _ = ThreeSites.secondsUntil(WATCH, () -> servedBytes(mesh) > servedBefore);
      Readings requests = load.stop();
      return new Readings()
          .with("requests", requests.of("requests"))
          .with("failed", requests.of("failed"))
          .with("not_applied", notApplied + ship.countOthers(2, 401))
          .with("effect_s", seconds)
          .with("file_bytes", (double) Files.size(Path.of(file)))
          .with("model_bytes", servedBytes(mesh) - servedBefore)
          .with(
              "link_share", (double) (site.bytesIn() + site.bytesOut() - linkBefore) / MODEL_BYTES);
    } finally {
      site.restore();
    }
  }

  /** The nodes on board, with a request that names no version, and the key that is deleted. */
  private record Ship(List<WanNode> nodes, ModelInferRequest request, String key) {
    /** Counts the nodes that answer with another version, or give the key another status. */
    int countOthers(long version, int status) throws IOException, InterruptedException {
      int others = 0;
      for (WanNode node : nodes) {
        others += statusFor(node, key) == status && servesItself(node, version) ? 0 : 1;
      }
      return others;
    }

    private boolean servesItself(WanNode node, long version)
        throws IOException, InterruptedException {
      try {
        return node.client()
                .infer(request, EFFECT_LIMIT)
                .getModelVersion()
                .equals(Long.toString(version))
            && node
                .client()
                .admin(EFFECT_LIMIT)
                .listNodes(ListNodesRequest.getDefaultInstance())
                .getNodesList()
                .stream()
                .filter(NodeInfo::getSelf)
                .flatMap(self -> self.getModelsList().stream())
                .anyMatch(held -> held.getVersion() == version && held.getState().equals("READY"));
      } catch (StatusRuntimeException notYet) {
        return false;
      }
    }
  }

  private static String operate(WanMesh mesh, String... words)
      throws IOException, InterruptedException {
    return mesh.node(1).tryToOperateInProcess(words).orThrow().out().trim();
  }

  private static void push(WanMesh mesh, int paddingBytes)
      throws IOException, InterruptedException {
    byte[] padding = new byte[paddingBytes];
    new Random(1).nextBytes(padding);
    Path file = mesh.directory().resolve(MODEL + ".onnx");
    PaddedModel.writeOnnx(
        mesh.checkout().digitsModel().resolveSibling("digits.onnx"), file, padding);
    operate(mesh, "model", "push", file.toString(), "--name", MODEL);
  }

  private static int statusFor(WanNode node, String key) throws IOException, InterruptedException {
    return node.http()
        .send(node.request("/v2/models", key).build(), BodyHandlers.discarding())
        .statusCode();
  }

  private static double servedBytes(WanMesh mesh) throws IOException, InterruptedException {
    return Double.parseDouble(
        SERVED
            .matcher(mesh.node(1).get("/metrics").body())
            .results()
            .findFirst()
            .orElseThrow()
            .group(1));
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.activities;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.rhizome.node.models.bundles.format.BundleException;
import io.rhizome.node.models.bundles.format.BundleHead;
import io.rhizome.storm.models.LinearModel;
import io.rhizome.storm.models.LoadedVersions;
import io.rhizome.storm.stage.Activity;
import io.rhizome.storm.stage.Stage;
import io.rhizome.storm.world.Mesh;
import io.rhizome.storm.world.MeshNode;
import io.rhizome.storm.world.Program;
import io.rhizome.storm.world.World;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Carries a new version of a model and the deletion of a key to a site, if possible to one that is
 * cut off. A node there gets a damaged copy of the bundle, then the bundle, and then the one
 * before. The good one must take effect at the whole site, and the others must change nothing.
 */
public final class Bundles implements Activity {
  private static final String TAKES_EFFECT = "a bundle takes effect at its site";
  private static final String CHANGES_NOTHING = "a bad bundle changes nothing";
  private static final String MODEL = "carried";
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final Duration MEAN_PAUSE = Duration.ofSeconds(25);
  private static final Duration EFFECT_LIMIT = Duration.ofSeconds(60);
  private static final Duration POLL = Duration.ofSeconds(3);
  private static final int FACTOR_BASE = 20_000;

  private static final double DATAGRAM_LOSS = 0.3;
  private static final Duration LOSS_TIME = Duration.ofSeconds(2);

  /** A key is made this many bundles before its deletion, so that a cut-off site knows it. */
  private static final int KEYS_AHEAD = 3;

  private final Stage stage;
  private final World world;
  private final Mesh mesh;
  private final Random random;

  /** Only these nodes have served the first version, and so must load the later ones. */
  private final List<MeshNode> founders;

  private final Deque<Key> keys = new ArrayDeque<>();
  private final Map<String, Bundle> lastTaken = new TreeMap<>();
  private int keysMade;
  private int version = 1;

  private record Key(String id, String secret) {}

  private record Bundle(Path file, int version, Key deleted, MeshNode entry, Duration written) {}

  public Bundles(Stage stage) {
    this.stage = stage;
    world = stage.world();
    mesh = stage.mesh();
    random = world.random("bundles");
    founders = stage.members();
  }

  private static LinearModel model(int version) {
    return new LinearModel(MODEL, FACTOR_BASE + version, 0);
  }

  @Override
  public void setUp() throws IOException {
    String all = founders.stream().map(MeshNode::name).collect(Collectors.joining(","));
    model(version).push(stage, founders.get(0), "--on", all).orThrow();
    for (int i = 0; i < KEYS_AHEAD; i++) {
      makeKey(founders.get(0));
    }
  }

  private void makeKey(MeshNode via) throws IOException {
    Program made = mesh.operate(via, "key", "create", "carried-" + ++keysMade, "--json");
    if (made.succeeded()) {
      JsonNode key = JSON.readTree(made.out());
      keys.add(new Key(key.required("id").asText(), key.required("key").asText()));
    }
  }

  @Override
  public void run() throws Exception {
    stage.repeat(MEAN_PAUSE, random, this::carry);
  }

  private void carry() throws IOException, BundleException {
    List<MeshNode> running = stage.running().stream().filter(founders::contains).toList();
    List<MeshNode> atSea = running.stream().filter(node -> isCutOff(node, world.now())).toList();
    Optional<MeshNode> entry = Stage.pick(atSea.isEmpty() ? running : atSea, random);
    Optional<MeshNode> office =
        entry.flatMap(there ->
            Stage.pick(
                running.stream()
                    .filter(node -> !node.site().equals(there.site()) && !atSea.contains(node))
                    .toList(),
                random));
    Optional<Bundle> written =
        office.isEmpty() ? Optional.empty() : write(office.get(), entry.orElseThrow());
    if (written.isEmpty()) {
      return;
    }
    Bundle bundle = written.get();
    offerDamaged(bundle);
    if (offerWhole(bundle)) {
      Bundle old = lastTaken.put(bundle.entry.site(), bundle);
      if (old != null) {
        offerOld(old, bundle.entry);
      }
      awaitEffect(bundle);
    }
  }

  /** Returns empty if a fault has stopped one of the operator's commands. */
  private Optional<Bundle> write(MeshNode office, MeshNode entry) throws IOException {
    makeKey(office);
    Key key = keys.poll();
    String number = Integer.toString(++version);
    if (key == null
        || !mesh.operate(office, "key", "rm", key.id).succeeded()
        || !model(version).push(stage, office, "--model-version", number).succeeded()) {
      return Optional.empty();
    }
    Path file = world.directory().resolve(number + ".bundle");
    Duration start = world.now();
    Program write =
        mesh.operate(
            office,
            "bundle",
            "write",
            file.toString(),
            "--site",
            entry.site(),
            "--model",
            MODEL + ":" + number);
    if (!write.succeeded() && wasWell(office, start) && stage.members().contains(entry)) {
      world.violation("a node writes a bundle of its own model", write.toString());
    }
    return Optional.of(new Bundle(file, version, key, entry, start))
        .filter(any -> write.succeeded());
  }

  private void offerDamaged(Bundle bundle) throws IOException, BundleException {
    byte[] bytes = Files.readAllBytes(bundle.file);
    Path kept =
        bundle.entry.directory().resolve("bundles/" + BundleHead.read(ByteBuffer.wrap(bytes)).id());
    int at = random.nextInt(bytes.length);
    bytes[at] ^= 1;
    Path damaged =
        Files.write(
            bundle.file.resolveSibling("damaged.bundle"),
            random.nextBoolean() ? bytes : Arrays.copyOf(bytes, at));
    Duration start = world.now();
    boolean tookKey = statusFor(bundle.deleted, bundle.entry) == 200;
    boolean hadModel = model(bundle.version).isStoredAt(bundle.entry);

    Program refused = take(damaged, bundle.entry);

    boolean changed =
        (tookKey && statusFor(bundle.deleted, bundle.entry) == 401)
            || (!hadModel && model(bundle.version).isStoredAt(bundle.entry));
    // Over a link, the key's deletion and the model may come at any time.
    if (refused.succeeded() || Files.exists(kept) || (changed && isCutOff(bundle.entry, start))) {
      world.violation(CHANGES_NOTHING, "with damage at byte " + at + ": " + refused);
    }
  }

  /** Returns whether the node has taken the bundle. */
  private boolean offerWhole(Bundle bundle) {
    Duration start = world.now();
    loseDatagrams(bundle.entry);
    Program taken = take(bundle.file, bundle.entry);
    if (taken.succeeded()) {
      world.reached(
          isCutOff(bundle.entry, start) ? "a cut-off site takes a bundle" : "a bundle is taken");
    } else if (wasWell(bundle.entry, start)
        && !taken.err().contains("before this node had its key")
        && !hasEffect(bundle, bundle.entry)) {
      world.violation(TAKES_EFFECT, taken.toString());
    }
    return taken.succeeded();
  }

  /** With some loss, the news of a bundle may overtake that of its model. */
  private void loseDatagrams(MeshNode node) {
    Duration end = world.now().plus(LOSS_TIME);
    Random loss = new Random(random.nextLong());
    world
        .network()
        .loseDatagrams(
            node.host(), () -> world.now().compareTo(end) < 0 && loss.nextDouble() < DATAGRAM_LOSS);
  }

  /** Only its revocations may count. {@link #awaitEffect} then finds what it has undone. */
  private void offerOld(Bundle old, MeshNode node) {
    Program late = take(old.file, node);
    world.reached("an old bundle is offered");
    if (late.out().lines().anyMatch(line -> line.matches("took (?!revocations).*"))) {
      world.violation(CHANGES_NOTHING, "after a newer one: " + late);
    }
  }

  private void awaitEffect(Bundle bundle) {
    Duration start = world.now();
    List<MeshNode> behind = findBehind(bundle);
    while (!behind.isEmpty() && world.now().minus(start).compareTo(EFFECT_LIMIT) < 0) {
      world.pass(POLL);
      behind = findBehind(bundle);
    }
    for (MeshNode node : behind) {
      if (wasWell(node, start)
          && wasWell(bundle.entry, start)
          && stage.wasReachable(bundle.entry, node, start)) {
        world.violation(TAKES_EFFECT, describe(bundle, node));
      }
    }
  }

  @Override
  public List<String> unmet() {
    List<String> unmet = new ArrayList<>();
    for (Bundle bundle : lastTaken.values()) {
      if (stage.members().contains(bundle.entry)) {
        findBehind(bundle).forEach(node -> unmet.add(describe(bundle, node)));
      }
    }
    return unmet;
  }

  private List<MeshNode> findBehind(Bundle bundle) {
    return stage.at(bundle.entry.site()).stream()
        .filter(node -> founders.contains(node) && !hasEffect(bundle, node))
        .toList();
  }

  /**
   * A node with a later key cannot read the bundle, and gets only the deletion, from its voters.
   */
  private boolean hasEffect(Bundle bundle, MeshNode node) {
    return statusFor(bundle.deleted, node) == 401
        && (newestServed(node) >= bundle.version
            || !stage.hasKeptItsKey(node, bundle.written)
            || cameLate(bundle, node));
  }

  /**
   * A node that was down at the import ignores the bundle's model once its site has a newer one.
   */
  private boolean cameLate(Bundle bundle, MeshNode node) {
    Duration end = bundle.written.plus(Stage.GRACE);
    return !node.equals(bundle.entry)
        && stage.outagesSince(bundle.written).stream()
            .anyMatch(outage -> outage.isDown(node) && outage.overlaps(bundle.written, end))
        && newestServed(node) > 0
        && IntStream.rangeClosed(bundle.version + 1, version)
            .anyMatch(newer -> stage.at(node.site()).stream().anyMatch(model(newer)::isStoredAt));
  }

  private String describe(Bundle bundle, MeshNode node) {
    return "%s took %s, but %s serves version %d, and answers the deleted key with %d"
        .formatted(
            bundle.entry,
            bundle.file.getFileName(),
            node,
            newestServed(node),
            statusFor(bundle.deleted, node));
  }

  private int newestServed(MeshNode node) {
    return LoadedVersions.seenBy(stage, node, MODEL).stream()
        .filter(copy -> copy.node().equals(node.name()))
        .mapToInt(LoadedVersions.Copy::version)
        .max()
        .orElse(0);
  }

  private int statusFor(Key key, MeshNode node) {
    return mesh.statusWithKey(node, key.secret);
  }

  private Program take(Path file, MeshNode node) {
    return mesh.operate(node, "bundle", "import", file.toString());
  }

  /** True if only faults of links have touched a node since a time. */
  private boolean wasWell(MeshNode node, Duration since) {
    return stage.members().contains(node)
        && stage.outagesSince(since).stream()
            .noneMatch(outage -> !outage.kind().equals("link") && outage.victims().contains(node));
  }

  /** True if one fault has kept a node's site cut off from all others since a time. */
  private boolean isCutOff(MeshNode node, Duration since) {
    List<MeshNode> others =
        mesh.nodes().stream().filter(other -> !other.site().equals(node.site())).toList();
    return stage.outages().stream()
        .filter(outage -> outage.kind().equals("link") && !outage.isEnding())
        .filter(outage -> outage.start().compareTo(since) <= 0)
        .anyMatch(outage ->
            stage.at(node.site()).stream()
                .allMatch(own -> others.stream().allMatch(far -> outage.separates(own, far))));
  }
}

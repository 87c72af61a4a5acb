// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.activities;

import io.rhizome.storm.faults.ProcessFaults;
import io.rhizome.storm.models.Inference;
import io.rhizome.storm.models.LinearModel;
import io.rhizome.storm.models.Zone;
import io.rhizome.storm.stage.Activity;
import io.rhizome.storm.stage.Fault;
import io.rhizome.storm.stage.Outage;
import io.rhizome.storm.stage.Stage;
import io.rhizome.storm.world.MeshNode;
import io.rhizome.storm.world.Program;
import io.rhizome.storm.world.World;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Pushes new models, which the default Placement protects. An acknowledged push survives, also a
 * loss of power right after it, and no file leaves its {@link Zone}. Half of the seeds push two
 * models under one name at once, and all nodes must then agree on what each version is.
 */
public final class Pushes implements Activity {
  private static final Duration MEAN_PAUSE = Duration.ofSeconds(70);
  private static final int FIRST_FACTOR = 10;
  private static final Pattern PUSHED = Pattern.compile("pushed \\S+ version (\\d+)");
  private static final Pattern REMOVAL = Pattern.compile("`rhizome (model rm twin [^`]+)`");
  private static final String TWIN = "twin";

  /** The time in which the end of a node's problem reaches the others in reports. */
  private static final Duration REPORT_DELAY = Duration.ofSeconds(75);

  /** The same behind a thin link, where a node lists other sites from their regions' summaries. */
  private static final Duration SUMMARY_DELAY = Duration.ofMinutes(5);

  /** The time at which each printed remedy has succeeded. */
  private final Map<String, Duration> removals = new HashMap<>();

  private final Stage stage;
  private final World world;
  private final List<LinearModel> models = new ArrayList<>();
  private final List<Push> acknowledged = new ArrayList<>();

  private record Push(LinearModel model, int version, MeshNode node) {
    String target() {
      return model.name() + "/versions/" + version;
    }
  }

  public Pushes(Stage stage) {
    this.stage = stage;
    world = stage.world();
  }

  @Override
  public void setUp() throws IOException {
    Zone.apply(stage);
  }

  @Override
  public Map<String, Fault> faults() {
    return Map.of(
        "power-after-push",
        (any, random) -> cutPowerAfterPush(random),
        "tight-disk",
        new TightDisk());
  }

  @Override
  public void run() throws Exception {
    Random random = world.random("pushes");
    if (random.nextBoolean()) {
      world.await(Stage.around(MEAN_PAUSE, random), () -> !stage.isStormy());
      pushTwoAtOnce(random);
    }
    stage.repeat(
        MEAN_PAUSE,
        random,
        () -> {
          Optional<MeshNode> node = Stage.pick(stage.running(), random);
          if (node.isPresent()) {
            pushNew(node.get(), random);
          }
          tryToLoadOutsideZone(random);
        });
  }

  private Optional<Outage> cutPowerAfterPush(Random random) throws IOException {
    Optional<MeshNode> node = Stage.pick(stage.untouched(), random);
    return node.isPresent() && pushNew(node.get(), random) && stage.untouched().contains(node.get())
        ? Optional.of(ProcessFaults.cutPower(stage, List.of(node.get()), random))
        : Optional.empty();
  }

  private void pushTwoAtOnce(Random random) {
    List<CompletableFuture<Void>> both = new ArrayList<>();
    for (int i = 0; i < 2; i++) {
      Stage.pick(stage.running(), random)
          .ifPresent(node -> both.add(world.spawn("push", () -> push(TWIN, node))));
    }
    both.forEach(CompletableFuture::join);
  }

  private boolean pushNew(MeshNode node, Random random) throws IOException {
    String name = "pushed-" + models.size();
    boolean bound = random.nextBoolean() && Zone.allows(Zone.PREFIX, node);
    return push(bound ? Zone.PREFIX + name : name, node);
  }

  /** Returns whether the node acknowledged the push. */
  private boolean push(String name, MeshNode node) throws IOException {
    LinearModel model = new LinearModel(name, FIRST_FACTOR + models.size(), 0);
    models.add(model);
    Duration start = world.now();
    Program push = model.push(stage, node);
    Matcher pushed = PUSHED.matcher(push.out());
    if (push.succeeded() && pushed.find()) {
      acknowledged.add(new Push(model, Integer.parseInt(pushed.group(1)), node));
      return true;
    }
    if (!name.equals(TWIN)
        && stage.members().contains(node)
        && stage.outagesSince(start).isEmpty()) {
      world.violation("a push succeeds if nothing has failed", push.toString());
    }
    return false;
  }

  /** Makes an operator's mistake. No holder may give the files to that node. */
  private void tryToLoadOutsideZone(Random random) {
    Optional<Push> bound =
        Stage.pick(
            acknowledged.stream()
                .filter(push -> push.model.name().startsWith(Zone.PREFIX))
                .toList(),
            random);
    Optional<MeshNode> outside =
        Stage.pick(
            stage.running().stream().filter(node -> !Zone.allows(Zone.PREFIX, node)).toList(),
            random);
    if (bound.isPresent() && outside.isPresent()) {
      stage.mesh().operate(outside.get(), "model", "load", bound.get().model.name());
      world.reached("an operator loads a model outside its zone");
      Zone.checkDisks(stage, bound.get().model);
    }
  }

  @Override
  public List<String> unmet() throws IOException {
    models.forEach(model -> Zone.checkDisks(stage, model));
    List<String> unmet = new ArrayList<>();
    for (Push push : acknowledged) {
      if (push.model.name().equals(TWIN)) {
        unmet.addAll(findDisagreement(push));
      } else if (stage.members().contains(push.node)) {
        Inference request = Inference.overRest(stage, push.node, push.target());
        if (!push.model.isStoredAt(push.node) || !request.wasAnsweredBy(push.model)) {
          unmet.add("an acknowledged push is lost: " + push + ": " + request);
        }
      }
    }
    if (unmet.isEmpty()) {
      unmet.addAll(resolveConflict());
    }
    return unmet;
  }

  /** Returns the answers of all nodes for a version, unless they are those of one model. */
  private List<String> findDisagreement(Push push) {
    if (!stage.members().contains(push.node)) {
      return List.of();
    }
    List<Inference> requests =
        stage.members().stream()
            .map(node -> Inference.overRest(stage, node, push.target()))
            .toList();
    return models.stream()
            .anyMatch(model -> requests.stream().allMatch(one -> one.wasAnsweredBy(model)))
        ? List.of()
        : List.of("the nodes do not agree on " + push.target() + ": " + requests);
  }

  /** A link still counts as thin for up to half an hour after its fault. */
  private Duration reportDelay() {
    for (Outage outage : stage.outagesSince(Duration.ZERO)) {
      if (outage.kind().equals("thin")) {
        return SUMMARY_DELAY;
      }
    }
    return REPORT_DELAY;
  }

  /** Runs the remedy of the problem that two pushes with one number leave. */
  private List<String> resolveConflict() throws IOException {
    for (MeshNode node : stage.members()) {
      String problems = stage.mesh().admin(node, "problems").map(Object::toString).orElse("");
      Matcher removal = REMOVAL.matcher(problems);
      if (removal.find()) {
        Duration done = removals.get(removal.group(1));
        if (done != null && world.now().minus(done).compareTo(reportDelay()) < 0) {
          return List.of("the problem of two models with one version number is still listed");
        }
        world.reached("two pushes get one version number");
        acknowledged.removeIf(push -> push.model.name().equals(TWIN));
        push(TWIN, node);
        Program remedy = stage.mesh().operate(node, removal.group(1).split(" ", -1));
        if (remedy.succeeded()) {
          removals.put(removal.group(1), world.now());
        } else {
          world.violation("a printed remedy works", remedy.toString());
        }
        return List.of("two models had one version number");
      }
    }
    return List.of();
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.activities;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.storm.edges.Engine;
import io.rhizome.storm.edges.StandIn;
import io.rhizome.storm.models.Inference;
import io.rhizome.storm.models.LinearModel;
import io.rhizome.storm.models.PlainModel;
import io.rhizome.storm.models.SharedModel;
import io.rhizome.storm.stage.Activity;
import io.rhizome.storm.stage.Stage;
import io.rhizome.storm.world.Http;
import io.rhizome.storm.world.MeshNode;
import io.rhizome.storm.world.Program;
import io.rhizome.storm.world.World;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;

/**
 * Replaces two models by later versions, and tempts the mesh to answer with the wrong one. The old
 * versions stay loaded and get more copies, and an engine offers other weights under the name of
 * {@link Chats}. Clients ask by the name, for a version, through a pipeline, and with requests that
 * holders share. {@link VersionJudge} checks each answer. In the end the last version answers.
 */
public final class Replacements implements Activity {
  private static final String LINEAR = "replaced";
  private static final String SHARED = SharedModel.NAME + "-replaced";
  private static final String PIPELINE = "via-replaced";
  private static final int LAST_VERSION = 3;
  private static final int CLIENTS = 3;

  /** A holder must load all three shared versions well within the minute that a start may take. */
  private static final int SERVICE_MILLIS = 50;

  private static final Duration REQUEST_PAUSE = Duration.ofSeconds(2);
  private static final Duration OPERATOR_PAUSE = Duration.ofSeconds(30);

  private final Stage stage;
  private final World world;
  private final VersionJudge linear;
  private final VersionJudge shared;

  /** The latest version whose pushes were both acknowledged. */
  private int version = 1;

  /**
   * The latest acknowledged version of the linear model. Pushed again at other nodes, it would have
   * several pinned copies, and only a rollout could replace it.
   */
  private int linearVersion;

  /** The engine with other weights, until it is removed again. */
  private Optional<Attached> impostor = Optional.empty();

  private record Attached(MeshNode node, String url) {}

  public Replacements(Stage stage) {
    this.stage = stage;
    world = stage.world();
    linear = new VersionJudge(stage);
    shared = new VersionJudge(stage);
  }

  private static LinearModel model(int version) {
    return new LinearModel(LINEAR, 1_000 + version, 0);
  }

  @Override
  public void setUp() throws IOException {
    MeshNode via = PlainModel.holders(stage).get(0);
    if (!push(1, via)) {
      throw new IllegalStateException("the first versions were not pushed");
    }
    stage
        .mesh()
        .apply(
            via,
            "{kind: Pipeline, name: %s, spec: {steps: [{model: %s}]}}".formatted(PIPELINE, LINEAR))
        .orThrow();
  }

  private boolean push(int next, MeshNode via) throws IOException {
    linear.onPushBegun(next);
    shared.onPushBegun(next);
    if (linearVersion < next
        && model(next).push(stage, via, "--model-version=" + next).succeeded()) {
      linearVersion = next;
    }
    return linearVersion == next
        && SharedModel.push(stage, SHARED, next, SERVICE_MILLIS).succeeded();
  }

  @Override
  public void run() throws Exception {
    List<CompletableFuture<Void>> clients = new ArrayList<>();
    for (int i = 0; i < CLIENTS; i++) {
      Random random = world.random("client of replaced models " + i);
      clients.add(
          world.spawn(
              "client",
              () ->
                  stage.repeat(
                      REQUEST_PAUSE,
                      random,
                      () ->
                          Stage.pick(stage.running(), random)
                              .ifPresent(entry -> ask(entry, random)))));
    }
    Random random = world.random("replacements");
    attachOtherWeights(random);
    stage.repeat(OPERATOR_PAUSE, random, () -> operate(random));
    clients.forEach(CompletableFuture::join);
  }

  private void attachOtherWeights(Random random) {
    Optional<MeshNode> node =
        Stage.pick(
                stage.running().stream().filter(one -> stage.countEngines(one) == 0).toList(),
                random)
            .or(() -> Stage.pick(stage.running(), random));
    if (node.isPresent() && stage.countEngines(stage.permanent().get(0)) > 0) {
      String site = node.get().site();
      StandIn server =
          new StandIn(
              stage, "engine", "other-weights", site, new Engine(Chats.owner(world), true)::listen);
      String url = "http://" + server.address() + ":" + Engine.PORT;
      impostor = Optional.of(new Attached(node.get(), url));
      if (stage.mesh().operate(node.get(), "engine", "add", url, "--site", site).succeeded()) {
        world.reached("an engine offers other weights under a name");
      }
    }
  }

  /** Pushes the next version, or loads a further copy of the first. Faults may make either fail. */
  private void operate(Random random) throws IOException {
    if (version < LAST_VERSION && (version == 1 || random.nextBoolean())) {
      version +=
          push(version + 1, Stage.pick(PlainModel.holders(stage), random).orElseThrow()) ? 1 : 0;
      return;
    }
    Optional<MeshNode> node = Stage.pick(stage.running(), random);
    if (node.isPresent()
        && stage
            .mesh()
            .operate(
                node.get(), "model", "load", random.nextBoolean() ? LINEAR : SHARED, "--version=1")
            .succeeded()) {
      world.reached("a replaced version gets another copy");
    }
  }

  private void ask(MeshNode entry, Random random) {
    int asked = random.nextInt(4) == 0 ? 1 + random.nextInt(LAST_VERSION) : 0;
    String name =
        Stage.pick(asked == 0 ? List.of(LINEAR, SHARED, PIPELINE) : List.of(LINEAR, SHARED), random)
            .orElseThrow();
    judge(Inference.overRest(stage, entry, asked == 0 ? name : name + ":" + asked), name, asked);
  }

  /** Returns the version that answered; 0 if none did. */
  private int judge(Inference request, String name, int asked) {
    if (!request.succeeded()) {
      return 0;
    }
    if (name.equals(SHARED)) {
      shared.judge(request, asked, request.version(), request.hasItsRows());
      if (request.holder().contains(",")) {
        world.reached("several holders share a request for a replaced model");
      }
      return request.version();
    }
    int named = name.equals(PIPELINE) ? versionInPipeline(request) : request.version();
    linear.judge(
        request,
        asked,
        named,
        named > 0 && request.wasAnsweredBy(new LinearModel(name, model(named).factor(), 0)));
    return named;
  }

  private static int versionInPipeline(Inference request) {
    String result = request.answer().json().at("/outputs/1/data/0").asText();
    JsonNode models =
        new Http.Answer(200, result, request.answer().headers()).json().path("models");
    String only = models.size() == 1 ? models.path(0).asText() : "";
    return only.matches(LINEAR + ":\\d")
        ? Integer.parseInt(only.substring(LINEAR.length() + 1))
        : 0;
  }

  @Override
  public List<String> unmet() throws IOException {
    List<String> unmet = new ArrayList<>();
    impostor =
        impostor.filter(engine -> stage.members().contains(engine.node()) && !remove(engine));
    impostor.ifPresent(
        engine -> unmet.add("the engine with other weights is still at " + engine.node()));
    // A push that failed may have been stored, so only one that succeeds settles the version.
    if (version < LAST_VERSION && push(LAST_VERSION, PlainModel.holders(stage).get(0))) {
      version = LAST_VERSION;
    }
    for (MeshNode entry : stage.members()) {
      for (String name : List.of(LINEAR, SHARED)) {
        Inference request = Inference.overRest(stage, entry, name);
        if (judge(request, name, 0) != LAST_VERSION) {
          unmet.add("the last version does not answer: " + request);
        }
      }
    }
    return unmet;
  }

  private boolean remove(Attached engine) {
    stage.mesh().operate(engine.node(), "engine", "rm", engine.url());
    Program listed = stage.mesh().operate(engine.node(), "engine", "ls");
    return listed.succeeded() && !listed.out().contains(engine.url());
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.activities;

import io.rhizome.storm.models.Inference;
import io.rhizome.storm.models.LinearModel;
import io.rhizome.storm.models.LoadedVersions;
import io.rhizome.storm.models.LoneModel;
import io.rhizome.storm.models.PlainModel;
import io.rhizome.storm.models.SharedModel;
import io.rhizome.storm.models.Zone;
import io.rhizome.storm.stage.Activity;
import io.rhizome.storm.stage.Fault;
import io.rhizome.storm.stage.Stage;
import io.rhizome.storm.world.Mesh;
import io.rhizome.storm.world.MeshNode;
import io.rhizome.storm.world.World;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;

/**
 * Sends requests to all nodes, for five models: one is pinned at two nodes, one is shared by them,
 * one is at a single node, one is placed and gets an {@link Upgrade}, and one is placed within a
 * {@link Zone}. {@link RequestJudge} checks each request. In the end every node answers, and each
 * placed model has the wanted copies.
 */
public final class Serving implements Activity {
  private static final LinearModel RESIDENT = new LinearModel(Zone.PREFIX + "placed", 3, 0);

  private static final List<String> PLACED = List.of(Upgrade.OLD.name(), RESIDENT.name());

  /** The upgraded model gets the most requests, because its trials need them. */
  private static final List<String> REQUESTED =
      List.of(
          PlainModel.MODEL.name(),
          LoneModel.MODEL.name(),
          SharedModel.NAME,
          RESIDENT.name(),
          Upgrade.OLD.name(),
          Upgrade.OLD.name());

  private static final int MIN_COPIES = 2;
  private static final int MAX_COPIES = 3;
  private static final int CLIENTS = 6;
  private static final Duration REST_PAUSE = Duration.ofSeconds(2);
  private static final Duration GRPC_PAUSE = Duration.ofSeconds(20);
  private static final Duration SET_UP_LIMIT = Duration.ofMinutes(1);

  private final Stage stage;
  private final World world;
  private final RequestJudge judge;
  private final Upgrade upgrade;

  public Serving(Stage stage) {
    this.stage = stage;
    world = stage.world();
    upgrade = new Upgrade(stage);
    judge =
        new RequestJudge(
            stage,
            Map.of(
                PlainModel.MODEL.name(), List.of(PlainModel.MODEL),
                LoneModel.MODEL.name(), List.of(LoneModel.MODEL),
                RESIDENT.name(), List.of(RESIDENT),
                Upgrade.OLD.name(), List.of(Upgrade.OLD, Upgrade.NEW)));
  }

  @Override
  public void setUp() throws IOException {
    Zone.apply(stage);
    PlainModel.provide(stage);
    SharedModel.provide(stage);
    List<MeshNode> lasting = PlainModel.holders(stage);
    LoneModel.MODEL.pushAsOnlyCopy(stage, LoneModel.holder(stage));
    place(Upgrade.OLD, lasting.get(0));
    place(RESIDENT, lasting.get(1));
    if (!world.await(SET_UP_LIMIT, () -> findWrongCopies().isEmpty())) {
      world.violation("placement makes the wanted copies", findWrongCopies().toString());
    }
    lasting.forEach(node -> judge.addPinnedHolder(PlainModel.MODEL.name(), node));
    lasting.forEach(node -> judge.addPinnedHolder(SharedModel.NAME, node));
    judge.addPinnedHolder(LoneModel.MODEL.name(), LoneModel.holder(stage));
    stage.members().forEach(judge::addEntry);
  }

  @Override
  public Map<String, Fault> faults() {
    return Map.of("missed-rollout", new MissedRollout(upgrade));
  }

  private int minCopies() {
    return Math.min(MIN_COPIES, stage.permanent().size());
  }

  /** Leaves a model to placement. Its files stay on a node that never leaves the mesh. */
  private void place(LinearModel model, MeshNode via) throws IOException {
    Mesh mesh = stage.mesh();
    String placement =
        "{kind: Placement, name: %1$s, spec: {model: %1$s, replicas: {min: %2$d, max: %3$d}}}";
    mesh.apply(via, placement.formatted(model.name(), minCopies(), MAX_COPIES)).orThrow();
    model.push(stage, via).orThrow();
    mesh.operate(via, "model", "unpin", model.name()).orThrow();
  }

  @Override
  public void run() throws Exception {
    for (int i = 0; i < (stage.isSmall() ? CLIENTS / 2 : CLIENTS); i++) {
      Random random = world.random("client " + i);
      var _ = world.spawn("client", () -> sendOverRest(random));
    }
    CompletableFuture<Void> upgrading = world.spawn("upgrade", upgrade::run);
    Random random = world.random("grpc client");
    stage.repeat(GRPC_PAUSE, random, () -> sendOverGrpc(random));
    upgrading.join();
  }

  /** Goes on until the run ends, because a rollout needs requests after the storm too. */
  private void sendOverRest(Random random) {
    while (true) {
      world.pass(Stage.around(REST_PAUSE, random));
      Stage.pick(stage.running(), random)
          .ifPresent(entry -> judge.judge(Inference.overRest(stage, entry, pickModel(random))));
    }
  }

  private void sendOverGrpc(Random random) throws IOException {
    Optional<MeshNode> entry = Stage.pick(stage.running(), random);
    if (entry.isPresent()) {
      judge.judge(Inference.overGrpc(stage, entry.get(), pickModel(random)));
    }
    Zone.checkDisks(stage, RESIDENT);
  }

  private static String pickModel(Random random) {
    return Stage.pick(REQUESTED, random).orElseThrow();
  }

  @Override
  public List<String> unmet() throws IOException {
    Zone.checkDisks(stage, RESIDENT);
    List<String> unmet = new ArrayList<>(upgrade.unmet());
    unmet.addAll(findWrongCopies());
    for (MeshNode entry : stage.members()) {
      for (LinearModel model :
          List.of(PlainModel.MODEL, LoneModel.MODEL, RESIDENT, upgrade.winner())) {
        Inference request = Inference.overRest(stage, entry, model.name());
        if (Zone.allows(model.name(), entry)
            ? !request.wasAnsweredBy(model)
            : request.answer().status() != 403) {
          unmet.add(request.toString());
        }
      }
    }
    return unmet;
  }

  /** Returns the placed models that have too few or too many loaded copies. */
  private List<String> findWrongCopies() {
    MeshNode via = PlainModel.holders(stage).get(0);
    List<String> wrong = new ArrayList<>();
    for (String model : PLACED) {
      List<LoadedVersions.Copy> copies = LoadedVersions.seenBy(stage, via, model);
      if (copies.size() < minCopies() || copies.size() > MAX_COPIES) {
        wrong.add(model + " is loaded at " + copies);
      }
    }
    return wrong;
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.activities;

import io.rhizome.storm.models.Inference;
import io.rhizome.storm.models.LinearModel;
import io.rhizome.storm.models.PlainModel;
import io.rhizome.storm.models.Zone;
import io.rhizome.storm.stage.Activity;
import io.rhizome.storm.stage.Reach;
import io.rhizome.storm.stage.Stage;
import io.rhizome.storm.world.MeshNode;
import io.rhizome.storm.world.World;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;

/**
 * Asks a name that falls back to a model within the {@link Zone}, and then to one for all. Each of
 * the three models has one copy. The first one in reach answers, unless its zone forbids that, and
 * the answer names it. In the end the name's own model answers everywhere.
 */
public final class Fallbacks implements Activity {
  private static final LinearModel FIRST = new LinearModel("preferred", 2_001, 0);
  private static final LinearModel RESIDENT = new LinearModel(Zone.PREFIX + "spare", 2_002, 0);
  private static final LinearModel SPARE = new LinearModel("spare", 2_003, 0);
  private static final Duration PAUSE = Duration.ofSeconds(2);
  private static final Duration SET_UP_LIMIT = Duration.ofMinutes(1);

  private final Stage stage;
  private final World world;

  /** The holder of each model, in the order of the fallback. */
  private final Map<LinearModel, MeshNode> holders = new LinkedHashMap<>();

  /** The time since which all answers at an entry have skipped a model that was in reach. */
  private final Map<MeshNode, Duration> skippingSince = new HashMap<>();

  /** The first members. A node that joins later may still lack policy and peers. */
  private List<MeshNode> entries = List.of();

  public Fallbacks(Stage stage) {
    this.stage = stage;
    world = stage.world();
  }

  @Override
  public void setUp() throws IOException {
    Zone.apply(stage);
    List<MeshNode> lasting = PlainModel.holders(stage);
    holders.put(FIRST, lasting.get(0));
    holders.put(RESIDENT, lasting.get(1));
    holders.put(SPARE, lasting.get(1));
    for (Map.Entry<LinearModel, MeshNode> held : holders.entrySet()) {
      held.getKey().pushAsOnlyCopy(stage, held.getValue());
    }
    stage
        .mesh()
        .operate(lasting.get(0), "model", "fallback", FIRST.name(), RESIDENT.name(), SPARE.name())
        .orThrow();
    entries = stage.members();
    if (!world.await(SET_UP_LIMIT, () -> unmet().isEmpty())) {
      throw new IllegalStateException("the first model is not offered: " + unmet());
    }
  }

  @Override
  public void run() throws Exception {
    Random random = world.random("fallbacks");
    List<CompletableFuture<Void>> requests = new ArrayList<>();
    stage.repeat(
        PAUSE,
        random,
        () -> {
          requests.removeIf(CompletableFuture::isDone);
          Stage.pick(stage.running().stream().filter(entries::contains).toList(), random)
              .ifPresent(entry -> requests.add(world.spawn("client", () -> judge(ask(entry)))));
        });
    requests.forEach(CompletableFuture::join);
  }

  private Inference ask(MeshNode entry) {
    return Inference.overRest(stage, entry, FIRST.name());
  }

  private void judge(Inference request) {
    Reach reach = new Reach(stage, request.start());
    String evidence = request + " during " + reach;
    List<LinearModel> order = List.copyOf(holders.keySet());
    Optional<LinearModel> due =
        order.stream().filter(model -> wasInReach(model, request.entry(), reach)).findFirst();
    Optional<LinearModel> answering = order.stream().filter(request::wasAnsweredBy).findFirst();
    if (!request.succeeded()) {
      due.ifPresent(
          model -> world.violation("no request fails while a fallback is in reach", evidence));
    } else if (answering.isEmpty()) {
      world.violation("a fallback's answer is that of the model which it names", evidence);
    } else if (!Zone.allows(answering.get().name(), request.entry())) {
      world.violation("a fallback stays in its zone", evidence);
    } else {
      int place = order.indexOf(answering.get());
      judgeReturn(request, due.filter(model -> order.indexOf(model) < place).isPresent(), evidence);
      if (place > 0) {
        world.reached("a name falls back to " + answering.get().name());
      }
    }
  }

  /** One lost connection may cause a fallback, and a thin link makes a holder seem silent. */
  private void judgeReturn(Inference request, boolean skipped, String evidence) {
    if (!skipped
        || stage.outagesSince(request.start()).stream().anyMatch(o -> o.kind().equals("thin"))) {
      skippingSince.remove(request.entry());
      return;
    }
    Duration since = skippingSince.computeIfAbsent(request.entry(), first -> request.start());
    if (since.plus(Stage.GRACE).compareTo(request.start()) < 0) {
      world.violation("a name returns to the first model in reach", evidence);
    }
  }

  private boolean wasInReach(LinearModel model, MeshNode entry, Reach reach) {
    MeshNode holder = Objects.requireNonNull(holders.get(model));
    return Zone.allows(model.name(), entry)
        && (reach.wasDirect(entry, holder)
            || reach.wasRelayed(entry, holder, relay -> Zone.allows(model.name(), relay)));
  }

  @Override
  public List<String> unmet() {
    return stage.members().stream()
        .map(this::ask)
        .filter(request -> !request.wasAnsweredBy(FIRST))
        .map(request -> "the name has not returned to its own model: " + request)
        .toList();
  }
}

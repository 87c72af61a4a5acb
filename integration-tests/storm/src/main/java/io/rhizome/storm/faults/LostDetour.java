// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.faults;

import io.rhizome.storm.jvm.Host;
import io.rhizome.storm.models.Inference;
import io.rhizome.storm.models.LoneModel;
import io.rhizome.storm.stage.Fault;
import io.rhizome.storm.stage.Outage;
import io.rhizome.storm.stage.Stage;
import io.rhizome.storm.world.MeshNode;
import io.rhizome.storm.world.World;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Breaks the link from an entry to a model's only holder while a request is on it. As soon as the
 * request has moved to a relay, the link returns and the relay is killed. The request must succeed.
 */
final class LostDetour implements Fault {
  private static final String PATH_LOG = "io.rhizome.node.mesh.transport.PathDriver";
  private static final String PROBE_PASSES = "the probe of the path to %s at %s passes";
  private static final long DETOUR_LIMIT_SECONDS = 10;

  /** A request moves within this time, and needs much longer for its answer. */
  private static final Duration MOVE_TIME = Duration.ofMillis(2);

  private final LinkFaults links;
  private Consumer<String> onPathLog = line -> {};
  private boolean listening;

  LostDetour(LinkFaults links) {
    this.links = links;
  }

  /** Records and ends its outages itself, so it returns none. */
  @Override
  public Optional<Outage> strike(Stage stage, Random random) throws Exception {
    World world = stage.world();
    Duration start = world.now();
    MeshNode holder = LoneModel.holder(stage);
    List<MeshNode> distant =
        stage.untouched().stream().filter(node -> !node.site().equals(holder.site())).toList();
    MeshNode entry = Stage.pick(distant, random).orElse(null);
    // The first request opens the connection on which the second one stalls.
    if (entry == null
        || !LoneModel.MODEL.wasPushed(stage)
        || !stage.outagesSince(start).isEmpty()
        || !ask(stage, entry).succeeded()) {
      return Optional.empty();
    }
    Outage cut = stage.record(links.breakLink(stage, entry, holder));
    CompletableFuture<Inference> answer = new CompletableFuture<>();
    var asking = world.spawn("detour", () -> answer.complete(ask(stage, entry)));
    Optional<MeshNode> relay = awaitRelay(stage, entry, holder);
    onPathLog = line -> {};
    world.pass(MOVE_TIME);
    cut.end(world);
    if (answer.isDone() || relay.filter(stage.untouched()::contains).isEmpty()) {
      return Optional.empty();
    }
    Outage kill = stage.record(ProcessFaults.kill(stage, List.of(relay.orElseThrow()), random));
    asking.join();
    if (stage.outagesSince(start).equals(List.of(cut, kill)) && stage.members().contains(entry)) {
      world.reached("a request loses its detour");
      if (!answer.join().wasAnsweredBy(LoneModel.MODEL)) {
        world.violation("a request outlives its detour", answer.join().toString());
      }
    }
    kill.end(world);
    return Optional.empty();
  }

  private static Inference ask(Stage stage, MeshNode entry) {
    return Inference.overRest(stage, entry, LoneModel.MODEL.name());
  }

  /** Returns the first relay through which the entry's probe reaches the holder. */
  private Optional<MeshNode> awaitRelay(Stage stage, MeshNode entry, MeshNode holder) {
    if (!listening) {
      listening = true;
      stage.world().journal().onDebug(PATH_LOG, line -> onPathLog.accept(line));
    }
    CompletableFuture<Optional<MeshNode>> found = new CompletableFuture<>();
    onPathLog =
        line -> {
          for (MeshNode relay : stage.members()) {
            if (Host.current().equals(entry.host())
                && !relay.equals(entry)
                && line.startsWith(PROBE_PASSES.formatted(holder.name(), relay.name()))) {
              found.complete(Optional.of(relay));
            }
          }
        };
    return found.completeOnTimeout(Optional.empty(), DETOUR_LIMIT_SECONDS, TimeUnit.SECONDS).join();
  }
}

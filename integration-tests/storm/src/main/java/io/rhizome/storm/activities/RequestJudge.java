// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.activities;

import io.rhizome.storm.models.Inference;
import io.rhizome.storm.models.LinearModel;
import io.rhizome.storm.models.LoadedVersions;
import io.rhizome.storm.models.Zone;
import io.rhizome.storm.stage.Reach;
import io.rhizome.storm.stage.Stage;
import io.rhizome.storm.world.MeshNode;
import io.rhizome.storm.world.World;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * Judges each request of {@link Serving} when it ends. A node counts as a holder if it had the
 * model loaded a while before the request, and still has after it.
 */
final class RequestJudge {
  /** The time in which an error that was made at the deadline reaches the client. */
  private static final Duration SLACK = Duration.ofSeconds(1);

  /** The statuses for a known model without a holder in reach; 0 is a failed command. */
  private static final Set<Integer> UNAVAILABLE = Set.of(0, 503, 504);

  private final Stage stage;
  private final World world;
  private final Map<String, List<LinearModel>> versions;

  /** For each model, the time since which each node is known to hold it. */
  private final Map<String, Map<MeshNode, Duration>> holders = new HashMap<>();

  /** The time of each entry's first answer. Until then, a new node may lack policy and peers. */
  private final Map<MeshNode, Duration> entries = new HashMap<>();

  /** Creates a judge that knows the versions of each model, from version 1 on. */
  RequestJudge(Stage stage, Map<String, List<LinearModel>> versions) {
    this.stage = stage;
    this.versions = versions;
    world = stage.world();
  }

  /** Records a node that has had a model since before the storm. */
  void addHolder(String model, MeshNode node) {
    holdersOf(model).put(node, Duration.ZERO.minus(Stage.GRACE));
  }

  /** Records an entry that has worked since before the storm. */
  void addEntry(MeshNode node) {
    entries.put(node, Duration.ZERO.minus(Stage.GRACE));
  }

  void judge(Inference request) {
    Reach reach = new Reach(stage, request.start());
    Duration took = world.now().minus(request.start());
    if (reach.wasUp(request.entry()) && took.compareTo(Inference.DEADLINE.plus(SLACK)) > 0) {
      world.violation("a request ends by its deadline", request + " after " + took);
    }
    if (request.succeeded()) {
      judgeAnswer(request, reach);
    } else if (reach.wasUp(request.entry())
        && isEstablished(entries, request.entry(), request)
        && Zone.allows(request.model(), request.entry())) {
      judgeFailure(request, reach, took);
    }
  }

  private void judgeAnswer(Inference request, Reach reach) {
    List<LinearModel> known = Objects.requireNonNull(versions.get(request.model()));
    int version = request.version();
    if (version < 1 || version > known.size() || !request.wasAnsweredBy(known.get(version - 1))) {
      world.violation("no answer is wrong", request.toString());
    }
    entries.putIfAbsent(request.entry(), world.now());
    for (MeshNode node : stage.mesh().nodes()) {
      boolean served = node.name().equals(request.holder());
      if ((served || node.equals(request.entry()) || request.path().contains(node.name()))
          && !Zone.allows(request.model(), node)) {
        world.violation("a request stays in its zone", request.toString());
      }
      if (served) {
        holdersOf(request.model()).putIfAbsent(node, world.now());
        if (!reach.wasDirect(request.entry(), node)
            && reach.wasRelayed(request.entry(), node, relay -> true)) {
          world.reached("a request is answered although the direct path failed");
        }
      }
    }
  }

  private void judgeFailure(Inference request, Reach reach, Duration took) {
    world.journal().note("FAILED " + request);
    if (!UNAVAILABLE.contains(request.answer().status())) {
      world.violation("a request fails with a true reason", request + " during " + reach);
      return;
    }
    if (waitedForSilentNodes(reach, took)) {
      world.reached("a request waits for silent nodes until its deadline");
      return;
    }
    MeshNode entry = request.entry();
    Map<MeshNode, Duration> known = holdersOf(request.model());
    for (MeshNode holder : List.copyOf(known.keySet())) {
      if (isEstablished(known, holder, request)
          && (reach.wasDirect(entry, holder)
              || reach.wasRelayed(entry, holder, relay -> Zone.allows(request.model(), relay)))) {
        if (hasLoaded(holder, request.model())) {
          world.violation(
              "no request fails while its entry can reach a holder",
              request + "; " + holder + " was in reach during " + reach);
          return;
        }
        known.remove(holder);
      }
    }
    world.reached("a request fails with no holder in reach");
  }

  /**
   * Excuses a known gap. A request for a quiet model leaves a silent holder or link only when the
   * connection times out. The deadline allows for one such wait, on a link that is not thin.
   */
  private static boolean waitedForSilentNodes(Reach reach, Duration took) {
    return took.compareTo(Inference.DEADLINE) >= 0
        && reach.countNewOutages(Inference.DEADLINE) >= (reach.wasThin() ? 1 : 2);
  }

  private static boolean isEstablished(
      Map<MeshNode, Duration> since, MeshNode node, Inference request) {
    Duration time = since.get(node);
    return time != null && time.plus(Stage.GRACE).compareTo(request.start()) <= 0;
  }

  /** Asks a node itself whether it has a version of a model loaded. */
  private boolean hasLoaded(MeshNode node, String model) {
    return LoadedVersions.seenBy(stage, node, model).stream()
        .anyMatch(copy -> copy.node().equals(node.name()));
  }

  private Map<MeshNode, Duration> holdersOf(String model) {
    return holders.computeIfAbsent(model, any -> new LinkedHashMap<>());
  }
}

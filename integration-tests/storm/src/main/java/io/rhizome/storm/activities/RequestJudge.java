// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.activities;

import io.rhizome.simulator.invariants.EndedRequest;
import io.rhizome.storm.models.Inference;
import io.rhizome.storm.models.LinearModel;
import io.rhizome.storm.models.LoadedVersions;
import io.rhizome.storm.models.SharedModel;
import io.rhizome.storm.models.Zone;
import io.rhizome.storm.stage.Reach;
import io.rhizome.storm.stage.Stage;
import io.rhizome.storm.world.MeshNode;
import io.rhizome.storm.world.World;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * Judges each request of {@link Serving} when it ends. A node counts as a holder if the model is
 * pinned there, or if it gave answers for a while before the request and has the model loaded after
 * it. Only holders of the version that the name stood for count.
 */
final class RequestJudge {
  /** The time in which an error that was made at the deadline reaches the client. */
  private static final Duration SLACK = Duration.ofSeconds(1);

  /** The statuses for a known model without a holder in reach; 0 is a failed command. */
  private static final Set<Integer> UNAVAILABLE = Set.of(0, 503, 504);

  private static final Pattern RELAYED =
      Pattern.compile("a request for model '(.+)' was sent to .+ via (.+)");

  private static final Pattern VERSION = Pattern.compile("model '[^']+' version (\\d{1,9})");

  private final Stage stage;
  private final World world;
  private final Map<String, List<LinearModel>> versions;

  /** For each version of a model, the time in which each node is known to hold it. */
  private final Map<String, Map<MeshNode, Tenure>> holders = new HashMap<>();

  /** The time of each entry's first answer. Until then, a new node may lack policy and peers. */
  private final Map<MeshNode, Duration> entries = new HashMap<>();

  /** The times of the first and the last of a holder's answers, with no long gap between any. */
  private record Tenure(Duration first, Duration last) {
    static final Tenure PINNED = new Tenure(Duration.ofDays(-1), Duration.ofDays(365));

    /** Placement may unload a copy and load it again in a longer time. */
    private static final Duration MAX_GAP = Duration.ofSeconds(30);

    Tenure extend(Tenure next) {
      if (equals(PINNED)) {
        return this;
      }
      return last.plus(MAX_GAP).compareTo(next.first) < 0 ? next : new Tenure(first, next.last);
    }

    boolean covers(Duration time) {
      return first.plus(Stage.GRACE).compareTo(time) <= 0
          && last.plus(MAX_GAP).compareTo(time) >= 0;
    }
  }

  /** Creates a judge that knows the versions of each model, from version 1 on. */
  RequestJudge(Stage stage, Map<String, List<LinearModel>> versions) {
    this.stage = stage;
    this.versions = versions;
    world = stage.world();
    world.journal().onDebug("io.rhizome.node.serving.dispatch.RemoteAttempt", this::judgeRelay);
  }

  /** Checks an entry's line about a relayed attempt. The relay itself sees only encrypted bytes. */
  private void judgeRelay(String line) {
    Matcher sent = RELAYED.matcher(line);
    if (!sent.matches()) {
      world.violation("the log names the relay of a request", line);
      return;
    }
    world.reached("a request passes through a relay");
    if (stage.mesh().nodes().stream()
        .anyMatch(node -> node.name().equals(sent.group(2)) && !Zone.allows(sent.group(1), node))) {
      world.violation("a request passes only relays of its zone", line);
    }
  }

  /** Records a node that must have version 1 of a model loaded whenever it is up. */
  void addPinnedHolder(String model, MeshNode node) {
    holdersOf(model, 1).put(node, Tenure.PINNED);
  }

  /** Records an entry that has worked since before the storm. */
  void addEntry(MeshNode node) {
    entries.put(node, Duration.ZERO.minus(Stage.GRACE));
  }

  void judge(Inference request) {
    Reach reach = new Reach(stage, request.start());
    new Ended(request, reach).judge(Inference.DEADLINE.plus(SLACK), world::violation);
    if (request.succeeded()) {
      recordAnswer(request, reach);
    }
  }

  /** A request that ends now. */
  private final class Ended implements EndedRequest {
    private final Inference request;
    private final Reach reach;

    Ended(Inference request, Reach reach) {
      this.request = request;
      this.reach = reach;
    }

    @Override
    public Optional<Duration> took() {
      return reach.wasUp(request.entry())
          ? Optional.of(world.now().minus(request.start()))
          : Optional.empty();
    }

    @Override
    public boolean isWrong() {
      if (!request.succeeded()) {
        return false;
      }
      if (request.model().equals(SharedModel.NAME)) {
        return request.version() != 1 || !request.hasItsRows();
      }
      List<LinearModel> known = Objects.requireNonNull(versions.get(request.model()));
      int version = request.version();
      return version < 1
          || version > known.size()
          || !request.wasAnsweredBy(known.get(version - 1));
    }

    @Override
    public boolean leftItsZone() {
      return request.succeeded()
          && stage.mesh().nodes().stream()
              .filter(node ->
                  node.name().equals(request.holder())
                      || node.equals(request.entry())
                      || request.path().contains(node.name()))
              .anyMatch(node -> !Zone.allows(request.model(), node));
    }

    @Override
    public Optional<String> missedHolder() {
      boolean counts =
          !request.succeeded()
              && reach.wasUp(request.entry())
              && hadEstablishedEntry(request)
              && Zone.allows(request.model(), request.entry());
      return counts ? judgeFailure(request, reach) : Optional.empty();
    }

    @Override
    public String toString() {
      return request.toString();
    }
  }

  private void recordAnswer(Inference request, Reach reach) {
    entries.putIfAbsent(request.entry(), world.now());
    if (request.holder().contains(",")) {
      world.reached("several holders share a request");
    }
    for (MeshNode node : stage.mesh().nodes()) {
      if (node.name().equals(request.holder())) {
        holdersOf(request.model(), request.version())
            .merge(node, new Tenure(world.now(), world.now()), Tenure::extend);
        if (!reach.wasDirect(request.entry(), node)
            && reach.wasRelayed(request.entry(), node, relay -> true)) {
          world.reached("a request is answered although the direct path failed");
        }
      }
    }
  }

  /** Checks the status of a failure, and returns a holder that was in reach. */
  private Optional<String> judgeFailure(Inference request, Reach reach) {
    world.journal().note("FAILED " + request);
    int status = request.answer().status();
    boolean mayLackRelayInZone =
        status == 403
            && request.model().startsWith(Zone.PREFIX)
            && !stage.members().stream().allMatch(node -> reach.wasDirect(request.entry(), node));
    if (!UNAVAILABLE.contains(status) && !mayLackRelayInZone) {
      world.violation("a request fails with a true reason", request + " during " + reach);
      return Optional.empty();
    }
    int known = versions.getOrDefault(request.model(), List.of()).size();
    List<Optional<MeshNode>> inReach =
        possibleVersions(request.answer().text(), known).stream()
            .map(version -> findHolder(request, version, reach))
            .toList();
    if (inReach.stream().allMatch(Optional::isPresent)) {
      return inReach.get(0).map(node -> node + " during " + reach);
    }
    world.reached("a request fails with no holder in reach");
    return Optional.empty();
  }

  /** Returns the versions that a failed request may have had: the one in its error, or else all. */
  static List<Integer> possibleVersions(String error, int known) {
    Matcher named = VERSION.matcher(error);
    return known > 1 && named.find()
        ? List.of(Integer.parseInt(named.group(1)))
        : IntStream.rangeClosed(1, Math.max(1, known)).boxed().toList();
  }

  private Optional<MeshNode> findHolder(Inference request, int version, Reach reach) {
    MeshNode entry = request.entry();
    for (MeshNode node : stage.members()) {
      Tenure tenure = holdersOf(request.model(), version).get(node);
      if (tenure != null
          && tenure.covers(request.start())
          && (reach.wasDirect(entry, node)
              || reach.wasRelayed(entry, node, relay -> Zone.allows(request.model(), relay)))
          && (tenure.equals(Tenure.PINNED) || hasLoaded(node, request.model(), version))) {
        return Optional.of(node);
      }
    }
    return Optional.empty();
  }

  private boolean hadEstablishedEntry(Inference request) {
    Duration first = entries.get(request.entry());
    return first != null && first.plus(Stage.GRACE).compareTo(request.start()) <= 0;
  }

  /** Asks a node itself whether it has a version of a model loaded. */
  private boolean hasLoaded(MeshNode node, String model, int version) {
    return LoadedVersions.seenBy(stage, node, model)
        .contains(new LoadedVersions.Copy(node.name(), version));
  }

  private Map<MeshNode, Tenure> holdersOf(String model, int version) {
    return holders.computeIfAbsent(model + ":" + version, any -> new HashMap<>());
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.rollout;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.rollout.CanaryAnalysis.Finding;
import io.rhizome.scheduler.rollout.CanaryAnalysis.Result;
import io.rhizome.scheduler.rollout.RolloutCopies.Operation;
import io.rhizome.scheduler.rollout.RolloutProgress.Phase;
import io.rhizome.scheduler.rollout.RolloutProgress.WaveState;
import io.rhizome.scheduler.rollout.RolloutView.Host;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BinaryOperator;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A node's part in one rollout. Nodes exchange progress and samples, and any node takes the step
 * that the samples justify. Messages may be lost, repeated or reordered. Not thread-safe.
 *
 * <pre>
 * RUNNING    the trial passes                       the next wave, or COMPLETED after the last
 * RUNNING    too few requests for skipAfter         the next wave joins the trial, or COMPLETED
 *                                                   after the last if an earlier trial passed
 * RUNNING    the trial fails, or a load is invalid  REVERTED
 * COMPLETED  a peer has reverted                    REVERTED
 * </pre>
 *
 * <p>A wave that the plan has not approved waits when its turn comes. Earlier waves can still fail.
 *
 * <p>Time alone never reverts a rollout, and moves it on only at a node that sees half of the mesh.
 * A site that was cut off therefore brings back only decisions that it has evidence for.
 */
public final class Rollout {
  /** The interval between calls of {@link #onRound}. */
  public static final long ROUND_NANOS = 1_000_000_000L;

  /** The number of nodes whose samples are pooled. The busiest ones are kept. */
  static final int MAX_SAMPLES = 32;

  /** The share of a site's holders that must serve the new version before it gets requests. */
  private static final double ENOUGH_LOADED = 0.5;

  /** The time that a trial waits for the other holders, whose absence distorts latency. */
  private static final long STRAGGLER_NANOS = 60 * ROUND_NANOS;

  private static final int MAX_CHECKED_SITES = 64;
  private static final int EAGER_ROUNDS = 10;
  private static final int QUIET_ROUNDS = 30;
  private static final int RANDOM_PEER_EVERY = 8;
  private static final int MAX_NAMED_NODES = 5;

  /** As many as the waves of a document can name. */
  private static final int MAX_HOST_SITES = 1_024;

  private final RolloutPlan plan;
  private final RandomGenerator random;
  private final RolloutCopies copies;

  /** The key of this node's sample. A restart changes it, so the earlier sample still counts. */
  private final long sampleKey;

  private final SortedMap<Long, TrialSample> samples = new TreeMap<>();
  private final SlowedTrial slowed = new SlowedTrial();
  private TrialSample own = TrialSample.EMPTY;
  private RolloutProgress progress;
  private VersionSplit split;

  /** The version that the site's nodes have last moved to; 0 if that is unknown. */
  private long siteVersion;

  private String waitingFor = "";
  private long lastRoundNanos;
  private long loadedNanos;
  private long idleNanos;
  private long roundsSinceStep;

  /** The message that nodes exchange. The samples belong to the current trial. */
  public record Summary(RolloutProgress progress, SortedMap<Long, TrialSample> samples) {}

  /**
   * The work of a round, to begin after {@link #progress} is on disk.
   *
   * @param peers the nodes to exchange summaries with
   * @param operation must be answered by {@link #onOperationEnded}
   */
  public record Effects(List<NodeId> peers, @Nullable Operation operation) {}

  /** Begins or resumes a rollout. */
  public Rollout(
      RolloutPlan plan, RolloutProgress progress, long nowNanos, RandomGenerator random) {
    this.plan = plan;
    this.progress = progress;
    this.random = random;
    copies = new RolloutCopies(plan);
    sampleKey = random.nextLong();
    lastRoundNanos = nowNanos;
    split = splitOf(0, wantedBase(progress.phase() == Phase.COMPLETED));
  }

  /** Sets the version that had all requests before the first round, as after a restart. */
  public void resumeFrom(long version) {
    split = splitOf(0, version);
  }

  /** Takes the version that this site has moved to. This node follows if its progress agrees. */
  public void onSiteVersion(long version) {
    siteVersion = version;
  }

  /** Runs a round, given the outcomes of the requests that entered here since the last one. */
  public Effects onRound(
      long nowNanos,
      RolloutView view,
      VersionSample baseline,
      VersionSample canary,
      Agreement agreement) {
    // A suspended process has observed nothing in the meantime.
    long elapsedNanos = Math.min(nowNanos - lastRoundNanos, 2 * ROUND_NANOS);
    lastRoundNanos = nowNanos;
    slowed.onRound(elapsedNanos, view.findSlowedHolder(view.self().site(), plan).isPresent());
    if (split.isTrial()
        && stateOf(view.self().site()) == WaveState.TRIAL
        && own.requests() + slowed.sample().requests() + baseline.requests() + canary.requests()
            > 0) {
      TrialSample round = new TrialSample(own.nanos() + elapsedNanos, baseline, canary, agreement);
      own = own.plus(slowed.withhold(round));
      addSample(sampleKey, own);
    }
    if (progress.phase() == Phase.RUNNING) {
      judge(elapsedNanos, view);
      progress =
          progress.addHostSites(
              view.hostSites(plan).stream()
                  .filter(site -> plan.isWatched(site) && plan.hasBegun(site, progress))
                  .toList());
    }
    updateSplit(elapsedNanos, view);
    return new Effects(pickPeers(view), copies.next(nowNanos, progress, view).orElse(null));
  }

  /** Merges a peer's summary; {@link IllegalArgumentException} if it does not fit the plan. */
  public void onSummary(Summary summary) {
    RolloutProgress other = summary.progress();
    if (other.wave() > plan.lastWave()
        || !fitsPlan(other.hostSites())
        || other.outcomes().keySet().stream().anyMatch(wave -> wave < 0 || wave > plan.lastWave())
        || summary.samples().size() > MAX_SAMPLES) {
      throw new IllegalArgumentException(
          "the summary has an unknown wave or site, or too many samples");
    }
    moveTo(progress.merge(other));
    if (progress.phase() == Phase.RUNNING && other.passed() == progress.passed()) {
      summary.samples().forEach(this::addSample);
    }
  }

  /** Nodes select slightly different sites if one read the document before a site was retired. */
  private boolean fitsPlan(Set<String> hostSites) {
    return plan.selected().isEmpty()
        ? hostSites.stream().allMatch(plan::isWatched)
        : hostSites.size() <= MAX_HOST_SITES;
  }

  /** Ends the operation of an earlier round. A failed one is repeated with back-off. */
  public void onOperationEnded(long nowNanos, boolean succeeded) {
    copies.onEnded(nowNanos, succeeded);
  }

  /** Reverts a running rollout, because this node's engine rejects the new version. */
  public void onUnloadable(String reason) {
    if (progress.phase() == Phase.RUNNING) {
      fail(reason);
    }
  }

  /** The state to keep on disk. */
  public RolloutProgress progress() {
    return progress;
  }

  /** The message for peers. */
  public Summary summary() {
    return new Summary(progress, new TreeMap<>(samples));
  }

  /** The routing of this node as of the last round. */
  public VersionSplit split() {
    return split;
  }

  /** The reason why the current wave has not ended; empty after a verdict. */
  public String waitingFor() {
    return waitingFor;
  }

  private void judge(long elapsedNanos, RolloutView view) {
    Finding finding = analyse(view);
    waitingFor = finding.reason();
    if (finding.result() == Result.FAILED) {
      fail(finding.reason());
    } else if (plan.awaitsApproval(progress)) {
      waitingFor = "wave " + (progress.wave() + 1) + " needs an operator's approval";
    } else if (finding.result() == Result.PASSED) {
      endWave(progress.wave() + 1, "passed", finding.reason());
    } else if (finding.result() == Result.TOO_FEW_REQUESTS) {
      skipIfIdle(elapsedNanos, view);
    } else {
      waitingFor = findLostSite(view).orElse(waitingFor);
    }
  }

  private Finding analyse(RolloutView view) {
    TrialSample pooled = samples.values().stream().reduce(TrialSample.EMPTY, TrialSample::plus);
    Finding fair = plan.analysis().judge(pooled);
    if (fair.result() == Result.FAILED || slowed.sample().requests() == 0) {
      return fair;
    }
    Finding errors = plan.analysis().judge(slowed.modelErrors(pooled.nanos()));
    if (errors.result() == Result.FAILED) {
      return errors;
    }
    if (fair.result() == Result.PASSED) {
      return fair;
    }
    Finding whole = plan.analysis().judge(pooled.plus(slowed.sample()));
    if (whole.result() == Result.PASSED) {
      return whole;
    }
    String cause =
        view.findSlowedHolder(view.self().site(), plan)
            .map(holder -> SlowedTrial.describe(holder, plan))
            .orElse("the new version ran on the CPU, and is measured again within a minute");
    return new Finding(Result.UNDECIDED, whole.reason() + "; " + cause);
  }

  private void skipIfIdle(long elapsedNanos, RolloutView view) {
    List<String> sites =
        view.sites().stream().filter(site -> stateOf(site) == WaveState.TRIAL).toList();
    Optional<String> obstacle = obstacle(sites, view);
    if (obstacle.isPresent()) {
      waitingFor = obstacle.get();
      idleNanos = 0;
      return;
    }
    idleNanos += elapsedNanos;
    if (sites.isEmpty()) {
      waitingFor = "no living node is at the sites of this wave";
    }
    boolean last = progress.wave() == plan.lastWave();
    long limitNanos =
        last && sites.isEmpty() ? plan.analysis().durationNanos() : plan.skipAfterNanos();
    // A small fleet may leave no site for a later share.
    boolean empty = !last && progress.passed() > 0 && plan.waves().get(progress.wave()).isEmpty();
    if ((empty || idleNanos >= limitNanos) && (!last || progress.passed() > 0)) {
      endWave(progress.passed(), RolloutProgress.SKIPPED, waitingFor);
    }
  }

  /** Finds a cause for the lack of requests that forbids skipping the sites on trial. */
  private Optional<String> obstacle(List<String> sites, RolloutView view) {
    for (long version : List.of(plan.from(), plan.to())) {
      if (!view.isStored(version)) {
        return Optional.of("no living node has version " + version + "; push it");
      }
    }
    if (view.hostSites(plan).isEmpty()) {
      return Optional.of("no living node serves version " + plan.from() + "; load it");
    }
    Optional<String> lost = findLostSite(view);
    if (lost.isPresent()) {
      return lost;
    }
    // Each check reads all nodes, so the first sites stand for the rest of a fleet.
    for (String site : sites.subList(0, Math.min(sites.size(), MAX_CHECKED_SITES))) {
      Optional<Host> slowedHolder = view.findSlowedHolder(site, plan);
      if (slowedHolder.isPresent()) {
        return slowedHolder.map(holder -> SlowedTrial.describe(holder, plan));
      }
      if (view.loadedShare(site, plan) < ENOUGH_LOADED) {
        return Optional.of(
            "version "
                + plan.to()
                + " is not loaded yet on "
                + view.holdersFor(site, plan).stream()
                    .filter(node -> !node.serves(plan.to()))
                    .map(Host::name)
                    .limit(MAX_NAMED_NODES)
                    .collect(Collectors.joining(", ")));
      }
    }
    if (view.enrolled() == RolloutView.UNCOUNTED) {
      return Optional.of("requests are too few, and this leaf cannot tell how many nodes are away");
    }
    return 2 * view.nodes().size() >= view.enrolled()
        ? Optional.empty()
        : Optional.of(
            "requests are too few, and only "
                + view.nodes().size()
                + " of "
                + view.enrolled()
                + " nodes are in reach");
  }

  /** Sites of a selected wave come and go, so it takes half of the watched ones to hold it up. */
  private Optional<String> findLostSite(RolloutView view) {
    Set<String> hosts = new TreeSet<>(view.hostSites(plan));
    List<String> watched =
        progress.hostSites().stream()
            .filter(site -> plan.isWatched(site) && stateOf(site) == WaveState.TRIAL)
            .toList();
    List<String> lost = watched.stream().filter(site -> !hosts.contains(site)).toList();
    return lost.stream()
        .filter(site ->
            2 * lost.size() >= watched.size() || !plan.selected().contains(plan.waveOf(site)))
        .findFirst()
        .map(site ->
            "site "
                + site
                + " lost its copies during its wave; restore them, or take it out of spec.waves");
  }

  private void endWave(int passed, String event, String why) {
    String reason = recordOutcome(progress.wave(), event, why);
    moveTo(
        progress.wave() == plan.lastWave()
            ? progress.end(Phase.COMPLETED, reason)
            : progress.beginNextWave(passed, reason));
  }

  private void fail(String why) {
    int lastBegun = progress.wave() - (plan.awaitsApproval(progress) ? 1 : 0);
    String reason = recordOutcome(lastBegun, "failed", why);
    moveTo(progress.end(Phase.REVERTED, reason));
  }

  private String recordOutcome(int wave, String event, String why) {
    String outcome = RolloutProgress.describe(wave, event, why);
    progress = progress.addOutcomes(Collections.singletonMap(wave, outcome));
    return outcome;
  }

  private void moveTo(RolloutProgress next) {
    boolean trialEnded = next.phase() != progress.phase() || next.passed() != progress.passed();
    if (trialEnded) {
      samples.clear();
      slowed.clear();
      own = TrialSample.EMPTY;
    }
    if (trialEnded || next.wave() != progress.wave()) {
      idleNanos = 0;
      roundsSinceStep = 0;
      waitingFor = "";
    }
    progress = next;
  }

  private void addSample(long key, TrialSample sample) {
    samples.merge(key, sample, BinaryOperator.maxBy(TrialSample.BY_SIZE));
    if (samples.size() > MAX_SAMPLES) {
      samples.remove(
          Collections.min(samples.entrySet(), Map.Entry.comparingByValue(TrialSample.BY_SIZE))
              .getKey());
    }
  }

  private void updateSplit(long elapsedNanos, RolloutView view) {
    WaveState state = stateOf(view.self().site());
    double loaded = view.loadedShare(view.self().site(), plan);
    loadedNanos =
        state == WaveState.TRIAL && loaded >= ENOUGH_LOADED ? loadedNanos + elapsedNanos : 0;
    boolean tries = state == WaveState.TRIAL && (loaded == 1 || loadedNanos >= STRAGGLER_NANOS);
    long wanted = wantedBase(state == WaveState.PROMOTED);
    boolean moves = wanted == siteVersion || mayMoveTo(wanted, loaded, view);
    split = splitOf(tries ? plan.percent() : 0, moves ? wanted : split.base());
  }

  private long wantedBase(boolean promoted) {
    return promoted ? plan.to() : plan.from();
  }

  private VersionSplit splitOf(int trialPercent, long base) {
    return new VersionSplit(
        plan.from(), plan.to(), trialPercent == 0 && base == plan.to() ? 100 : trialPercent, base);
  }

  /** Copies may delay the move to the wanted version. Their loss never reverses it. */
  private boolean mayMoveTo(long wanted, double loaded, RolloutView view) {
    long base = split.base();
    if (wanted == plan.from()) {
      return view.isServed(wanted)
          || !view.isServed(base)
          || (base == plan.to() && !view.isStored(wanted));
    }
    return loaded >= ENOUGH_LOADED
        || (progress.phase() == Phase.COMPLETED
            && !view.isServed(wanted)
            && !view.isServedAtOwnSite(base));
  }

  /**
   * Picks nodes that are a power of two ahead on the ring, which spreads news in logarithmic time
   * over few connections. An occasional random peer gets around nodes that do not answer. A remote
   * node has its own site as its ring, and also asks a well-connected node.
   */
  private List<NodeId> pickPeers(RolloutView view) {
    boolean eager = roundsSinceStep++ < EAGER_ROUNDS;
    if (!(eager || progress.phase() == Phase.RUNNING || roundsSinceStep % QUIET_ROUNDS == 0)) {
      return List.of();
    }
    SortedSet<NodeId> peers = new TreeSet<>();
    List<NodeId> contacts = view.contacts();
    if (!contacts.isEmpty()) {
      peers.add(contacts.get(random.nextInt(RANDOM_PEER_EVERY) == 0 ? contacts.size() - 1 : 0));
    }
    List<Host> ring = view.ring();
    int size = ring.size();
    if (size == 1) {
      return List.copyOf(peers);
    }
    int position = ring.indexOf(view.self());
    int powers = Integer.SIZE - Integer.numberOfLeadingZeros(size - 1);
    for (int i = eager ? 3 : 1; i > 0; i--) {
      int distance =
          random.nextInt(RANDOM_PEER_EVERY) == 0
              ? random.nextInt(1, size)
              : 1 << random.nextInt(powers);
      peers.add(ring.get((position + distance) % size).id());
    }
    return List.copyOf(peers);
  }

  private WaveState stateOf(String site) {
    return plan.stateOf(plan.waveOf(site), progress);
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.upgrade;

import io.rhizome.gossip.Backoff;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Residency;
import io.rhizome.mesh.v1.AskToStayRequest;
import io.rhizome.mesh.v1.CheckContactRequest;
import io.rhizome.mesh.v1.CheckContactResponse;
import io.rhizome.mesh.v1.UpgradePeerServiceGrpc;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.daemon.previous.StepBack;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.models.Models;
import io.rhizome.scheduler.upgrade.Stage;
import io.rhizome.scheduler.upgrade.Turns;
import io.rhizome.scheduler.upgrade.UpgradeHost;
import io.rhizome.store.Digest;
import io.rhizome.store.SignedManifest;
import io.rhizome.store.release.Release;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Switches this node to the release of one attempt. Runs in the driver's rounds.
 *
 * <pre>
 * WAITING    its wave begins                       FETCHING
 * FETCHING   it runs these files, or newer ones    DONE, EXCLUDED
 *            it runs too old a release             EXCLUDED
 *            the release is verified and unpacked  READY
 *            that has failed three times           BLOCKED, which goes on like FETCHING
 * READY      a voter says that the attempt runs,
 *            and all whom it asks promise to stay  SWITCHING
 * SWITCHING  one round later                       the process ends, and the loader takes over
 * </pre>
 *
 * <p>An undo begins at READY, and asks no voter. A paused node stays READY, as does any outside the
 * window, and one whose work release 0.6 would lose. A node gives up its way back if the older
 * release can no longer read its data, as after {@code rhizome upgrade finish}.
 */
public final class ReleaseSwitch {
  private static final Logger log = LoggerFactory.getLogger(ReleaseSwitch.class);
  private static final long SECOND = TimeUnit.SECONDS.toNanos(1);
  private static final Backoff FETCH_PAUSE_NANOS = new Backoff(2 * SECOND, 300 * SECOND);
  private static final int QUIET_FAILURES = 3;
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private static final Set<StageReason> HOLDS =
      Set.of(StageReason.PAUSED, StageReason.WINDOW, StageReason.JOBS, StageReason.MESSAGES);

  /** The periods of a trial for which a promise holds: three starts, and the way back. */
  static final int LEASE_PERIODS = 4;

  private final Parts parts;
  private final Turns turns;
  private final Executor rounds;
  private final NodeRuntime runtime;
  private final Program program;
  private final Digest release;
  private UpgradeDocument document;
  private Stage stage;
  private StageReason cause = StageReason.NONE;
  private boolean mayProceed;
  private boolean busy;
  private long dueNanos;
  private int failures;
  private long readySinceNanos;
  private String obstacle = "";

  /** True for an undo, and once the release is known to be older than the running one. */
  private volatile boolean goesBack;

  /** The version in the release's manifest; empty until that is read, and for an undo. */
  private volatile String wantedVersion = "";

  /**
   * What outlasts an attempt.
   *
   * @param restart ends the process with an exit status for the loader
   */
  public record Parts(
      NodeId self,
      MeshSurvey mesh,
      ReleaseDirectory directory,
      Models models,
      PeerCalls peers,
      BooleanSupplier isPaused,
      BooleanSupplier isUpgradeFinished,
      StepBack stepBack,
      NodeRuntime runtime,
      Executor blocking,
      IntConsumer restart) {}

  /** Creates an attempt's switch. {@code rounds} runs a step between rounds, and causes another. */
  ReleaseSwitch(
      Parts parts,
      Turns turns,
      Executor rounds,
      Program program,
      UpgradeDocument document,
      Digest release) {
    this.parts = parts;
    this.turns = turns;
    this.rounds = rounds;
    runtime = parts.runtime();
    this.program = program;
    this.document = document;
    this.release = release;
    dueNanos = runtime.nanos();
    readySinceNanos = dueNanos;
    stage = document.isUndo() ? Stage.READY : Stage.WAITING;
    goesBack = document.isUndo();
  }

  Stage stage() {
    return stage;
  }

  StageReason cause() {
    return cause;
  }

  /** The reason why this node has been unable to switch for long; empty if there is none. */
  Optional<String> lastingObstacle(long nowNanos) {
    boolean lasts =
        stage == Stage.BLOCKED
            || (stage == Stage.READY
                && nowNanos - readySinceNanos >= document.skipAfter().toNanos());
    return Optional.of(obstacle).filter(text -> mayProceed && lasts && !text.isEmpty());
  }

  /** Stops fetching, and gives up a turn that was not used yet. */
  void pause() {
    if (mayProceed && (stage == Stage.FETCHING || stage == Stage.BLOCKED)) {
      parts.models().releases().cancelFetches();
    }
    mayProceed = false;
    if (stage == Stage.SWITCHING && !busy) {
      turns.onBack();
      stage = Stage.READY;
    }
  }

  /** Takes the next step, while this node's wave is open. */
  void proceed(UpgradeDocument latest, boolean firstTrial, long nowNanos) {
    document = latest;
    mayProceed = true;
    if (busy || nowNanos - dueNanos < 0) {
      return;
    }
    if (stage == Stage.READY || stage == Stage.SWITCHING) {
      // This is read first, so that a finish in mid-round cannot pass between the two checks.
      boolean mayLoseWork = goesBack && !parts.isUpgradeFinished().getAsBoolean();
      if (goesBack && !hasWayBack()) {
        return;
      }
      cause = findHold(mayLoseWork);
      if (isHeld()) {
        pause();
        readySinceNanos = nowNanos;
        return;
      }
    }
    switch (stage) {
      case WAITING, FETCHING, BLOCKED -> prepare();
      case READY -> {
        // A node that is cut off may have missed a stop, or a failure.
        if (!needsVoter() || parts.mesh().hasCurrentPolicy()) {
          askForTurn(firstTrial);
        } else {
          obstacle = "it is not in touch with the voters";
        }
      }
      case SWITCHING -> leave();
      default -> {}
    }
  }

  /** Checks that the older release still reads the node's data, and ends the switch if not. */
  private boolean hasWayBack() {
    boolean undo = document.isUndo();
    try {
      if (undo
          ? parts.directory().canGoBack(program.installation())
          : parts.directory().isReadableBy(wantedVersion)) {
        return true;
      }
      pause();
      stage = undo ? Stage.DONE : Stage.EXCLUDED;
      cause = undo ? StageReason.NO_WAY_BACK : StageReason.UNREADABLE;
    } catch (IOException e) {
      turns.onBack();
      onFailure(e);
      stage = Stage.READY;
    }
    return false;
  }

  private StageReason findHold(boolean mayLoseWork) {
    if (parts.isPaused().getAsBoolean()) {
      return StageReason.PAUSED;
    }
    if (!document.isWindowOpen(runtime.wallMillis())) {
      return StageReason.WINDOW;
    }
    return mayLoseWork ? findLoss() : StageReason.NONE;
  }

  /** Finds the work that release 0.6 would lose. The last check also keeps further work away. */
  private StageReason findLoss() {
    StepBack back = parts.stepBack();
    if (!back.keepsJobs().getAsBoolean()) {
      return StageReason.JOBS;
    }
    BooleanSupplier empty = stage == Stage.SWITCHING ? back.sealsQueues() : back.hasEmptyQueues();
    return empty.getAsBoolean() ? StageReason.NONE : StageReason.MESSAGES;
  }

  /** True if the node waits for its owner, its window or its work, which may take days. */
  boolean isHeld() {
    return HOLDS.contains(cause);
  }

  /** False if the node may also switch while it is cut off. */
  private boolean needsVoter() {
    return !document.isForced() && !document.isUndo();
  }

  /** The stage in which the preparation ends. */
  private record Prepared(Stage stage, StageReason cause) {}

  private void prepare() {
    busy = true;
    stage = stage == Stage.BLOCKED ? stage : Stage.FETCHING;
    var _ =
        parts
            .models()
            .releases()
            .manifest(release)
            .thenComposeAsync(this::prepare, parts.blocking())
            .whenCompleteAsync(
                (reached, error) -> {
                  busy = false;
                  if (error == null) {
                    stage = reached.stage();
                    cause = reached.cause();
                    obstacle = "";
                    readySinceNanos = runtime.nanos();
                  } else if (mayProceed) {
                    onFailure(
                        error instanceof CompletionException && error.getCause() != null
                            ? error.getCause()
                            : error);
                  } else {
                    stage = Stage.WAITING;
                    cause = StageReason.NONE;
                  }
                },
                rounds);
  }

  /** Blocks. */
  private CompletableFuture<Prepared> prepare(SignedManifest manifest) {
    Release wanted = Release.of(manifest.manifest());
    try {
      if (!wanted.platform().equals(Program.platform())) {
        throw new IOException("the Upgrade names " + wanted + " for " + Program.platform());
      }
      String running = Program.versionIn(program.running());
      wantedVersion = wanted.version();
      goesBack = Release.compareVersions(wanted.version(), running) < 0;
      if (!wanted.mayReplace(running)) {
        return CompletableFuture.completedFuture(
            new Prepared(
                Stage.EXCLUDED,
                wanted.isTooNewFor(running) ? StageReason.TOO_OLD : StageReason.NEWER));
      }
      if (!parts.directory().isReadableBy(wanted.version())) {
        return CompletableFuture.completedFuture(
            new Prepared(Stage.EXCLUDED, StageReason.UNREADABLE));
      }
      if (ReleaseDirectory.has(program.running(), wanted)) {
        return CompletableFuture.completedFuture(new Prepared(Stage.DONE, StageReason.NONE));
      }
    } catch (IOException e) {
      return CompletableFuture.failedFuture(e);
    }
    return parts
        .models()
        .releases()
        .fetch(release)
        .thenComposeAsync(this::unpack, parts.blocking());
  }

  /** Blocks. */
  private CompletableFuture<Prepared> unpack(SignedManifest manifest) {
    try {
      parts
          .directory()
          .unpack(
              release,
              Release.of(manifest.manifest()),
              parts.models().releases().verifiedFiles(manifest));
      return CompletableFuture.completedFuture(new Prepared(Stage.READY, StageReason.NONE));
    } catch (IOException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  private void onFailure(Throwable error) {
    failures++;
    obstacle = String.valueOf(error.getMessage());
    stage = failures < QUIET_FAILURES ? Stage.FETCHING : Stage.BLOCKED;
    cause = stage == Stage.BLOCKED ? StageReason.NO_FILES : StageReason.NONE;
    dueNanos = runtime.nanos() + FETCH_PAUSE_NANOS.after(failures);
    log.info("cannot prepare release {} yet: {}", document.version(), obstacle);
  }

  private void askForTurn(boolean firstTrial) {
    busy = true;
    var _ =
        parts
            .mesh()
            .findFarNodes(turns.promises(runtime.nanos()).keySet())
            .thenComposeAsync(found -> ask(firstTrial), rounds)
            .whenCompleteAsync(
                (granted, error) -> {
                  busy = false;
                  // Two nodes that ask at once refuse each other, so the pause is random.
                  boolean goes = Boolean.TRUE.equals(granted);
                  dueNanos =
                      runtime.nanos() + (goes ? SECOND / 2 : runtime.random().nextLong(4 * SECOND));
                  if (goes) {
                    stage = Stage.SWITCHING;
                  }
                  if (!mayProceed) {
                    pause();
                  }
                },
                rounds);
  }

  private CompletableFuture<Boolean> ask(boolean firstTrial) {
    Optional<Residency> unknown = parts.mesh().modelWithUnknownHolders();
    if (unknown.isPresent() && needsVoter()) {
      obstacle = "it cannot look up the other holders of " + unknown.get().model();
      return CompletableFuture.completedFuture(false);
    }
    List<UpgradeHost> hosts = parts.mesh().hosts(document.attempt());
    UpgradeHost self =
        hosts.stream().filter(host -> host.id().equals(parts.self())).findFirst().orElseThrow();
    long now = runtime.nanos();
    long absenceNanos = needsVoter() ? document.trial().toNanos() : 0;
    long lostNanos = document.isForced() ? 0 : LEASE_PERIODS * document.trial().toNanos();
    // If the first node to try a release never returns, the release may be the cause.
    List<UpgradeHost> counted = firstTrial ? hosts : turns.forgetLost(self, hosts, lostNanos, now);
    Turns.Plan plan = turns.ask(self, counted, firstTrial, absenceNanos, now);
    if (!plan.obstacle().isEmpty()) {
      obstacle = plan.obstacle();
      return CompletableFuture.completedFuture(false);
    }
    SortedMap<NodeId, CompletableFuture<Boolean>> answers = new TreeMap<>();
    plan.asked()
        .forEach(peer -> answers.put(peer, askToStay(peer, Objects.equals(peer, plan.arbiter()))));
    return CompletableFuture.allOf(answers.values().toArray(CompletableFuture<?>[]::new))
        .thenCombineAsync(
            askVoter(),
            (done, runs) -> {
              answers.values().removeIf(CompletableFuture::join);
              if (!runs) {
                obstacle = "no voter has confirmed that the upgrade goes on";
              } else if (!answers.isEmpty()) {
                NodeId refuser = answers.firstKey();
                obstacle =
                    hosts.stream()
                            .filter(host -> host.id().equals(refuser))
                            .map(UpgradeHost::name)
                            .findFirst()
                            .orElseGet(refuser::shortName)
                        + " has not promised to stay meanwhile";
              }
              boolean goes = runs && answers.isEmpty();
              turns.onAnswers(goes);
              return goes;
            },
            rounds);
  }

  /**
   * Asks a voter whether the attempt still runs. The voter promises nothing, so a ship that loses
   * its link afterwards holds no voter back.
   */
  private CompletableFuture<Boolean> askVoter() {
    if (!needsVoter() || parts.mesh().isVoter()) {
      return CompletableFuture.completedFuture(true);
    }
    CheckContactRequest request =
        CheckContactRequest.newBuilder().setAttempt(document.attempt()).build();
    return parts
        .mesh()
        .anyVoter()
        .map(voter ->
            parts
                .peers()
                .call(
                    voter,
                    UpgradePeerServiceGrpc.getCheckContactMethod(),
                    request,
                    PeerCalls.within(TIMEOUT))
                .handle((answer, error) -> allowsSwitch(answer)))
        .orElseGet(() -> CompletableFuture.completedFuture(false));
  }

  /** Reads a voter's answer. It is null if the call failed. */
  static boolean allowsSwitch(@Nullable CheckContactResponse answer) {
    return answer != null && answer.getHasCurrentPolicy() && !answer.getAttemptEnded();
  }

  private CompletableFuture<Boolean> askToStay(NodeId peer, boolean firstTrial) {
    AskToStayRequest request =
        AskToStayRequest.newBuilder()
            // No peer promises anything for an attempt that is stopped.
            .setAttempt(document.isUndo() ? "" : document.attempt())
            .setFirstTrial(
                firstTrial ? document.attempt() + "/" + ReleaseDirectory.nameOf(release) : "")
            .setLeaseSeconds((int) document.trial().toSeconds() * LEASE_PERIODS)
            .build();
    return parts
        .peers()
        .call(peer, UpgradePeerServiceGrpc.getAskToStayMethod(), request, PeerCalls.within(TIMEOUT))
        .handle((answer, error) -> error == null && answer.getPromised());
  }

  private void leave() {
    try {
      if (!program.hasLoader()) {
        throw new IOException(program.loader() + " is gone; restart the node");
      }
      if (document.isUndo()) {
        parts.directory().goBack(StageReason.NONE);
      } else {
        beginTrial();
      }
    } catch (IOException e) {
      turns.onBack();
      onFailure(e);
      stage = document.isUndo() ? Stage.READY : stage;
      return;
    }
    busy = true;
    log.info(
        "{} release {}",
        document.isUndo() ? "going back from" : "switching to",
        document.version());
    parts.restart().accept(Program.START_AGAIN);
  }

  /**
   * Checks the signature again, because its key may be revoked by now. The loader checks the files.
   */
  private void beginTrial() throws IOException {
    SignedManifest manifest =
        parts
            .models()
            .releases()
            .get(release)
            .orElseThrow(() -> new IOException("the release's signer is no operator any more"));
    List<Member> witnesses = parts.mesh().witnesses();
    boolean repeated =
        parts
            .directory()
            .failure()
            .filter(failed ->
                failed.isDoubtful() && failed.record().attempt().equals(document.attempt()))
            .isPresent();
    parts
        .directory()
        .beginTrial(
            new SwitchRecord(
                ReleaseDirectory.nameOf(release),
                Release.of(manifest.manifest()).version(),
                program.release(),
                program.installation().toString(),
                Program.versionIn(program.installation()),
                document.attempt(),
                document.trial().toSeconds(),
                witnesses.stream()
                    .filter(parts.mesh()::canDial)
                    .map(peer -> peer.state().mesh().toString())
                    .filter(address -> address.matches("[\\w.:%\\[\\]-]+"))
                    .toList(),
                witnesses.stream().map(peer -> peer.id().toString()).toList(),
                parts.mesh().voters().stream().map(NodeId::toString).toList(),
                Trial.servedModels(parts.models().resident()),
                repeated,
                Program.buildIn(program.installation()),
                RequestFailures.failingAlready(parts.mesh().ownRequests())));
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.upgrade;

import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.AskToStayRequest;
import io.rhizome.node.base.events.EventSink;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.runtime.RoundDriver;
import io.rhizome.node.mesh.cluster.Membership;
import io.rhizome.node.mesh.cluster.NodeAdvertisement;
import io.rhizome.node.mesh.members.KnownMembers;
import io.rhizome.node.models.Models;
import io.rhizome.node.models.download.ReleaseHolders;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.PolicyStatus;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.PolicyWatcher;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.enrollment.PolicyEnrolledMembers;
import io.rhizome.node.policy.resources.Kind;
import io.rhizome.scheduler.upgrade.Stage;
import io.rhizome.scheduler.upgrade.Turns;
import io.rhizome.store.Digest;
import io.rhizome.store.Housekeeping;
import io.rhizome.store.release.Release;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.text.Printable;
import io.rhizome.v1.UpgradeStatus;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Follows the {@code Upgrade} of policy, and judges a release on trial or on probation. It has no
 * rounds without either, and sleeps while no node that it sees is switching. Thread-safe; does not
 * block.
 */
public final class UpgradeDriver implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(UpgradeDriver.class);
  private static final long ROUND_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long FAR_FETCH_PAUSE_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final long MAX_LEASE_SECONDS =
      ReleaseSwitch.LEASE_PERIODS * TimeUnit.HOURS.toSeconds(1);
  private static final int MAX_TRIAL_NAME = 64;

  private final boolean allowUpgrades;
  private final StateDirectory state;
  private final NodeAdvertisement advertisement;
  private final Membership membership;
  private final KnownMembers members;
  private final PolicyEnrolledMembers enrolled;
  private final PolicyStore store;
  private final EventSink events;
  private final @Nullable Program program;
  private final BooleanSupplier serves;
  private final MeshSurvey mesh;
  private final ReleaseDirectory directory;
  private final Models models;
  private final NodeRuntime runtime;
  private final UpgradeFile file;
  private final Turns turns;
  private final RoundDriver rounds;
  private final ReleaseSwitch.Parts parts;
  private final RequestFailures requests = new RequestFailures();

  private @Nullable Attempt attempt;
  private @Nullable Trial trial;
  private volatile @Nullable Probation probation;

  private CompletableFuture<?> farFetch = CompletableFuture.completedFuture(null);
  private long farFetchDueNanos;

  /** False if gossip has no room for the label. The node could then not tell of a failure. */
  private boolean labelFits = true;

  /** False if gossip has no room for {@link FinishCheck#LABEL}. */
  private volatile boolean releaseFits = true;

  /** The release to which this process has raised the {@link DataStamp}; else empty. */
  private String stamped = "";

  /** True once the loader knows that this start has come to serve. */
  private boolean startNoted;

  /** The confirmed release that the loader has given up; else null. */
  private @Nullable SwitchRecord abandoned;

  /** The attempt in which nodes may switch now; else empty. */
  private volatile String runningAttempt = "";

  private volatile boolean started;
  private volatile boolean policyChanged = true;
  private volatile boolean due;
  private volatile boolean active;
  private volatile boolean following;

  /** True while this node waits for its wave, or names the nodes that have gone back. */
  private volatile boolean watchesMembers;

  /** The label that this node has published; null without an upgrade. */
  private volatile @Nullable UpgradeLabel published;

  private volatile List<Problem> problems = List.of();

  /**
   * Reads the node's files, which blocks.
   *
   * @param parts what each switch to another release uses
   * @param program null if the node cannot switch, and only stores releases for its peers
   * @param serves tests whether the node is ready
   */
  public UpgradeDriver(
      ReleaseSwitch.Parts parts,
      boolean allowUpgrades,
      StateDirectory state,
      NodeAdvertisement advertisement,
      Membership membership,
      KnownMembers members,
      PolicyEnrolledMembers enrolled,
      PolicyStore store,
      EventSink events,
      @Nullable Program program,
      BooleanSupplier serves)
      throws IOException {
    this.allowUpgrades = allowUpgrades;
    this.state = state;
    this.advertisement = advertisement;
    this.membership = membership;
    this.members = members;
    this.enrolled = enrolled;
    this.store = store;
    this.events = events;
    this.program = program;
    this.serves = serves;
    this.parts = parts;
    mesh = parts.mesh();
    directory = parts.directory();
    models = parts.models();
    runtime = parts.runtime();
    file = new UpgradeFile(state);
    trial = findTrial();
    probation = trial == null ? findProbation() : null;
    startNoted = program == null || !Files.isDirectory(directory.path());
    abandoned = directory.abandoned().filter(record -> !runs(record.release())).orElse(null);
    turns = new Turns(file.promises(runtime.nanos()), trial != null);
    rounds = runtime.rounds("upgrade", new UpgradeRounds());

    farFetchDueNanos = runtime.nanos();
    advertisement.setMeasured(UpgradeLabel.NAME, file.label());
    advertiseRelease();
    models
        .releases()
        .attach(
            label -> advertisement.setMeasured(ReleaseHolders.LABEL, label),
            program == null ? null : program.installation(),
            this::isWanted);
  }

  private @Nullable Trial findTrial() throws IOException {
    Optional<SwitchRecord> tried = directory.trial();
    if (tried.isPresent() && runs(tried.get().release())) {
      return new Trial(parts.self(), models, parts.peers(), mesh, directory, tried.get(), false);
    }
    // The verdict on a release without peers is open until the label has it.
    return directory
        .failure()
        .filter(failure ->
            failure.cause() == StageReason.NO_PEERS || failure.cause() == StageReason.ISOLATED)
        .map(ReleaseDirectory.Failure::record)
        .filter(
            record -> UpgradeLabel.read(file.label(), record.attempt()).stage() == Stage.SWITCHING)
        .map(
            record -> new Trial(parts.self(), models, parts.peers(), mesh, directory, record, true))
        .orElse(null);
  }

  private @Nullable Probation findProbation() throws IOException {
    return program == null || program.release().isEmpty()
        ? null
        : Probation.find(directory, program.release(), Probation.bootId()).orElse(null);
  }

  private boolean runs(String release) {
    return program != null && program.release().equals(release);
  }

  private boolean isWanted(Digest release) {
    return runs(ReleaseDirectory.nameOf(release))
        || store
            .snapshot()
            .get(Kind.UPGRADE.text(), UpgradeDocument.NAME)
            .filter(document -> document.body().contains(release.toString()))
            .isPresent();
  }

  /** Begins the rounds. The models of the last run must have been loaded. */
  void start() {
    if (trial != null && trial.hasLostModels()) {
      log.error("this release does not load the models that the release before served; going back");
      parts.restart().accept(Program.MODELS_LOST);
      return;
    }
    started = true;
    var _ =
        PolicyWatcher.ofKinds(
            store,
            Set.of(Kind.UPGRADE.text(), Kind.UPGRADE_STEP.text())::contains,
            policy -> {
              policyChanged = true;
              wake();
            });
    enrolled.onUpgradeFinished(this::wake);
    membership.onChange(view -> {
      String running = runningAttempt;
      if (watchesMembers || (!running.isEmpty() && mesh.heardProgress(running).halted())) {
        wake();
      }
    });
    wake();
  }

  private void wake() {
    due = true;
    if (!rounds.wake()) {
      rounds.onEvent();
    }
  }

  private void runBetweenRounds(Runnable step) {
    rounds.execute(() -> {
      step.run();
      publish();
      wake();
    });
  }

  /** Only the leader says that the upgrade can be finished, so that the mesh hears it once. */
  List<Problem> problems() {
    if (!releaseFits) {
      return Stream.concat(problems.stream(), Stream.of(FinishCheck.labelsFull())).toList();
    }
    boolean finishIsDue =
        isUnfinished()
            && store.status().role() == PolicyStatus.Role.LEADER
            && findObstacleToFinish().isEmpty();
    return finishIsDue
        ? Stream.concat(problems.stream(), Stream.of(FinishCheck.due())).toList()
        : problems;
  }

  private boolean isUnfinished() {
    return enrolled.current().policy().version() > 0 && !enrolled.isUpgradeFinished();
  }

  private Optional<String> findObstacleToFinish() {
    return FinishCheck.obstacle(store.snapshot(), members.all(), members.far().mayExist());
  }

  private void advertiseRelease() {
    releaseFits =
        advertisement.setMeasured(
            FinishCheck.LABEL,
            isUnfinished() && trial == null ? PolicySnapshot.FOUNDING_RELEASE : "");
  }

  Optional<UpgradeLabel> label() {
    return Optional.ofNullable(published);
  }

  /** The crashes of a release that is on probation. */
  int crashes() {
    Probation open = probation;
    return open == null ? 0 : open.crashes();
  }

  boolean hasCurrentPolicy() {
    return mesh.hasCurrentPolicy();
  }

  /** True unless this node knows that an attempt has stopped, has failed, or is not in policy. */
  boolean isRunning(String attempt) {
    return runningAttempt.equals(attempt);
  }

  /** At a leaf, this leaves out the other leaves, because a console asks every few seconds. */
  CompletableFuture<UpgradeStatus> status() {
    return rounds.submit(() -> {
      long version = store.snapshot().version();
      readPolicy();
      boolean atLeaf = members.far().mayExist();
      boolean finished = enrolled.isUpgradeFinished();
      Optional<String> obstacle = finished ? Optional.empty() : findObstacleToFinish();
      return UpgradeReports.status(attempt, mesh, atLeaf)
          .setFinish(finished ? "FINISHED" : obstacle.isPresent() ? "BLOCKED" : "DUE")
          .setFinishObstacle(obstacle.orElse(""))
          .setPolicyVersion(version)
          .setAtLeaf(atLeaf)
          .build();
    });
  }

  /** Answers a peer that wants to switch. The promise is on disk before the answer leaves. */
  CompletableFuture<Boolean> onAsked(NodeId asker, AskToStayRequest request) {
    return rounds.submit(() -> {
      Attempt current = attempt;
      long now = runtime.nanos();
      long lease = Math.max(0, Math.min(MAX_LEASE_SECONDS, request.getLeaseSeconds()));
      boolean promised =
          serves.getAsBoolean()
              && (mesh.hasCurrentPolicy() || !mesh.isVoter())
              && (current == null
                  || current.isRunning()
                  || !current.document().attempt().equals(request.getAttempt()))
              && request.getFirstTrial().length() <= MAX_TRIAL_NAME
              && turns.onAsked(
                  asker,
                  new Turns.Promise(request.getFirstTrial(), TimeUnit.SECONDS.toNanos(lease), now));
      file.save(file.label(), turns.promises(now));
      return promised;
    });
  }

  private void runRound() {
    if (!started) {
      return;
    }
    due = false;
    long now = runtime.nanos();
    readPolicy();
    Attempt current = attempt;
    try {
      if (noteStart()) {
        log.info("this release serves, so the current one gets three more starts");
        started = false;
        parts.restart().accept(Program.START_AGAIN);
        return;
      }
      judgeTrial(now);
      raiseStamp();
      if (judgeProbation(now)) {
        started = false;
        parts.restart().accept(Program.START_AGAIN);
        return;
      }
      if (current != null && trial == null && current.label().stage() == Stage.UNKNOWN) {
        assess(current);
      }
    } catch (IOException e) {
      log.warn("cannot use {}: {}", directory.path(), e.getMessage());
      due = true;
    }
    if (current != null) {
      current.updateProof(probation, now);
      current.runRound(serves.getAsBoolean() && labelFits, now, runtime.wallMillis());
      fetchFromLeaves(current, now);
    }
    publish();
    active = !startNoted || trial != null || (current != null && current.needsRounds());
    watchesMembers =
        current != null
            && (current.label().progress().halted()
                || (current.isRunning() && current.label().stage() == Stage.WAITING));
  }

  /** A release on trial raises nothing, because the loader must be able to go back. */
  private void raiseStamp() {
    String oldest = enrolled.isUpgradeFinished() ? DataStamp.THIS_RELEASE : DataStamp.LAST_RELEASE;
    if (trial == null && !oldest.equals(stamped)) {
      new DataStamp(state).raise(oldest);
      stamped = oldest;
    }
  }

  /** Tells the loader once that this start serves. Returns true if the node must start again. */
  private boolean noteStart() {
    if (startNoted || program == null || !serves.getAsBoolean()) {
      return false;
    }
    startNoted = true;
    try {
      return directory.trial().isEmpty() && directory.noteStarted(program.release());
    } catch (IOException e) {
      log.warn("cannot tell the loader that this start serves: {}", e.getMessage());
      return false;
    }
  }

  private void readPolicy() {
    if (!policyChanged) {
      return;
    }
    policyChanged = false;
    PolicySnapshot policy = store.snapshot();
    UpgradeDocument document =
        policy
            .get(Kind.UPGRADE.text(), UpgradeDocument.NAME)
            .flatMap(resource -> parse(resource, policy))
            .orElse(null);
    Attempt before = attempt;
    if (before != null
        && document != null
        && before.document().attempt().equals(document.attempt())
        && before.document().isUndo() == document.isUndo()) {
      before.revise(document);
      return;
    }
    attempt =
        document == null
            ? null
            : new Attempt(
                mesh, document, UpgradeLabel.read(file.label(), document.attempt()).progress());
    following = attempt != null;
    if (attempt != null && trial != null) {
      attempt.settle(Stage.SWITCHING, StageReason.NONE);
    }
    if (before != null) {
      before.pause();
      deleteOldReleases();
    }
  }

  private static Optional<UpgradeDocument> parse(Resource resource, PolicySnapshot policy) {
    try {
      return Optional.of(UpgradeDocument.parse(resource, policy));
    } catch (PolicyException e) {
      log.warn(
          "this release cannot read the Upgrade; install a newer one by hand: {}", e.getMessage());
      return Optional.empty();
    }
  }

  private void judgeTrial(long nowNanos) throws IOException {
    Trial open = trial;
    Trial.Outcome outcome =
        open != null && serves.getAsBoolean() ? open.onServing(nowNanos) : Trial.Outcome.OPEN;
    if (open == null || outcome == Trial.Outcome.OPEN) {
      return;
    }
    String version = open.record.version();
    if (outcome == Trial.Outcome.LINKS_AT_FAULT) {
      log.info("the links are down, so release {} gets another trial later", version);
      directory.forgetTrials();
    } else if (outcome == Trial.Outcome.CONFIRMED) {
      log.info("release {} is confirmed", version);
      abandoned = null;
      probation = findProbation();
      record("node-upgraded", "runs release " + version, open.record);
      deleteOldReleases();
    }
    trial = null;
    turns.onBack();
    if (attempt != null) {
      attempt.settle(Stage.UNKNOWN, StageReason.NONE);
    }
  }

  /** Gives up a confirmed release that crashes or fails requests. Returns true if it did. */
  private boolean judgeProbation(long nowNanos) throws IOException {
    Probation open = probation;
    if (open == null || program == null) {
      return false;
    }
    if (serves.getAsBoolean()) {
      open.onServing(nowNanos);
    }
    boolean crashes = open.crashes() >= Probation.MAX_CRASHES;
    if (!crashes && !requests.check(mesh.ownRequests(), open.record)) {
      probation = open.isOver() ? null : open;
      return false;
    }
    StageReason fault = crashes ? StageReason.EXITS : StageReason.REQUESTS;
    Attempt current = attempt;
    // The node's wave must not count this node as a proof, even if it cannot go back.
    if (current != null && current.label().stage().runsRelease()) {
      current.settle(Stage.FAILED, fault);
    }
    if (!program.hasLoader() || !directory.canGoBack(program.installation())) {
      log.error("{}, but {}", fault.text, StageReason.NO_WAY_BACK.text);
      open.onStop();
      probation = null;
      return false;
    }
    log.error("going back from release {}: {}", open.record.version(), fault.text);
    if (current == null) {
      directory.abandon(); // This is reported without an Upgrade too.
    } else {
      UpgradeDocument document = current.document();
      if (document.ownRelease().map(ReleaseDirectory::nameOf).filter(this::runs).isPresent()) {
        Housekeeping.attempt(() -> directory.assignTo(document.attempt()));
      }
      directory.goBack(fault);
    }
    return true;
  }

  /** Finds this node's stage in an undo. A node that is rid of the release is waiting. */
  private void assessUndo(Attempt current, Program own, Digest release, Stage stored)
      throws IOException {
    if (!runs(ReleaseDirectory.nameOf(release))) {
      // The release before may be another build of the same version.
      boolean installed =
          stored != Stage.SWITCHING
              && stored != Stage.WAITING
              && Program.versionIn(own.running()).equals(current.document().version());
      current.settle(
          installed ? Stage.DONE : Stage.WAITING,
          installed ? StageReason.NO_WAY_BACK : StageReason.NONE);
    } else if (!allowUpgrades) {
      current.settle(Stage.DONE, StageReason.NOT_ALLOWED);
    } else if (!directory.canGoBack(own.installation())) {
      current.settle(Stage.DONE, StageReason.NO_WAY_BACK);
    } else {
      current.begin(
          new ReleaseSwitch(
              parts, turns, this::runBetweenRounds, own, current.document(), release));
    }
  }

  /** Finds this node's stage in an attempt that is new to this process. */
  private void assess(Attempt current) throws IOException {
    UpgradeDocument document = current.document();
    Digest release = document.ownRelease().orElse(null);
    UpgradeLabel stored = UpgradeLabel.read(file.label(), document.attempt());
    Optional<ReleaseDirectory.Failure> failure =
        directory
            .failure()
            .filter(failed ->
                failed.record().attempt().equals(document.attempt()) && !failed.isDoubtful());
    if (document.isUndo() && program != null && release != null) {
      assessUndo(current, program, release, stored.stage());
    } else if (release != null && runs(ReleaseDirectory.nameOf(release))) {
      current.settle(Stage.DONE, StageReason.NONE);
    } else if (failure.isPresent()) {
      current.settle(Stage.FAILED, failure.get().cause());
      logFailure(failure.get());
      record(
          "upgrade-failed",
          "went back from release %s: %s".formatted(document.version(), failure.get().cause().text),
          failure.get().record());
    } else if (program == null || program.obstacle() != StageReason.NONE) {
      current.settle(Stage.EXCLUDED, program == null ? StageReason.NO_LOADER : program.obstacle());
    } else if (!allowUpgrades) {
      current.settle(Stage.EXCLUDED, StageReason.NOT_ALLOWED);
    } else if (release == null) {
      current.settle(Stage.EXCLUDED, StageReason.NO_PACKAGE);
    } else if (stillHolds(stored, program, document.version())) {
      // The installed program is this release or a newer one. No peer may have the manifest by now.
      current.settle(stored.stage(), stored.cause());
    } else {
      current.begin(
          new ReleaseSwitch(parts, turns, this::runBetweenRounds, program, document, release));
    }
  }

  /** True if the last run had no reason to switch, and its owner has installed nothing older. */
  private boolean stillHolds(UpgradeLabel stored, Program own, String wanted) throws IOException {
    int order = Release.compareVersions(Program.versionIn(own.running()), wanted);
    return stored.cause() == StageReason.NEWER
        ? order > 0
        : stored.stage().runsRelease() && order == 0 && !directory.overrides(own.installation());
  }

  /** Puts the loader's evidence into the log, which an operator can read from afar. */
  private void logFailure(ReleaseDirectory.Failure failure) {
    String version = failure.record().version();
    log.warn(
        "went back from release {}: {}; if it began a log of its own, `rhizome node logs --previous` has that",
        version,
        failure.cause().text);
    try {
      for (ReleaseDirectory.Output output : directory.outputs()) {
        log.warn(
            "start {} of release {} ended with exit status {}; {}",
            output.start(),
            version,
            output.status().isEmpty() ? "unknown" : output.status(),
            output.lines().isEmpty() ? "no output was kept" : "its last output follows");
        output.lines().forEach(line -> log.warn("| {}", Printable.escape(line)));
      }
    } catch (IOException e) {
      log.warn("cannot read the output of release {}: {}", version, e.toString());
    }
  }

  private void record(String kind, String predicate, SwitchRecord subject) {
    String name = advertisement.labels().getOrDefault("name", "");
    events.record(kind, name, mesh.ownSite(), "node " + name + " " + predicate, subject.attempt());
  }

  /** Leaves see only the other sites, so the leader stores what was pushed to a leaf. */
  private void fetchFromLeaves(Attempt current, long nowNanos) {
    if (current.isRunning()
        && farFetch.isDone()
        && nowNanos - farFetchDueNanos >= 0
        && store.status().role() == PolicyStatus.Role.LEADER) {
      current.document().releases().values().stream()
          .filter(
              release -> models.releases().get(release).isEmpty() && mesh.isOnlyAtLeaves(release))
          .findFirst()
          .ifPresent(release -> {
            farFetchDueNanos = nowNanos + FAR_FETCH_PAUSE_NANOS;
            farFetch = models.releases().fetch(release);
          });
    }
  }

  private void deleteOldReleases() {
    var _ = models.releases().deleteUnwanted();
    Set<String> kept = new TreeSet<>(Set.of(program == null ? "" : program.release()));
    if (attempt != null) {
      attempt.document().ownRelease().map(ReleaseDirectory::nameOf).ifPresent(kept::add);
    }
    try {
      directory.deleteOutputs();
      directory.deleteExcept(kept);
    } catch (IOException e) {
      log.warn("old releases stay until the next upgrade: {}", e.getMessage());
    }
  }

  /** Stores the label before the peers see it. A node without policy keeps that of its last run. */
  private void publish() {
    long now = runtime.nanos();
    Attempt current = attempt;
    advertiseRelease();
    published = current == null ? null : current.label();
    runningAttempt = current != null && current.isRunning() ? current.document().attempt() : "";
    if (current != null || store.snapshot().version() > 0) {
      String label = current == null ? "" : current.label().text();
      file.save(label, turns.promises(now));
      advertisement.setMeasured(UpgradeLabel.NAME, label);
      labelFits = label.isEmpty() || advertisement.state().labels().containsKey(UpgradeLabel.NAME);
    }
    if (!labelFits) {
      problems = List.of(UpgradeReports.labelsFull());
      return;
    }
    boolean leads = store.status().role() == PolicyStatus.Role.LEADER;
    if (current != null) {
      problems = UpgradeReports.problems(current, mesh, leads, now);
    } else {
      problems = abandoned == null ? List.of() : List.of(UpgradeReports.abandoned(abandoned));
    }
  }

  @Override
  public void close() {
    rounds.close();
    Probation open = probation;
    if (open != null) {
      open.onStop();
    }
  }

  private final class UpgradeRounds implements RoundDriver.Rounds {
    @Override
    public boolean hasWork() {
      return started && (due || active || following || probation != null);
    }

    @Override
    public boolean canSleep() {
      return !due && !active;
    }

    @Override
    public void runRound() {
      UpgradeDriver.this.runRound();
    }

    @Override
    public long intervalNanos() {
      return ROUND_NANOS;
    }
  }
}

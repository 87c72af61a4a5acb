// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.upgrade;

import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.base.problem.Severity;
import io.rhizome.node.policy.resources.UpgradeStep;
import io.rhizome.scheduler.upgrade.Stage;
import io.rhizome.scheduler.upgrade.Turns;
import io.rhizome.scheduler.upgrade.UpgradeHost;
import io.rhizome.scheduler.upgrade.Waves;
import io.rhizome.v1.UpgradeNodeInfo;
import io.rhizome.v1.UpgradeStatus;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Describes an attempt, for {@code rhizome upgrade status} and as problems. */
final class UpgradeReports {
  /** Finding the obstacle of one node reads all others. */
  private static final int MAX_EXPLAINED = 20;

  private static final String RETRY =
      "run `rhizome upgrade PACKAGE` with a fixed release, or `rhizome upgrade resume` to try this one again";

  private static final String GIVE_UP =
      "to give up, run `rhizome upgrade undo`, or `rhizome policy rm Upgrade/mesh` if upgraded nodes should keep the release";

  private UpgradeReports() {}

  static UpgradeStatus.Builder status(@Nullable Attempt attempt, MeshSurvey mesh, boolean atLeaf) {
    if (attempt == null) {
      return UpgradeStatus.newBuilder().setPhase("NONE");
    }
    UpgradeDocument document = attempt.document();
    Waves waves = attempt.waves();
    List<MeshSurvey.Described> nodes = new ArrayList<>(mesh.describe(document.attempt()));
    nodes.sort(
        Comparator.comparingInt((MeshSurvey.Described node) -> waves.of(node.host().site()))
            .thenComparing(node -> node.host().name()));
    List<UpgradeHost> hosts = nodes.stream().map(MeshSurvey.Described::host).toList();
    boolean hasRest =
        atLeaf || hosts.stream().anyMatch(host -> waves.of(host.site()) == waves.last());
    UpgradeStatus.Builder status =
        UpgradeStatus.newBuilder()
            .setPhase(phase(attempt, hosts))
            .setVersion(document.version() + (document.isUndo() ? UpgradeStep.UNDO : ""))
            .setWave(waves.number(attempt.wave(), hasRest))
            .setWaves(waves.number(waves.last(), hasRest))
            .setSpec(document.spec())
            .setDocumentVersion(document.revision())
            .setStep(document.step())
            .setStepVersion(document.stepRevision());
    if (attempt.isRunning() && attempt.wave() < waves.last()) {
      waves.obstacle(attempt.wave(), hosts, attempt.openNanos()).ifPresent(status::setWaitingFor);
    }
    boolean firstTrial =
        attempt.label().progress().proven() == 0 && !document.isForced() && !document.isUndo();
    int explained = 0;
    for (MeshSurvey.Described node : nodes) {
      UpgradeHost host = node.host();
      boolean waits =
          host.stage() == Stage.READY
              && node.detail().isEmpty()
              && (attempt.isRunning() || document.isUndo())
              && explained++ < MAX_EXPLAINED;
      status.addNodes(
          UpgradeNodeInfo.newBuilder()
              .setName(host.name())
              .setSite(host.site())
              .setWave(waves.number(waves.of(host.site()), hasRest))
              .setPresent(host.present())
              .setStage(host.stage().name())
              .setDetail(waits ? obstacle(host, hosts, firstTrial, document) : node.detail()));
    }
    return status;
  }

  private static String obstacle(
      UpgradeHost host, List<UpgradeHost> hosts, boolean firstTrial, UpgradeDocument document) {
    String obstacle = Turns.plan(host, hosts, firstTrial).obstacle();
    return obstacle.isEmpty() && !document.isForced() && !document.isUndo()
        ? Turns.absentSharer(host, hosts).orElse("")
        : obstacle;
  }

  private static String phase(Attempt attempt, List<UpgradeHost> hosts) {
    if (attempt.document().isStopped()) {
      return "STOPPED";
    }
    if (attempt.label().progress().halted()) {
      return "FAILED";
    }
    boolean open =
        hosts.stream()
            .anyMatch(host ->
                host.stage() == Stage.SWITCHING
                    || (host.present()
                        && host.stage() != Stage.DONE
                        && host.stage() != Stage.EXCLUDED));
    return open || attempt.wave() < attempt.waves().last() ? "RUNNING" : "COMPLETED";
  }

  static Problem labelsFull() {
    return ProblemKind.UPGRADE_BLOCKED.ofThisNode(
        "the node cannot take part in the upgrade, because its labels leave no room for its stage",
        "shorten the labels in its rhizome.yaml, and restart it");
  }

  /** For a node that has gone back after its upgrade was removed from policy. */
  static Problem abandoned(SwitchRecord release) {
    return ProblemKind.UPGRADE_FAILED.ofThisNode(
        "the node has gone back from release %s, which failed after it had confirmed"
            .formatted(release.version()),
        "run `rhizome upgrade PACKAGE`, with a fixed release or to try this one again");
  }

  /**
   * Every node reports a failure, and its own obstacle. The leader reports a wave that is overdue.
   */
  static List<Problem> problems(Attempt attempt, MeshSurvey mesh, boolean leads, long nowNanos) {
    UpgradeDocument document = attempt.document();
    UpgradeLabel own = attempt.label();
    String title = "the upgrade to release " + document.version();
    List<Problem> problems = new ArrayList<>();
    if (own.progress().halted()) {
      Problem problem = failure(title, mesh.describe(document.attempt()));
      problems.add(document.isStopped() ? problem.withSeverity(Severity.INFO) : problem);
    }
    attempt
        .lastingObstacle(nowNanos)
        .map(obstacle ->
            ProblemKind.UPGRADE_BLOCKED.ofThisNode(
                "the node cannot follow %s: %s".formatted(title, obstacle),
                own.stage() == Stage.BLOCKED
                    ? "if no node has the release, or its signer was revoked, run `rhizome upgrade PACKAGE` again; otherwise free its disk or raise its link's cap"
                    : "bring back or retire the node that it waits for, or run `rhizome upgrade resume`"))
        .ifPresent(problems::add);
    if (leads && attempt.isRunning()) {
      overdueWave(attempt, mesh, title, attempt.openNanos()).ifPresent(problems::add);
    }
    return problems;
  }

  /** The one problem of an attempt that has failed. A leaf may not know the node that went back. */
  static Problem failure(String title, List<MeshSurvey.Described> nodes) {
    List<MeshSurvey.Described> failed =
        nodes.stream().filter(node -> node.host().stage() == Stage.FAILED).toList();
    if (failed.isEmpty()) {
      return ProblemKind.UPGRADE_FAILED.of(
          Problem.MESH,
          "",
          title + " has stopped, because a node that this one does not see went back",
          "read `rhizome upgrade status` at a voter; then %s; %s".formatted(RETRY, GIVE_UP));
    }
    String name = failed.get(0).host().name();
    // A node that has given up a confirmed release goes on reporting that without an Upgrade.
    boolean lasts =
        failed.stream().anyMatch(node -> node.detail().equals(StageReason.RESTARTS.text));
    return ProblemKind.UPGRADE_FAILED.of(
        Problem.MESH,
        "",
        "%s has stopped, because %s%s went back to the release before: %s"
            .formatted(
                title,
                name,
                failed.size() > 1 ? " and %d more".formatted(failed.size() - 1) : "",
                failed.get(0).detail().isEmpty() ? "its log says why" : failed.get(0).detail()),
        "read `rhizome node logs --on %s`; then %s%s"
            .formatted(name, RETRY, lasts ? "" : "; " + GIVE_UP));
  }

  private static Optional<Problem> overdueWave(
      Attempt attempt, MeshSurvey mesh, String title, long nowNanos) {
    Waves waves = attempt.waves();
    return attempt.wave() < waves.last()
            && waves.isOverdue(attempt.wave(), nowNanos)
            && mesh.hosts(attempt.document().attempt()).stream()
                .noneMatch(host -> host.present() && host.stage() == Stage.PROVING)
        ? waves
            .obstacle(attempt.wave(), mesh.hosts(attempt.document().attempt()), nowNanos)
            .map(obstacle ->
                ProblemKind.UPGRADE_BLOCKED.of(
                    Problem.MESH,
                    "",
                    title + " waits: " + obstacle,
                    "wait for that node's link, or run `rhizome upgrade resume` to go on without it"))
        : Optional.empty();
  }
}

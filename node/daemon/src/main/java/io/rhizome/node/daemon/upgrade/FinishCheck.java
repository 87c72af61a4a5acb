// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.upgrade;

import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.mesh.members.KnownMember;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.resources.UpgradeStep;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Decides whether the operator may finish the upgrade from release 0.6. A node that still runs 0.6,
 * or may go back to it by itself, could not read what the mesh writes afterwards.
 */
final class FinishCheck {
  /**
   * The label of a node that runs this release and is not on trial. Its peers remember labels, so
   * the node does not hold up the step while it is away. It drops the label after the step.
   */
  static final String LABEL = "rhizome.runs";

  private static final int MAX_NAMES = 10;

  private FinishCheck() {}

  /** Returns what forbids the step, with the remedy; empty if the step is due. */
  static Optional<String> obstacle(
      PolicySnapshot policy, List<KnownMember> members, boolean atLeaf) {
    if (policy.version() == 0) {
      return Optional.of("this node does not have the mesh's policy yet; try again in a moment");
    }
    if (!policy.isProtected()) {
      return Optional.of("the mesh is not protected yet; first run `rhizome policy protect`");
    }
    Optional<String> wayBack = UpgradeStep.obstacleToFinish(policy);
    if (wayBack.isPresent()) {
      return wayBack;
    }
    if (atLeaf) {
      return Optional.of(
          "this node is at a leaf, and does not see the other leaves; name a node of the head office with --node");
    }
    List<KnownMember> behind =
        members.stream().filter(member -> !member.labels().containsKey(LABEL)).toList();
    List<KnownMember> present = behind.stream().filter(KnownMember::present).toList();
    if (!present.isEmpty()) {
      return Optional.of(
          "release 0.7 is not confirmed on %s; upgrade with `rhizome upgrade PACKAGE` or by hand, and wait for the trial. If that is done, `rhizome status` names each node whose labels are too long to confirm it"
              .formatted(names(present)));
    }
    return behind.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "release 0.6 may still be on %s, which this node cannot reach; start and upgrade each such node, or run `rhizome node retire %s`"
                .formatted(names(behind), behind.get(0).name()));
  }

  /** Tells the operator that the step is due. */
  static Problem due() {
    return ProblemKind.UPGRADE_UNFINISHED.of(
        Problem.MESH,
        "",
        "every node has left release 0.6, but the mesh still writes its formats, so that it can go back",
        "once you no longer need the way back, run `rhizome upgrade finish`");
  }

  /** Reports that this node cannot advertise {@link #LABEL}. */
  static Problem labelsFull() {
    return ProblemKind.UPGRADE_BLOCKED.ofThisNode(
        "the upgrade cannot be finished, because the node's labels leave no room to confirm its release",
        "shorten the labels in its rhizome.yaml by 20 bytes, and restart it");
  }

  private static String names(List<KnownMember> members) {
    return members.stream()
            .map(KnownMember::name)
            .sorted()
            .limit(MAX_NAMES)
            .collect(Collectors.joining(", "))
        + (members.size() > MAX_NAMES ? " and " + (members.size() - MAX_NAMES) + " more" : "");
  }
}

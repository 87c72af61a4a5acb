// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.diagnosis;

import io.rhizome.gossip.swim.port.GossipConfig;
import io.rhizome.node.base.problem.GrowthLimit;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.policy.Origins;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicyLimits;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.RevocationQuota;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Checks the limits of size that follow from policy. A leaf counts only its excerpt. Thread-safe.
 */
final class MeshLimits {
  private static final String TIDY =
      "delete spent tokens, keys and documents; `rhizome node certify --due` deletes delivered certificates, and after an upgrade from 0.6, `rhizome upgrade finish` frees the room of retired nodes";

  private static final GrowthLimit NODES =
      new GrowthLimit(
          ProblemKind.LIMIT_NEAR,
          "nodes",
          GossipConfig.defaults().maxMembers(),
          "retire the nodes that are gone, or found a second mesh; further nodes are not seen");
  private static final GrowthLimit RESOURCES =
      new GrowthLimit(
          ProblemKind.LIMIT_NEAR, "resources of policy", PolicyLimits.MAX_RESOURCES, TIDY);
  private static final GrowthLimit BYTES =
      new GrowthLimit(
          ProblemKind.LIMIT_NEAR, "bytes of policy", PolicyLimits.MAX_STATE_BYTES, TIDY);
  private static final GrowthLimit ORIGINS =
      new GrowthLimit(
          ProblemKind.LIMIT_NEAR,
          "bytes of signed proposals behind policy",
          PolicyLimits.MAX_ORIGINS_BYTES,
          "sign policy again with `rhizome policy protect`");

  private long checkedVersion = -1;
  private List<Problem> problems = List.of();

  synchronized List<Problem> problems(PolicyImage image) {
    PolicySnapshot policy = image.snapshot();
    if (policy.version() != checkedVersion) {
      checkedVersion = policy.version();
      long bytes =
          policy.resources().values().stream()
              .mapToLong(resource -> resource.body().getBytes(StandardCharsets.UTF_8).length)
              .sum();
      RevocationQuota room = RevocationQuota.in(policy.resources(), List.of());
      problems =
          Stream.of(
                  NODES.check("nodes", policy.list(EnrollmentKind.NODE.text()).size()),
                  RESOURCES.check(
                      "policy-resources", (long) policy.resources().size() - room.resources()),
                  BYTES.check("policy-bytes", bytes - room.stateBytes()),
                  ORIGINS.check(
                      "policy-origins",
                      Origins.estimatedBytes(image.origins()) - room.originsBytes()))
              .flatMap(Optional::stream)
              .toList();
    }
    return problems;
  }
}

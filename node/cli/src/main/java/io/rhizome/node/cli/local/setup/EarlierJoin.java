// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.setup;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.JoinToken;
import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.keys.DiskSeal;
import io.rhizome.node.policy.enrollment.EnrollmentFile;
import io.rhizome.node.policy.enrollment.Enrollments;
import io.rhizome.node.policy.sealing.NodeSealing;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Decides whether a directory already has the node that a join asks for. Changes nothing. */
final class EarlierJoin {
  private EarlierJoin() {}

  /**
   * Returns why the node is another one; empty if it is that node.
   *
   * @param token null if none was given, as {@code site add} prints none for a complete site
   * @param name empty for any
   */
  static Optional<String> findDifference(
      NodeConfig config, @Nullable JoinToken token, String name, Map<String, String> labels)
      throws IOException {
    if (!name.isEmpty() && !name.equals(config.name())) {
      return Optional.of("its name is '" + config.name() + "'");
    }
    DiskSeal seal = NodeSealing.key(config, System.getenv());
    if (!seal.hasKey() && NodeSealing.isSealed(config.data())) {
      // Only the service has the sealing key, so the seeds must tell the mesh.
      return token == null
              || token.getSeedsList().stream()
                  .anyMatch(seed -> config.seeds().contains(Endpoint.parse(seed.getAddress())))
          ? Optional.empty()
          : Optional.of("it is sealed, and has none of the token's seeds");
    }
    Enrollments members =
        new EnrollmentFile(NodeSealing.inspectFiles(config.data(), seal).in("policy"))
            .load()
            .orElse(Enrollments.NONE);
    if (members.mesh().filter(mesh -> token == null || mesh.equals(token.getMesh())).isEmpty()) {
      return Optional.of("it is not in the token's mesh");
    }
    NodeId id = NodeSealing.nodeId(config.data());
    if (!members.isNode(id)) {
      return Optional.of("the mesh has removed it");
    }
    return members.labels(id).entrySet().containsAll(labels.entrySet())
        ? Optional.empty()
        : Optional.of("its labels are " + members.labels(id));
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.access;

import io.rhizome.node.cli.options.NodeChoice;
import io.rhizome.node.cli.policy.PolicyNames;
import io.rhizome.node.cli.policy.PolicyView;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.enrollment.EntryBody;
import io.rhizome.text.ConfigException;
import io.rhizome.v1.NodeInfo;
import java.util.List;
import java.util.Optional;

/** Finds the node that {@code site add --replace} retires, and never a working one. */
final class DeadNode {
  private DeadNode() {}

  /**
   * Returns the node; empty if an earlier run has retired it. The new machine may have taken its
   * name, so only an id retires the second holder of a name.
   *
   * @param force true to accept a node of a site whose link may merely be down
   */
  static Optional<Roster.Entry> find(PolicyView view, String site, String name, boolean force) {
    PolicyNames names = new PolicyNames(view);
    if (!names.present(EnrollmentKind.REVOKED.text(), name).isEmpty()) {
      return Optional.empty();
    }
    Resource enrollment = names.enrolled(EnrollmentKind.NODE, name);
    String id = enrollment.key().name();
    List<String> ofSite = SiteCommand.nodesAt(site, view);
    List<String> up =
        view.requireNodes().stream()
            .filter(NodeChoice::isUp)
            .map(NodeInfo::getNodeId)
            .filter(ofSite::contains)
            .toList();
    if (!ofSite.contains(id)) {
      throw new ConfigException(
          "--replace: %s is not at site %s; see: `rhizome node ls --filter site=%<s`"
              .formatted(name, site));
    }
    if (up.contains(id)) {
      throw new ConfigException(
          "--replace: %s is up; to replace a working machine, first run: `rhizome node retire %<s`"
              .formatted(name));
    }
    if (up.isEmpty() && ofSite.size() > 1 && !force) {
      throw new ConfigException(
          "--replace: all nodes of site %s are away, so perhaps only its link is down; if %s is dead, add --force"
              .formatted(site, name));
    }
    return Optional.of(EntryBody.parse(enrollment.key(), enrollment.body()));
  }
}

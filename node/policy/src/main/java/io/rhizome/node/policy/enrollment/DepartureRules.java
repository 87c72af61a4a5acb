// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.enrollment;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.certificates.NodeCertificate;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * The changes by which a node leaves the mesh under its own signature. They include no new mesh
 * key, because the node would know it.
 */
public final class DepartureRules {
  private DepartureRules() {}

  /** Returns the changes that revoke the node of this entry, ordered by key. */
  public static List<Change> changes(PolicySnapshot policy, Resource node) {
    NodeId id = NodeId.parse(node.key().name());
    String name = EntryBody.parse(node.key(), node.body()).name();
    List<Change> changes = new ArrayList<>();
    changes.add(Change.delete(node.key(), node.version()));
    changes.add(
        Change.put(
            EnrollmentKind.REVOKED.key(id),
            new RevokedBody(name, RevokedBody.RETIRED).text(),
            Change.ABSENT));
    ResourceKey certificate = NodeCertificate.key(id);
    if (policy.resources().containsKey(certificate)) {
      changes.add(Change.delete(certificate, Change.ANY));
    }
    changes.sort(Comparator.comparing(Change::key));
    return changes;
  }
}

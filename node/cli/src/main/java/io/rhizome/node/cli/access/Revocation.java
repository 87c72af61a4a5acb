// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.access;

import io.grpc.StatusRuntimeException;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.cli.options.NodeChoice;
import io.rhizome.node.cli.options.NodeOption;
import io.rhizome.node.cli.output.ErrorText;
import io.rhizome.node.cli.policy.PolicyView;
import io.rhizome.node.identity.NodeCertificate;
import io.rhizome.node.identity.enrollment.EnrollmentKind;
import io.rhizome.node.identity.enrollment.EntryBody;
import io.rhizome.node.identity.enrollment.RevokedBody;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.text.ConfigException;
import io.rhizome.v1.NodeInfo;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Commits the revocation of a node or an operator, and a new mesh key. */
final class Revocation {
  private static final int MAX_OTHER_ENTRIES = 3;

  private Revocation() {}

  /** Returns the changes that revoke a key. Throws {@link ConfigException} for a bad reason. */
  static List<Change> changes(PolicyView view, Resource entry, String shownName, String reason) {
    RevokedBody revoked;
    try {
      revoked =
          RevokedBody.of(shownName, EntryBody.parse(entry.key(), entry.body()).name(), reason);
    } catch (IllegalArgumentException e) {
      throw new ConfigException(String.valueOf(e.getMessage()), e);
    }
    List<Change> changes = new ArrayList<>();
    changes.add(Change.delete(entry.key(), entry.version()));
    changes.add(
        Change.put(EnrollmentKind.REVOKED.key(entry.key().name()), revoked.text(), Change.ABSENT));
    view.find(new ResourceKey(NodeCertificate.KIND, entry.key().name()))
        .ifPresent(issued -> changes.add(Change.delete(issued.key(), issued.version())));
    return changes;
  }

  /** Revokes a node, and returns the policy version. */
  static long ofNode(PolicyView view, List<Change> changes) {
    view.propose(changes);
    // Rotate after the revocation commits, or the revoked node would receive the new key.
    return view.propose(List.of(RotateKeyCommand.rotation(view)));
  }

  /** Revokes an operator in one commit, because its own key may be the one that signs. */
  static long ofOperator(PolicyView view, List<Change> changes) {
    return view.propose(
        Stream.concat(changes.stream(), Stream.of(RotateKeyCommand.rotation(view))).toList());
  }

  /**
   * Points {@code option} at another node if it names the one that will be revoked, which cannot
   * commit the new mesh key. Leaves it alone if no other node is up.
   */
  static void avoid(NodeOption option, List<NodeInfo> nodes, String nodeId) {
    List<NodeInfo> up = nodes.stream().filter(NodeChoice::isUp).toList();
    if (up.size() < 2
        || up.stream().noneMatch(node -> node.getSelf() && node.getNodeId().equals(nodeId))) {
      return;
    }
    String failure = "";
    for (NodeInfo peer :
        up.stream().filter(node -> !node.getSelf()).limit(MAX_OTHER_ENTRIES).toList()) {
      try (NodeClient entry = option.connect();
          NodeClient other = entry.connectDirectly(peer)) {
        option.address = other.address(peer).toString();
        return;
      } catch (StatusRuntimeException | ConfigException e) {
        failure = ErrorText.of(e);
      }
    }
    throw new ConfigException(
        "a node cannot remove itself, and no other answered (%s); pass another node as --node"
            .formatted(failure));
  }
}

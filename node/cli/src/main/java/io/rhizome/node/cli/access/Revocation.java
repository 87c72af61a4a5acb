// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.access;

import com.google.common.collect.Lists;
import io.grpc.StatusRuntimeException;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.cli.options.NodeChoice;
import io.rhizome.node.cli.options.NodeOption;
import io.rhizome.node.cli.output.ErrorText;
import io.rhizome.node.cli.policy.CommittedLine;
import io.rhizome.node.cli.policy.Handovers;
import io.rhizome.node.cli.policy.PolicyNames;
import io.rhizome.node.cli.policy.PolicyOption;
import io.rhizome.node.cli.policy.PolicyView;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.PolicyLimits;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.enrollment.EntryBody;
import io.rhizome.node.policy.enrollment.RevokedBody;
import io.rhizome.store.Digest;
import io.rhizome.text.ConfigException;
import io.rhizome.v1.NodeInfo;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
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
    return revoked.changes(view.snapshot(), entry);
  }

  /**
   * Returns the changes that revoke an operator, with a handover.
   *
   * @param leaving the ids of all operators that are about to be revoked
   * @param kept the manifests whose signatures stay valid
   */
  static List<Change> changesOfOperator(
      NodeOption node,
      PolicyView view,
      Resource entry,
      String reason,
      Set<String> leaving,
      Collection<Digest> kept)
      throws IOException {
    Roster.Entry operator = EntryBody.parse(entry.key(), entry.body());
    return new RevokedBody(
            operator.name(),
            reason,
            Handovers.sign(view, operator.key(), node.operator.load(), leaving, kept))
        .changes(view.snapshot(), entry);
  }

  /** Deletes the tokens of some operators, which enroll nobody once those are revoked. */
  static void deleteTokens(PolicyView view, Predicate<String> makers) {
    List<Change> deletions =
        view.snapshot().list(EnrollmentKind.TOKEN.text()).values().stream()
            .filter(token -> !view.makerOf(token).isEmpty() && makers.test(view.makerOf(token)))
            .map(token -> Change.delete(token.key(), Change.ANY))
            .toList();
    Lists.partition(deletions, PolicyLimits.MAX_CHANGES).forEach(view::propose);
  }

  /**
   * Revokes a node, and returns the policy version. The rotation comes after the revocation, or the
   * revoked node would receive the new key.
   */
  static long ofNode(PolicyOption policy, PolicyView view, String id, List<Change> changes)
      throws IOException {
    // Another command may revoke the entry node too, so the others are listed beforehand.
    List<NodeInfo> spares = otherEntries(view.nodes(), id);
    view.propose(changes);
    RuntimeException failure;
    try {
      return view.propose(List.of(RotateKeyCommand.rotation()));
    } catch (StatusRuntimeException e) {
      failure = e;
    }
    for (NodeInfo spare : spares) {
      try {
        useEntry(policy.node, spare);
        try (PolicyView again = policy.openExcerpt()) {
          return again.propose(List.of(RotateKeyCommand.rotation()));
        }
      } catch (StatusRuntimeException | ConfigException e) {
        failure = e;
      }
    }
    throw new ConfigException(
        "the node is revoked, but the mesh key is not rotated (%s); run the command again"
            .formatted(ErrorText.of(failure)),
        failure);
  }

  /**
   * Rotates the mesh key if a node of this name was revoked after the last rotation, as an
   * interrupted command leaves it. Returns whether it did.
   */
  static boolean finish(PolicyOption policy, PolicyView view, String name, PrintWriter out) {
    PolicyNames names = new PolicyNames(view);
    boolean enrolled = !names.present(EnrollmentKind.NODE.text(), name).isEmpty();
    Optional<Resource> unfinished =
        enrolled
            ? Optional.empty()
            : names.present(EnrollmentKind.REVOKED.text(), name).stream()
                .filter(revoked -> revoked.version() > view.version(EnrollmentKind.MESH_KEY.only()))
                .findFirst();
    unfinished.ifPresent(revoked ->
        CommittedLine.print(
            EnrollmentKind.NODE.key(revoked.key().name()),
            "Node/" + names.name(revoked.key()) + " was removed before, and the mesh key is now",
            "rotated",
            view.propose(List.of(RotateKeyCommand.rotation())),
            policy.json,
            out));
    return unfinished.isPresent();
  }

  /**
   * Revokes an operator. A revocation travels further without a mesh key in it, so the key gets a
   * commit of its own, unless the revoked key is the one that signs.
   */
  static long ofOperator(PolicyView view, List<Change> changes, boolean signsItself) {
    if (signsItself) {
      return view.propose(
          Stream.concat(changes.stream(), Stream.of(RotateKeyCommand.rotation())).toList());
    }
    view.propose(changes);
    try {
      return view.propose(List.of(RotateKeyCommand.rotation()));
    } catch (StatusRuntimeException e) {
      throw new ConfigException(
          "the operator is revoked, but the mesh key is not rotated (%s); run: `rhizome mesh rotate-key`"
              .formatted(ErrorText.of(e)),
          e);
    }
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
    for (NodeInfo peer : otherEntries(nodes, nodeId)) {
      try {
        useEntry(option, peer);
        return;
      } catch (StatusRuntimeException | ConfigException e) {
        failure = ErrorText.of(e);
      }
    }
    throw new ConfigException(
        "a node cannot remove itself, and no other answered (%s); pass another node as --node"
            .formatted(failure));
  }

  /** Lists nodes that are up, with the drained ones last, because they may be leaving too. */
  private static List<NodeInfo> otherEntries(List<NodeInfo> nodes, String nodeId) {
    return nodes.stream()
        .filter(node -> NodeChoice.isUp(node) && !node.getNodeId().equals(nodeId))
        .sorted(Comparator.comparing(LastCopies::isDrained).thenComparing(NodeInfo::getSelf))
        .limit(MAX_OTHER_ENTRIES)
        .toList();
  }

  private static void useEntry(NodeOption option, NodeInfo peer) {
    try (NodeClient entry = option.connect();
        NodeClient other = entry.connectDirectly(peer)) {
      option.address = other.address(peer).toString();
    }
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.access;

import io.grpc.StatusRuntimeException;
import io.rhizome.node.cli.options.NodeChoice;
import io.rhizome.node.cli.policy.PolicyLines;
import io.rhizome.node.cli.policy.PolicyNames;
import io.rhizome.node.cli.policy.PolicyView;
import io.rhizome.node.core.access.ApiKey;
import io.rhizome.node.core.identity.enrollment.EnrollmentKind;
import io.rhizome.node.core.resources.BacklogLosses;
import io.rhizome.v1.Backlogs;
import io.rhizome.v1.NodeInfo;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Names what a revocation affects, one sentence for each thing. */
final class RevocationEffects {
  /** The kinds that let somebody in, and stay valid when their author is revoked. */
  private static final List<String> GRANTS =
      List.of(
          EnrollmentKind.OPERATOR.text(),
          EnrollmentKind.NODE.text(),
          EnrollmentKind.TOKEN.text(),
          ApiKey.KIND);

  private static final Duration QUEUE_SURVEY_LIMIT = Duration.ofSeconds(3);

  private RevocationEffects() {}

  static List<String> ofNode(String id, List<NodeInfo> nodes) {
    return nodes.stream()
        .filter(node -> node.getNodeId().equals(id))
        .flatMap(node -> new LastCopies(node, nodes).held().stream())
        .map(held -> LastCopies.describe(held) + " has no other holder that is up and not drained")
        .toList();
  }

  /** Warns if the other voters that are up are no majority. */
  static Optional<String> ofVote(String id, List<String> voters, List<NodeInfo> nodes) {
    List<NodeInfo> others =
        nodes.stream()
            .filter(node -> voters.contains(node.getNodeId()) && !node.getNodeId().equals(id))
            .toList();
    if (nodes.isEmpty()
        || !voters.contains(id)
        || others.stream().filter(NodeChoice::isUp).count() > voters.size() / 2) {
      return Optional.empty();
    }
    return Optional.of(
        "warning: this node votes, and the other voters are no majority, so policy would be frozen until "
            + (others.size() > voters.size() / 2
                ? "the absent ones return, or until `rhizome policy recover`"
                : "`rhizome policy recover`; if the node runs and is not stolen, `rhizome node retire` moves its vote first"));
  }

  static List<String> ofOperator(
      String id, PolicyView view, PolicyNames names, MeshSignatures signatures) {
    List<String> effects = new ArrayList<>();
    signatures
        .holders(each -> MeshSignatures.signer(each).equals(id))
        .forEach(
            (model, nodes) ->
                effects.add(
                    "%s on %s has this key's signature"
                        .formatted(model, String.join(", ", nodes))));
    if (!effects.isEmpty()) {
      effects.add(
          "such models keep running, but no node loads them again: remove those that you distrust, then run `rhizome model sign --signed-by %s`"
              .formatted(NodeChoice.shortId(id)));
    }
    signatures
        .silent()
        .forEach(
            (node, why) ->
                effects.add("the signatures on %s are unknown: %s".formatted(node, why)));
    for (String kind : GRANTS) {
      view.snapshot().list(kind).values().stream()
          .filter(grant -> grant.author().endsWith(":" + id) && !grant.key().name().equals(id))
          .forEach(
              grant ->
                  effects.add(
                      "%s/%s was created with this key at %s, and stays valid"
                          .formatted(
                              kind,
                              names.name(grant.key()),
                              PolicyLines.formatTime(grant.stampMillis()))));
    }
    if (view.epoch() > 0) {
      effects.add(
          "if this key signed the last `policy recover`, let nodes join through a node of release 0.4 or later; others cannot verify that");
    }
    return effects;
  }

  /** Names the results that stay on a node. A leaked key must not wait long for the answer. */
  static List<String> ofQueues(PolicyView view, NodeInfo node) {
    Backlogs found;
    try {
      found = view.backlogs(node.getNodeId(), QUEUE_SURVEY_LIMIT);
    } catch (StatusRuntimeException e) {
      return QueueRetirement.unknownQueues(view, node);
    }
    return found.getSilentNodesCount() > 0 || !NodeChoice.isUp(node)
        ? QueueRetirement.unknownQueues(view, node)
        : QueueRetirement.onNode(found, node).stream()
            .map(
                backlog ->
                    BacklogLosses.describe(backlog) + ", which a revoked node does not deliver")
            .toList();
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.access;

import io.grpc.StatusRuntimeException;
import io.rhizome.node.cli.options.NodeChoice;
import io.rhizome.node.cli.policy.PolicyLines;
import io.rhizome.node.cli.policy.PolicyNames;
import io.rhizome.node.cli.policy.PolicyView;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.access.ApiKey;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.enrollment.OperatorTrust;
import io.rhizome.node.policy.resources.BacklogLosses;
import io.rhizome.store.Digest;
import io.rhizome.v1.Backlogs;
import io.rhizome.v1.ModelSignature;
import io.rhizome.v1.NodeInfo;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/** Names what a revocation affects, one sentence for each thing. */
final class RevocationEffects {
  /** The kinds that let somebody in. */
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
        "warning: this node votes, and the other voters are not a majority, so policy would be frozen until "
            + (others.size() > voters.size() / 2
                ? "the absent ones return, or until `rhizome policy recover`"
                : "`rhizome policy recover`; if the node runs and is not stolen, `rhizome node retire` moves its vote first"));
  }

  /** Names the models and releases that lose their signature with an operator. */
  static List<String> ofSignatures(
      String id,
      PolicyView view,
      MeshSignatures signatures,
      KnownVersions known,
      List<Digest> kept) {
    OperatorTrust before = OperatorTrust.of(view.snapshot());
    OperatorTrust after =
        OperatorTrust.of(view.snapshot().with(EnrollmentKind.OPERATOR.key(id), null));
    Predicate<ModelSignature> lost = each -> !kept.contains(MeshSignatures.idOf(each));
    List<String> effects = new ArrayList<>();
    signatures
        .holders(
            lost.and(
                each -> MeshSignatures.counts(each, before) && !MeshSignatures.counts(each, after)))
        .forEach((model, nodes) ->
            effects.add(
                "%s on %s has this key's signature".formatted(model, String.join(", ", nodes))));
    known.unseen().stream()
        .filter(lost)
        .forEach(each ->
            effects.add(
                MeshSignatures.describe(each)
                    + " may have this key's signature on a node that does not answer"));
    if (!effects.isEmpty()) {
      effects.add(
          "such models keep running, but no node loads them again, or upgrades to such a release: for each that you trust, run `rhizome model sign --signed-by %s NAME:VERSION`"
              .formatted(NodeChoice.shortId(id)));
    }
    signatures
        .silent()
        .forEach((node, why) ->
            effects.add("the signatures on %s are unknown: %s".formatted(node, why)));
    return effects;
  }

  /** Names what an operator has let in, also by its tokens and sign-ins. */
  static List<String> ofGrants(String id, PolicyView view, PolicyNames names) {
    return grantsOf(id::equals, view).stream()
        .filter(grant -> !grant.key().name().equals(id))
        .map(grant ->
            describe(grant, names)
                + (grant.key().kind().equals(EnrollmentKind.TOKEN.text())
                    ? ", and ends with it"
                    : ", and stays valid"))
        .toList();
  }

  static List<Resource> grantsOf(Predicate<String> makers, PolicyView view) {
    return GRANTS.stream()
        .flatMap(kind -> view.snapshot().list(kind).values().stream())
        .filter(grant -> makers.test(view.makerOf(grant)))
        .toList();
  }

  static String describe(Resource grant, PolicyNames names) {
    return "%s/%s was created with this key at %s"
        .formatted(
            grant.key().kind(),
            names.name(grant.key()),
            PolicyLines.formatTime(grant.stampMillis()));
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
            .map(backlog ->
                BacklogLosses.describe(backlog) + ", which a revoked node does not deliver")
            .toList();
  }
}

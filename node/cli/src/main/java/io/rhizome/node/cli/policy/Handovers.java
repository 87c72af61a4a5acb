// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.policy;

import io.rhizome.gossip.Bytes;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.cli.options.NodeOption;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.EpochStatement;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.enrollment.OperatorTrust;
import io.rhizome.node.policy.enrollment.RevokedBody;
import io.rhizome.node.policy.enrollment.SignatureHandover;
import io.rhizome.store.Digest;
import java.io.IOException;
import java.security.PublicKey;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Makes the {@link SignatureHandover} in the revocation of an operator. */
public final class Handovers {
  private Handovers() {}

  /** Returns the handovers of a policy. */
  public static Stream<SignatureHandover> in(PolicySnapshot policy) {
    return policy.list(EnrollmentKind.REVOKED.text()).values().stream()
        .flatMap(revoked ->
            Stream.ofNullable(RevokedBody.parse(revoked.key(), revoked.body()).handover()));
  }

  /** Returns what the handovers of a policy keep, without what a later revocation has ended. */
  public static List<Digest> stillKept(PolicySnapshot policy) {
    OperatorTrust trust = OperatorTrust.of(policy);
    return in(policy)
        .flatMap(each -> each.kept().stream().filter(kept -> trust.counts(each.revoked(), kept)))
        .toList();
  }

  /**
   * Signs a handover. It keeps the present epoch and the operators that stay, without which an
   * absent node could not follow the mesh, and then as many of the manifests as fit.
   */
  public static SignatureHandover sign(
      PolicyView view,
      PublicKey revoked,
      Identity heir,
      Set<String> leaving,
      Collection<Digest> manifests) {
    List<Digest> kept = new ArrayList<>();
    if (view.epoch() > 0) {
      kept.add(
          SignatureHandover.subjectOf(
              new EpochStatement(
                  view.mesh(),
                  view.epoch(),
                  NodeId.parse(view.status().getEpochNode()),
                  heir.nodeId(),
                  Bytes.EMPTY)));
    }
    view.snapshot().list(EnrollmentKind.OPERATOR.text()).keySet().stream()
        .filter(key -> !leaving.contains(key.name()))
        .forEach(key -> kept.add(SignatureHandover.subjectOf(NodeId.parse(key.name()))));
    kept.addAll(manifests);
    return SignatureHandover.sign(
        revoked, heir, kept.stream().distinct().limit(SignatureHandover.MAX_KEPT).toList());
  }

  /** Lets a committed revocation keep further manifests. Returns those that it does not keep. */
  public static List<Digest> extend(
      NodeOption node, PolicyView view, String id, Collection<Digest> manifests)
      throws IOException {
    OperatorTrust trust = OperatorTrust.of(view.snapshot());
    Predicate<Digest> counts = subject -> trust.counts(NodeId.parse(id), subject);
    List<Digest> missing = manifests.stream().filter(counts.negate()).toList();
    Resource revoked = view.find(EnrollmentKind.REVOKED.key(id)).orElse(null);
    PublicKey key = new PolicyNames(view).operatorKeys().get(id);
    if (missing.isEmpty()
        || key == null
        || revoked == null
        || revoked.version() > view.snapshot().version()) {
      return missing;
    }
    Stream<Digest> earlier =
        trust.handoverOf(NodeId.parse(id)).stream()
            .flatMap(old -> old.kept().stream())
            .filter(counts);
    SignatureHandover next =
        sign(
            view,
            key,
            node.operator.load(),
            Set.of(),
            Stream.concat(earlier, missing.stream()).toList());
    view.propose(
        List.of(
            Change.put(
                revoked.key(),
                RevokedBody.parse(revoked.key(), revoked.body()).with(next).text(),
                revoked.version())));
    return missing.stream().filter(each -> !next.kept().contains(each)).toList();
  }
}

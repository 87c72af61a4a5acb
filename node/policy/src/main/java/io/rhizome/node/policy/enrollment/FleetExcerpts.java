// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.enrollment;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.ResourceKey;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Keeps the {@link ExcerptIndex} of the newest policy, which all leaves share. Thread-safe. */
public final class FleetExcerpts {
  private final Rules rules;
  private final Supplier<List<NodeId>> voters;
  private @Nullable Built built;

  /**
   * What features derive from policy.
   *
   * @param leaves gives the test for the sites that are leaves while they have no voter
   * @param waveEnds gives {@link FleetSummary#waveEnds}
   */
  public record Rules(
      Function<PolicySnapshot, Predicate<String>> leaves,
      Function<PolicySnapshot, SortedMap<String, List<String>>> waveEnds) {}

  private record Built(long version, List<NodeId> voters, ExcerptIndex index) {}

  public FleetExcerpts(Rules rules, Supplier<List<NodeId>> voters) {
    this.rules = rules;
    this.voters = voters;
  }

  /** Returns the index of a policy; empty unless that is whole and protected. */
  public Optional<ExcerptIndex> of(PolicyImage policy) {
    PolicySnapshot snapshot = policy.snapshot();
    return snapshot.isProtected() && !snapshot.isExcerpt() && !policy.origins().isEmpty()
        ? Optional.of(index(policy, voters.get()))
        : Optional.empty();
  }

  /**
   * Returns one excerpt for the nodes of a site; empty unless they can do without far nodes.
   *
   * @param nodes at least one
   */
  public Optional<PolicyImage> cutForSite(PolicyImage whole, List<NodeId> nodes) {
    return of(whole)
        .filter(index -> index.serves(nodes.get(0)))
        .map(index -> index.excerptFor(nodes));
  }

  /**
   * Cuts a whole, protected policy to the form that a node holds. The node cannot see why a voter
   * gave it the enrollment of a far node, so it keeps those that it has. A policy from {@link
   * #cutForSite} only loses the certificates of other nodes.
   */
  public PolicyImage cutLike(PolicySnapshot held, PolicyImage delivered, NodeId node) {
    if (delivered.snapshot().isExcerpt()) {
      return new PolicyExcerpt(node).narrow(delivered);
    }
    if (held.lacksFarNodes()) {
      // This index is not kept, because it holds all enrollments.
      ExcerptIndex index = new ExcerptIndex(delivered, rules, voters.get());
      if (index.serves(node)) {
        Set<ResourceKey> enrollments = Set.copyOf(held.list(EnrollmentKind.NODE.text()).keySet());
        return index.excerptFor(node).withMissing(delivered.select(enrollments::contains));
      }
    }
    return held.isExcerpt() ? new PolicyExcerpt(node).of(delivered) : delivered;
  }

  private synchronized ExcerptIndex index(PolicyImage policy, List<NodeId> voting) {
    long version = policy.snapshot().version();
    if (built == null || built.version() != version || !built.voters().equals(voting)) {
      built = new Built(version, voting, new ExcerptIndex(policy, rules, voting));
    }
    return built.index();
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.join;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.node.policy.PolicyStatus;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Chooses the addresses at which a node with stale policy asks whether it is revoked. Members
 * ignore the gossip of a revoked node and send it no policy, so it must ask. Not thread-safe.
 */
public final class RevocationInquiry {
  private static final int CALLS_BETWEEN_ROUNDS = 10;

  /** Bounds the calls of a node that stays without a voter while its peers come and go. */
  private static final int MAX_ASKED_SUSPECTS = 16;

  private static final long STALE_NANOS = 4_000_000_000L;

  private final Supplier<MembershipView> gossip;
  private final List<Endpoint> seeds;
  private final Supplier<List<Endpoint>> leads;
  private final Set<Endpoint> askedSuspects = new LinkedHashSet<>();
  private int calls;

  /**
   * Creates an inquiry.
   *
   * @param gossip the gossip membership, including this node
   * @param seeds addresses to query each time
   * @param leads gives further addresses, at which members that are out of contact may be
   */
  public RevocationInquiry(
      Supplier<MembershipView> gossip, List<Endpoint> seeds, Supplier<List<Endpoint>> leads) {
    this.gossip = gossip;
    this.seeds = List.copyOf(seeds);
    this.leads = leads;
  }

  /**
   * Asks seeds and leads while the policy is stale. An isolated node asks on every call. Other
   * nodes ask on the first and every tenth, because all their reachable peers may have stale policy
   * too. Each new suspect is asked once and at once, because it may be silent on purpose. Call it
   * every few seconds.
   */
  public void tick(PolicyStatus status, Consumer<Set<Endpoint>> ask) {
    if (status.overdueNanos() < STALE_NANOS) {
      calls = 0;
      askedSuspects.clear();
      return;
    }
    Set<Endpoint> reachable = new LinkedHashSet<>(); // Includes this node.
    Set<Endpoint> suspects = new LinkedHashSet<>();
    for (Member member : gossip.get().members().values()) {
      if (member.status().usable()) {
        reachable.add(member.state().mesh());
      }
      if (member.status() == Member.Status.SUSPECT) {
        suspects.add(member.state().mesh());
      }
    }

    if (reachable.size() == 1 || calls++ % CALLS_BETWEEN_ROUNDS == 0) {
      Set<Endpoint> addresses = new LinkedHashSet<>(leads.get());
      addresses.addAll(seeds);
      addresses.removeAll(reachable);
      ask.accept(addresses);
    }
    Set<Endpoint> due = selectDueSuspects(suspects);
    if (!due.isEmpty()) {
      ask.accept(due);
    }
  }

  /** Returns each suspect once each time that policy goes stale. */
  private Set<Endpoint> selectDueSuspects(Set<Endpoint> suspects) {
    Set<Endpoint> due = new LinkedHashSet<>();
    for (Endpoint suspect : suspects) {
      if (askedSuspects.size() < MAX_ASKED_SUSPECTS && askedSuspects.add(suspect)) {
        due.add(suspect);
      }
    }
    return due;
  }
}

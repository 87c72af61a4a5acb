// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.join;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.NodeState;
import io.rhizome.gossip.Reachability;
import io.rhizome.gossip.coordinate.Coordinate;
import io.rhizome.node.policy.PolicyStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class RevocationInquiryTest {
  private static final Endpoint SEED = new Endpoint("192.0.2.9", 7700);

  private final List<Set<Endpoint>> asked = new ArrayList<>();
  private List<Endpoint> leads = List.of();
  private int members = 1;
  private Member.Status peers = Member.Status.ALIVE;
  private final RevocationInquiry inquiry =
      new RevocationInquiry(this::view, List.of(SEED), () -> leads);

  private MembershipView view() {
    SortedMap<NodeId, Member> all = new TreeMap<>();
    for (int i = 0; i < members; i++) {
      byte[] id = new byte[NodeId.BYTES];
      id[0] = (byte) i;
      Endpoint at = new Endpoint("192.0.2." + (i + 1), 7700);
      NodeState state = new NodeState(at, at, new TreeMap<>(), List.of());
      all.put(
          NodeId.of(id),
          new Member(
              NodeId.of(id),
              i == 0 ? Member.Status.ALIVE : peers,
              1,
              state,
              0,
              Reachability.DIRECT,
              Coordinate.ORIGIN));
    }
    return new MembershipView(all.firstKey(), 1, all);
  }

  private void tick(long policyAgeNanos) {
    inquiry.tick(
        new PolicyStatus(
            PolicyStatus.Role.FOLLOWER, List.of(), Optional.empty(), 0, 5, policyAgeNanos),
        asked::add);
  }

  @Test
  void asksTheSeedsAndTheFirstSuspectsOnceIfPolicyIsStale() {
    members = 2;
    peers = Member.Status.SUSPECT;
    tick(0);
    assertThat(asked).isEmpty();
    tick(Long.MAX_VALUE);
    tick(Long.MAX_VALUE);
    assertThat(asked).containsExactly(Set.of(SEED), Set.of(new Endpoint("192.0.2.2", 7700)));
  }

  @Test
  void asksALaterSuspectTooBecauseTheFirstMayBeBehindANat() {
    members = 2;
    peers = Member.Status.SUSPECT;
    tick(Long.MAX_VALUE);
    asked.clear();

    members = 3;
    tick(Long.MAX_VALUE);

    assertThat(asked).containsExactly(Set.of(new Endpoint("192.0.2.3", 7700)));
  }

  @Test
  void asksABoundedNumberOfSuspectsUntilPolicyWasFreshAgain() {
    members = 40;
    peers = Member.Status.SUSPECT;
    tick(Long.MAX_VALUE);
    tick(Long.MAX_VALUE);
    tick(0);
    tick(Long.MAX_VALUE);

    assertThat(asked).map(Set::size).filteredOn(size -> size > 0).containsExactly(16, 16);
  }

  @Test
  void asksRememberedPeersBesideTheSeeds() {
    Endpoint remembered = new Endpoint("192.0.2.77", 7700);
    leads = List.of(remembered);

    tick(Long.MAX_VALUE);

    assertThat(asked).containsExactly(Set.of(SEED, remembered));
  }
}

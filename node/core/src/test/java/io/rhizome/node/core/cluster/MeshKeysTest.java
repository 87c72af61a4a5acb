// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.core.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Bytes;
import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.NodeState;
import io.rhizome.gossip.Reachability;
import io.rhizome.gossip.coordinate.Coordinate;
import io.rhizome.gossip.transport.PacketSeal;
import io.rhizome.node.core.identity.enrollment.Enrollments;
import io.rhizome.node.policy.PolicyStatus;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The node starts with the key {@code FIRST} from policy version 5. */
class MeshKeysTest {
  private static final Endpoint SEED = new Endpoint("192.0.2.9", 7700);
  private static final Bytes FIRST = key(1);
  private static final Bytes SECOND = key(2);
  private static final Bytes FALSE_KEY = key(66);

  private final List<Bytes> sealedWith = new ArrayList<>();
  private final List<Set<Endpoint>> asked = new ArrayList<>();
  private List<Endpoint> leads = List.of();
  private int members = 1;
  private Member.Status peers = Member.Status.ALIVE;
  private final MeshKeys keys =
      new MeshKeys(sealedWith::add, this::view, Enrollments.NONE, List.of(SEED), () -> leads);

  @BeforeEach
  void policyHasTheFirstKey() {
    keys.onPolicyKey(5, FIRST);
  }

  private static Bytes key(int value) {
    byte[] key = new byte[PacketSeal.KEY_BYTES];
    Arrays.fill(key, (byte) value);
    return Bytes.of(key);
  }

  private MembershipView view() {
    SortedMap<NodeId, Member> all = new TreeMap<>();
    for (int i = 0; i < members; i++) {
      byte[] id = new byte[NodeId.BYTES];
      id[0] = (byte) i;
      Endpoint at = new Endpoint("192.0.2." + (i + 1), 7700);
      NodeState state = new NodeState(at, at, "", new TreeMap<>(), List.of());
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

  private void seek(long policyAgeNanos) {
    keys.seek(
        new PolicyStatus(
            PolicyStatus.Role.FOLLOWER, List.of(), Optional.empty(), 0, 5, policyAgeNanos),
        asked::add);
  }

  private Bytes used() {
    return sealedWith.get(sealedWith.size() - 1);
  }

  @Test
  void aNodeThatMissedARotationAdoptsAPeersNewerKey() {
    seek(Long.MAX_VALUE);
    assertThat(asked).containsExactly(Set.of(SEED));
    keys.offer(9, SECOND);
    assertThat(used()).isEqualTo(SECOND);
    keys.offer(5, FIRST);
    assertThat(used()).as("an older one is not taken").isEqualTo(SECOND);
  }

  @Test
  void asksTheSeedsAndTheFirstSuspectsOnceIfPolicyIsStale() {
    members = 2;
    peers = Member.Status.SUSPECT;
    seek(0);
    assertThat(asked).isEmpty();
    seek(Long.MAX_VALUE);
    seek(Long.MAX_VALUE);
    assertThat(asked).containsExactly(Set.of(SEED), Set.of(new Endpoint("192.0.2.2", 7700)));
  }

  @Test
  void asksALaterSuspectTooBecauseTheFirstMayBeBehindANat() {
    members = 2;
    peers = Member.Status.SUSPECT;
    seek(Long.MAX_VALUE);
    asked.clear();

    members = 3;
    seek(Long.MAX_VALUE);

    assertThat(asked).containsExactly(Set.of(new Endpoint("192.0.2.3", 7700)));
  }

  @Test
  void asksABoundedNumberOfSuspectsUntilPolicyWasFreshAgain() {
    members = 40;
    peers = Member.Status.SUSPECT;
    seek(Long.MAX_VALUE);
    seek(Long.MAX_VALUE);
    seek(0);
    seek(Long.MAX_VALUE);

    assertThat(asked).map(Set::size).filteredOn(size -> size > 0).containsExactly(16, 16);
  }

  @Test
  void keepsThePolicyKeyWhileAVoterIsReachable() {
    seek(0);
    keys.offer(Long.MAX_VALUE, FALSE_KEY);
    assertThat(used()).isEqualTo(FIRST);
    assertThat(asked).isEmpty();
  }

  @Test
  void policysKeyWinsOverAnOfferedOneOfAnyVersion() {
    seek(Long.MAX_VALUE);
    keys.offer(Long.MAX_VALUE, FALSE_KEY);
    keys.onPolicyKey(9, SECOND);
    assertThat(used()).isEqualTo(SECOND);
  }

  @Test
  void revertsToThePolicyKeyWhenAVoterIsReachableAgain() {
    seek(Long.MAX_VALUE);
    keys.offer(Long.MAX_VALUE, FALSE_KEY);
    assertThat(used()).isEqualTo(FALSE_KEY);
    seek(0);
    assertThat(used()).isEqualTo(FIRST);
  }

  @Test
  void discardsAnOfferedKeyIfTheNodeStaysIsolated() {
    seek(Long.MAX_VALUE);
    keys.offer(Long.MAX_VALUE, FALSE_KEY);
    for (int call = 0; call < MeshKeys.CALLS_ALONE; call++) {
      seek(Long.MAX_VALUE);
    }
    keys.offer(Long.MAX_VALUE, FALSE_KEY);
    assertThat(used()).isEqualTo(FIRST);
    keys.offer(9, SECOND);
    members = 3;
    for (int call = 0; call < 100; call++) {
      seek(Long.MAX_VALUE);
    }
    assertThat(used()).isEqualTo(SECOND);
  }

  @Test
  void triesADiscardedKeyAgainIfNoOtherIsOffered() {
    seek(Long.MAX_VALUE);
    keys.offer(9, SECOND);
    for (int call = 0; call < 2 * MeshKeys.CALLS_ALONE; call++) {
      seek(Long.MAX_VALUE);
    }
    assertThat(used()).isEqualTo(FIRST);

    keys.offer(9, SECOND);

    assertThat(used()).isEqualTo(SECOND);
  }

  @Test
  void aKeyOfAnotherLengthIsIgnored() {
    seek(Long.MAX_VALUE);
    keys.offer(9, Bytes.of(new byte[PacketSeal.KEY_BYTES - 1]));
    keys.offer(9, Bytes.EMPTY);
    assertThat(used()).isEqualTo(FIRST);
  }

  @Test
  void asksRememberedPeersBesideTheSeeds() {
    Endpoint remembered = new Endpoint("192.0.2.77", 7700);
    leads = List.of(remembered);

    seek(Long.MAX_VALUE);

    assertThat(asked).containsExactly(Set.of(SEED, remembered));
  }
}

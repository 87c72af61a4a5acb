// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim.records;

import static io.rhizome.gossip.swim.Fixtures.authority;
import static io.rhizome.gossip.swim.Fixtures.id;
import static io.rhizome.gossip.swim.Fixtures.own;
import static io.rhizome.gossip.swim.Fixtures.residencies;
import static io.rhizome.gossip.swim.Fixtures.state;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.gossip.NodeState;
import io.rhizome.gossip.Residency;
import io.rhizome.gossip.swim.Fixtures;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Tests the records that a node signs and their effect on a peer's {@link OwnerRecords}. */
class OwnRecordsTest {
  private final OwnRecords own = own(1, 1);

  @Test
  void signsOnlyChangedRecords() {
    assertThat(own.publish(state(1, 2))).hasSize(2);
    assertThat(own.publish(state(1, 3))).extracting(r -> r.key().model()).containsExactly("m3");
    assertThat(own.publish(state(1, 3))).isEmpty();
  }

  @Test
  void anUnloadedModelLeavesATombstone() {
    own.publish(state(1, 1));
    List<SignedRecord> said = own.publish(state(1, 0));
    assertThat(said).hasSize(1);
    assertThat(said.get(0).value().size()).isZero();
  }

  @Test
  void anAddressChangeRaisesTheIncarnation() {
    long before = own.incarnation();
    NodeState moved =
        new NodeState(Fixtures.endpoint(9), Fixtures.endpoint(8), state(1, 0).labels(), List.of());
    assertThat(own.publish(moved)).containsExactly(own.alive());
    assertThat(own.incarnation()).isGreaterThan(before);
  }

  @Test
  void versionsOfALaterBootEpochAreHigher() {
    own.publish(state(1, 100));
    own.raiseIncarnation(own.incarnation());
    OwnRecords next = own(1, 2);
    assertThat(next.alive().version()).isGreaterThan(own.alive().version());
    assertThat(next.announce().get(0).version()).isGreaterThan(own.incarnation() + 1_000);
  }

  @Test
  void receiversConvergeInAnyRecordOrder() {
    List<SignedRecord> said = new ArrayList<>(own.announce());
    for (int i = 0; i < 40; i++) {
      said.addAll(own.publish(with(residencies(i * 7, 20))));
    }
    OwnerRecords inOrder = receive(said);
    for (int seed = 0; seed < 20; seed++) {
      Collections.shuffle(said, new Random(seed));
      OwnerRecords shuffled = receive(said);
      assertThat(shuffled.hash()).as("seed %d", seed).isEqualTo(inOrder.hash());
      assertThat(shuffled.models()).as("seed %d", seed).isEqualTo(residencies(39 * 7, 20));
    }
  }

  @Test
  void modelStatesConvergeInAnyRecordOrder() {
    Random random = new Random(7);
    List<SignedRecord> said = new ArrayList<>(own.announce());
    List<Residency> held = List.of();
    for (int i = 0; i < 300; i++) {
      held = residencies(i / 3, 8).stream().map(m -> m.in(anyState(random))).toList();
      said.addAll(own.publish(with(held)));
    }
    for (int seed = 0; seed < 20; seed++) {
      Collections.shuffle(said, new Random(seed));
      assertThat(receive(said).models())
          .as("seed %d", seed)
          .containsExactlyInAnyOrderElementsOf(held);
    }
  }

  private static Residency.State anyState(Random random) {
    List<Residency.State> states = List.of(Residency.State.values());
    return states.get(random.nextInt(states.size()));
  }

  @Test
  void anEvictionIsOneRecordThatOlderReleasesReadAsATombstone() {
    own.publish(with(residencies(1, 1)));
    Residency evicted = residencies(1, 1).get(0).in(Residency.State.EVICTED);

    List<SignedRecord> said = own.publish(with(List.of(evicted)));

    assertThat(said).hasSize(1);
    assertThat(said.get(0).value().size()).isZero();
    assertThat(said.get(0).key()).isNotEqualTo(RecordKey.of(evicted));
  }

  @Test
  void tombstonesDoNotPileUpOverALongLife() {
    List<SignedRecord> said = new ArrayList<>(own.announce());
    for (int i = 0; i < 2_000; i++) {
      said.addAll(own.publish(with(residencies(i, 3))));
    }
    OwnerRecords received = receive(said);
    assertThat(received.size()).isLessThan(3 * OwnRecords.TOMBSTONES);
    assertThat(received.models()).isEqualTo(residencies(1_999, 3));
  }

  @Test
  void aStateThatIsTooLargeIsRefusedByName() {
    TreeMap<String, String> labels = new TreeMap<>();
    labels.put("note", "x".repeat(700));
    NodeState wordy = new NodeState(Fixtures.endpoint(1), Fixtures.endpoint(1), labels, List.of());
    assertThatThrownBy(() -> own.publish(wordy)).hasMessageContaining("labels take");
    assertThatThrownBy(() -> own.publish(with(residencies(0, 513))))
        .hasMessageContaining("models has 513 entries");
    Residency bad = new Residency("m", 1, "abc", Residency.State.READY);
    assertThatThrownBy(() -> own.publish(with(List.of(bad)))).hasMessageContaining("manifest");
    assertThatThrownBy(() -> new OwnRecords(id(1), 0, state(1, 0), authority(1)))
        .hasMessageContaining("bootEpoch");
  }

  private static NodeState with(List<Residency> models) {
    NodeState state = state(1, 0);
    return new NodeState(state.mesh(), state.api(), state.labels(), models);
  }

  private static OwnerRecords receive(List<SignedRecord> records) {
    OwnerRecords received = new OwnerRecords();
    for (SignedRecord record : records) {
      if (received.isNewer(record)) {
        received.put(record);
      }
    }
    return received;
  }
}

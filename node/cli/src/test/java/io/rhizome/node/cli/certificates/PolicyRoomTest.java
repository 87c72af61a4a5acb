// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.certificates;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.PolicyLimits;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class PolicyRoomTest {
  private static final String BODY = "x".repeat(16 << 10);
  private static final int FITTING =
      (PolicyLimits.MAX_STATE_BYTES - PolicyRoom.RESERVED_BYTES) / BODY.length();

  private static ResourceKey key(int number) {
    return new ResourceKey("Certificate", "n" + number);
  }

  private static Change put(int number) {
    return Change.put(key(number), BODY, Change.ANY);
  }

  private static PolicyRoom roomBeside(int certificates) {
    SortedMap<ResourceKey, Resource> all = new TreeMap<>();
    for (int i = 0; i < certificates; i++) {
      all.put(key(i), new Resource(key(i), 1, BODY, "test", 0));
    }
    return new PolicyRoom(new PolicySnapshot(1, all));
  }

  @Test
  void certificatesStopAtTheReserveAndGoOnAfterADeletion() {
    PolicyRoom room = roomBeside(FITTING - 1);

    assertThat(room.take(put(1000))).isTrue();
    assertThat(room.take(put(1001))).isFalse();
    assertThat(room.take(Change.delete(key(0), 1))).isTrue();
    assertThat(room.take(put(1001))).isTrue();
  }

  @Test
  void aReplacementOfTheSameSizeNeedsNoRoom() {
    assertThat(roomBeside(FITTING + 5).take(put(0))).isTrue();
  }
}

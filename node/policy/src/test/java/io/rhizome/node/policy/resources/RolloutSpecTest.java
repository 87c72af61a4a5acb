// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.resources;

import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class RolloutSpecTest {
  private static ResourceKey key(int number) {
    return new ResourceKey("Rollout", "m" + number);
  }

  private static Change put(int number) {
    return Change.put(key(number), "{}", Change.ANY);
  }

  private static void propose(int stored, Change... changes) {
    SortedMap<ResourceKey, Resource> resources = new TreeMap<>();
    for (int i = 1; i <= stored; i++) {
      resources.put(key(i), new Resource(key(i), 1, "{}", "", 0));
    }
    RolloutSpec.requireRoom(List.of(changes), new PolicySnapshot(1, resources));
  }

  @Test
  void refusesARolloutThatNodesWouldNotRun() {
    assertThatThrownBy(() -> propose(255, put(256), put(257)))
        .hasMessageContainingAll("257 rollouts", "rollout rm");
    assertThatNoException().isThrownBy(() -> propose(255, put(256)));
    assertThatNoException()
        .isThrownBy(() -> propose(256, put(257), Change.delete(key(1), Change.ANY)));
  }

  @Test
  void aMeshThatHasTooManyAlreadyCanStillChangeThem() {
    assertThatNoException().isThrownBy(() -> propose(300, put(7)));
  }
}

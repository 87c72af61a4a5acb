// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.core.identity.enrollment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.PolicyLimits;
import io.rhizome.node.policy.ResourceKey;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class FoundingTest {
  private static Founding of(int resources) {
    return new Founding(
        "mesh",
        IntStream.range(0, resources)
            .mapToObj(i -> Change.put(new ResourceKey("Tenant", "t" + i), "{}", Change.ABSENT))
            .toList());
  }

  @Test
  void refusesAFoundingThatHasNoRoomForItsProtection() {
    assertThat(of(PolicyLimits.MAX_CHANGES - 1).protectedBy(List.of()).policy().isProtected())
        .isTrue();
    assertThatThrownBy(() -> of(PolicyLimits.MAX_CHANGES).protectedBy(List.of()))
        .hasMessageContainingAll("at most 63 resources, not 64", "join with a token");
  }
}

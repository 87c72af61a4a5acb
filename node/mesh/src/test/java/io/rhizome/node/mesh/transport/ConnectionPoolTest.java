// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.transport;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

final class ConnectionPoolTest {
  private static Duration idleLimit(Lane lane, boolean metered, boolean withLeaf) {
    return Duration.ofNanos(ConnectionPool.idleLimitNanos(lane, metered, withLeaf));
  }

  @Test
  void aMeteredLinkKeepsIdleConnectionsLongerExceptThoseOfALeafsDownloads() {
    assertThat(idleLimit(Lane.CONTROL, false, false)).hasMinutes(2);
    assertThat(idleLimit(Lane.CONTROL, true, true)).hasMinutes(11);
    assertThat(idleLimit(Lane.REQUESTS, true, true)).hasMinutes(11);
    assertThat(idleLimit(Lane.BULK, true, false)).hasMinutes(11);
    assertThat(idleLimit(Lane.BULK, true, true)).hasMinutes(2);
  }
}

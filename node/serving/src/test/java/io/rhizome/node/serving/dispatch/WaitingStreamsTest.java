// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.scheduler.Priority;
import io.rhizome.scheduler.Request;
import org.junit.jupiter.api.Test;

class WaitingStreamsTest {
  private final WaitingStreams waiting = new WaitingStreams(10_000);

  private static Request of(String tenant, Priority priority) {
    return Request.entering("m", 0, 1)
        .withPriority(priority)
        .withClient(new Request.Client(tenant, "", ""));
  }

  private int fill(Request request, int bytes) {
    int entered = 0;
    while (waiting.enter(request, bytes) == null) {
      entered++;
    }
    return entered;
  }

  @Test
  void oneTenantLeavesPlacesToOthers() {
    assertThat(fill(of("flood", Priority.STANDARD), 1)).isEqualTo(768);
    assertThat(fill(of("", Priority.STANDARD), 1)).isEqualTo(256);
  }

  @Test
  void batchRequestsLeaveMemoryToOthers() {
    Request item = of("", Priority.BATCH);

    assertThat(fill(item, 1_000)).isEqualTo(4);
    assertThat(waiting.enter(of("shop", Priority.INTERACTIVE), 9_000)).isNull();

    waiting.leave(item, 1_000);
    assertThat(fill(item, 1_000)).isOne();
  }
}

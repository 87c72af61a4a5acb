// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Member;
import io.rhizome.node.protocol.HopMetadata;
import io.rhizome.scheduler.Priority;
import io.rhizome.scheduler.Request;
import org.junit.jupiter.api.Test;

class UncountedRequestTest {
  private final ServingFixture mesh = new ServingFixture();
  private final Request request =
      Request.entering("digits", 1, ServingFixture.MESSAGE.length).withPriority(Priority.BATCH);

  @Test
  void asksThePeerNotToCountItEither() {
    mesh.holds(ServingFixture.A, Member.Status.ALIVE, 1);

    mesh.uncounted(request);
    mesh.request(request);

    assertThat(mesh.sent)
        .extracting(sent -> sent.hop().priority())
        .containsExactly(HopMetadata.UNCOUNTED, Priority.BATCH.level());
    assertThat(Priority.ofLevel(HopMetadata.UNCOUNTED)).isEqualTo(Priority.BATCH);
  }

  @Test
  void countsNoFailure() {
    mesh.holds(ServingFixture.A, Member.Status.ALIVE, 1);
    ServingFixture.Client client = mesh.uncounted(request);

    mesh.sent.get(0).result().onBroken("connection reset", true);

    assertThat(client.error()).isNotNull();
    assertThat(mesh.serving.counters().failed()).isZero();
  }
}

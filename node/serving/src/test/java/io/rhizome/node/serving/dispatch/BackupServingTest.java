// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import static io.rhizome.node.serving.dispatch.ServingFixture.A;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Member;
import io.rhizome.scheduler.Load;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class BackupServingTest {
  private static final long HUB_RUN_NANOS = Duration.ofMillis(15).toNanos();

  private final ServingFixture mesh = new ServingFixture();

  private void finishLastRunAfter(long millis) {
    ServingFixture.Run run = mesh.runs.get(mesh.runs.size() - 1);
    run.start();
    mesh.passTime(Duration.ofMillis(millis));
    run.finish();
  }

  @Test
  void aSlowNodeAlsoSendsARequestToAFasterPeerAndCancelsTheLoser() throws Exception {
    mesh.holdsHere(1);
    for (int i = 0; i < 25; i++) {
      mesh.request(List.of());
      finishLastRunAfter(i % 5 == 0 ? 450 : 100);
    }
    mesh.holds(A, Member.Status.ALIVE, 1);
    mesh.request(List.of());
    finishLastRunAfter(260);
    mesh.answers.get(0).onLoad(new Load(0, 8, 0, HUB_RUN_NANOS, HUB_RUN_NANOS), null);
    assertThat(mesh.sent).isEmpty();

    ServingFixture.Client client = mesh.request(List.of());

    assertThat(mesh.sent).extracting(ServingFixture.Forwarded::to).containsExactly(A);
    finishLastRunAfter(100);
    assertThat(client.response().getId()).isEqualTo("r-1");
    assertThat(client.ends()).isEqualTo(1);
    assertThat(mesh.sent.get(0).cancelled()).isTrue();
  }
}

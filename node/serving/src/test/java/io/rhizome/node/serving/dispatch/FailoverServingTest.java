// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import static io.rhizome.node.serving.dispatch.ServingFixture.A;
import static io.rhizome.node.serving.dispatch.ServingFixture.B;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.Member.Status;
import io.rhizome.gossip.Residency;
import io.rhizome.node.models.placement.Failover;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests which copy answers when holders are lost, or disagree about a version. */
class FailoverServingTest {
  private final ServingFixture mesh = new ServingFixture();

  private void placedWith(boolean standbys) {
    mesh.serving
        .view()
        .setFailover(
            new Failover() {
              @Override
              public boolean hasStandbys(String model) {
                return standbys;
              }

              @Override
              public boolean mayStandIn(String model, Member holder) {
                return !standbys;
              }
            });
  }

  private static Residency copy(long version, String digit, Residency.State state) {
    return new Residency("digits", version, digit.repeat(64), state);
  }

  @Test
  void aStoredCopyOfAPlacedModelLoadsForARequestOnceItsHolderIsLost() {
    placedWith(false);
    mesh.storesHere(1);
    mesh.holds(B, Status.ALIVE, 1);
    mesh.request(List.of());
    assertThat(mesh.loads).isEmpty();

    mesh.holds(B, Status.DEAD, 1);
    mesh.request(List.of());

    assertThat(mesh.loads).hasSize(1);
  }

  @Test
  void aSpareLoadsForAForwardedRequestOnlyIfItSeesNoHolder() {
    placedWith(false);
    mesh.storesHere(1);
    mesh.holds(B, Status.ALIVE, 1);
    mesh.request(List.of(A));
    assertThat(mesh.loads).isEmpty();

    mesh.holds(B, Status.DEAD, 1);
    mesh.request(List.of(A));

    assertThat(mesh.loads).hasSize(1);
  }

  @Test
  void aStoredVersionThatNobodyServedStaysOnDisk() {
    placedWith(false);
    mesh.storesHere(1);

    mesh.request(List.of());

    assertThat(mesh.loads).isEmpty();
  }

  @Test
  void aStandbyDoesNotKeepItsVersionCurrent() {
    placedWith(true);
    mesh.holdsHere(1);
    mesh.holds(
        A,
        Status.ALIVE,
        new Residency("digits", 1, ServingFixture.MODEL.toString(), Residency.State.EVICTED));
    mesh.holds(B, Status.ALIVE, 2);

    assertThat(mesh.serving.holders("digits").serving().firstKey()).isEqualTo(2);
  }

  @Test
  void ofTwoModelsWithOneNumberOnlyTheServedOneWithTheGreaterDigestHasHolders() {
    mesh.holds(A, Status.ALIVE, copy(1, "1", Residency.State.READY));
    mesh.holds(B, Status.ALIVE, copy(1, "2", Residency.State.READY));
    assertThat(mesh.serving.holders("digits").all(1)).containsExactly(B);

    mesh.holds(B, Status.ALIVE, copy(1, "2", Residency.State.STORED));
    assertThat(mesh.serving.holders("digits").all(1)).containsExactly(A);
  }
}

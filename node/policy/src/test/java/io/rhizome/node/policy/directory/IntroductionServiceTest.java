// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.directory;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Context;
import io.grpc.stub.StreamObserver;
import io.rhizome.mesh.v1.IntroduceRequest;
import io.rhizome.mesh.v1.IntroduceResponse;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.mesh.transport.CallingPeer;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.enrollment.Enrollments;
import io.rhizome.node.policy.enrollment.PolicyEnrolledMembers;
import io.rhizome.node.policy.origins.FarEnrollments;
import io.rhizome.node.policy.origins.SignedFleet;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
final class IntroductionServiceTest {
  private SignedFleet fleet;
  private PolicyImage whole;
  private PolicyEnrolledMembers enrolled;

  @BeforeEach
  void foundAFleet(@TempDir Path dir) throws IOException {
    fleet = new SignedFleet(dir);
    whole = fleet.mesh.store.image();
    enrolled = new PolicyEnrolledMembers(Enrollments.of(whole.snapshot()));
  }

  private FarEnrollments enrollmentsOf(Identity node) {
    return new FarEnrollments(
        node,
        enrolled,
        () -> whole,
        fleet.verifierOf(node),
        id -> enrolled.labels(id).getOrDefault("site", "").startsWith("ship-"),
        id -> false);
  }

  /** Lets three ships introduce themselves, and returns how many enrollments each gets. */
  private List<Integer> introduceShipsTo(Identity node, boolean isLeaf) {
    var service = new IntroductionService(enrollmentsOf(node), enrolled, () -> isLeaf);
    List<Integer> counts = new ArrayList<>();
    StreamObserver<IntroduceResponse> observer =
        new StreamObserver<>() {
          @Override
          public void onNext(IntroduceResponse response) {
            counts.add(response.getEnrollmentsCount());
          }

          @Override
          public void onError(Throwable error) {
            throw new AssertionError(error);
          }

          @Override
          public void onCompleted() {}
        };
    for (Identity ship : List.of(fleet.ship(3), fleet.ship(4), fleet.ship(5))) {
      IntroduceRequest request =
          IntroduceRequest.newBuilder()
              .setOwn(enrollmentsOf(fleet.office).witness(ship.nodeId()).orElseThrow())
              .build();
      Context.current()
          .withValue(CallingPeer.KEY, ship.nodeId())
          .run(() -> service.introduce(request, observer));
    }
    return counts;
  }

  @Test
  void aLeafPassesOnTheEnrollmentsOfEarlierCallers() {
    assertThat(introduceShipsTo(fleet.ship(1), true)).containsExactly(0, 1, 2);
  }

  @Test
  void theOfficeSendsAReturningShipNoEnrollmentsOfOtherShips() {
    assertThat(introduceShipsTo(fleet.office, false)).containsExactly(0, 0, 0);
  }
}

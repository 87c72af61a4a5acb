// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.NodeRights;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.mesh.identity.EnrollmentFixtures;
import io.rhizome.node.policy.access.TestPolicy;
import io.rhizome.node.policy.enrollment.Enrollments;
import io.rhizome.node.policy.routing.PolicyRouting;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.RouteRules;
import io.rhizome.scheduler.routers.Routers;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalTime;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The fixture's requests are for tenant {@code acme} and model {@code digits}. */
final class ServingRightsTest {
  private Enrollments enrollments = Enrollments.NONE;
  private final PolicyRouting routing =
      PolicyRouting.watching(
          new TestPolicy(0).store(),
          () -> enrollments,
          new Routers(List.of()),
          () -> LocalTime.NOON);
  private final ServingFixture node = new ServingFixture(null, 1 << 20, routing);
  private Identity key;
  private NodeId ship;

  @BeforeEach
  void makeAKey(@TempDir Path dir) throws IOException {
    key = Identity.loadOrCreate(dir.resolve("ship.key"));
    ship = key.nodeId();
  }

  private void admit(List<String> tenants, List<String> models) {
    Roster.Entry entry =
        Roster.Entry.of("ship", key, new TreeMap<>())
            .withRights(new NodeRights(NodeRights.Vote.NO, tenants, models));
    enrollments = EnrollmentFixtures.of(new Roster(List.of(entry), List.of()));
  }

  /** Threat model: a node with limited rights cannot "speak for another tenant or model". */
  @Test
  void aForwardedRequestIsRefusedIfANodeOnItsWayLacksTheRights() {
    node.holdsHere(1);
    admit(List.of("bridge"), List.of());
    for (List<NodeId> way :
        List.of(List.of(ship), List.of(ship, ServingFixture.A), List.of(ServingFixture.A, ship))) {
      assertThat(node.request(way).error().code()).isEqualTo(ErrorCode.FORBIDDEN);
      assertThat(node.request(way).error().message())
          .contains("node ship: its rights exclude tenant 'acme'");
    }
    Request fromShip =
        Request.entering("digits", 0, 9).withPath(new Request.Path(List.of(ship), 4, null));
    assertThat(node.request(fromShip).error().message()).contains("callers without a tenant");

    admit(List.of(), List.of("allowed"));
    assertThat(node.request(fromShip.withAlias("allowed")).error().message())
        .contains("model 'digits'");
    assertThat(node.runs).isEmpty();

    admit(List.of("acme"), List.of("digits"));
    assertThat(node.request(List.of(ship)).ended()).isFalse();
    assertThat(node.runs).hasSize(1);
  }

  /**
   * Threat model: a node with limited rights cannot "get a request, a job item or a model file
   * beyond them".
   */
  @Test
  void noRequestGoesToAHolderWithoutTheRights() {
    node.holds(ship, Member.Status.ALIVE, 1);
    admit(List.of("bridge"), List.of());
    assertThat(node.request(List.of()).error().code()).isEqualTo(ErrorCode.FORBIDDEN);
    assertThat(node.sent).isEmpty();

    admit(List.of("acme"), List.of());
    assertThat(node.request(List.of()).ended()).isFalse();
    assertThat(node.sent).extracting(ServingFixture.Forwarded::to).containsExactly(ship);
  }

  /**
   * Threat model: a node with limited rights cannot "get a request, a job item or a model file
   * beyond them".
   */
  @Test
  void noPromptGoesToAnEngineWithoutTheRights() {
    node.attaches(ship);
    admit(List.of("bridge"), List.of());
    node.asked.clear();
    var unusedRefused = node.stream();
    node.passTime(Duration.ofSeconds(1));
    assertThat(node.streamed).isEmpty();
    assertThat(node.asked).isEmpty();

    admit(List.of("acme"), List.of());
    var unusedSent = node.stream();
    node.passTime(Duration.ofSeconds(1));
    assertThat(node.streamed).hasSize(1);
  }

  @Test
  void limitsOnVotesAloneAddNoRules() {
    admit(List.of(), List.of());
    assertThat(routing.rules(Request.entering("digits", 0, 9))).isSameAs(RouteRules.NONE);
  }
}

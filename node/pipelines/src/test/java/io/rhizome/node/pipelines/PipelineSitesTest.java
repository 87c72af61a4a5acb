// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.NodeState;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.NodeRights;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.mesh.identity.EnrollmentFixtures;
import io.rhizome.node.models.names.ModelNames;
import io.rhizome.node.policy.access.TestPolicy;
import io.rhizome.node.policy.enrollment.Enrollments;
import io.rhizome.node.policy.resources.PipelineSpec;
import io.rhizome.node.policy.routing.PolicyRouting;
import io.rhizome.scheduler.Holders;
import io.rhizome.scheduler.routers.Routers;
import java.io.IOException;
import java.nio.file.Path;
import java.time.LocalTime;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class PipelineSitesTest {
  private static final String SPEC =
      "{site: a, steps: [{model: m}], source: {mqtt: 'mqtt://broker', topic: t}}";

  private final SortedMap<NodeId, Member> members = new TreeMap<>();
  private final NodeId self = add("a", Member.Status.ALIVE);
  private final TestPolicy policy = new TestPolicy(0);
  private Enrollments enrollments = Enrollments.NONE;
  private final PipelineSites sites =
      new PipelineSites(
          () -> new MembershipView(self, 1, members),
          PolicyRouting.watching(
              policy.store(), () -> enrollments, new Routers(List.of()), () -> LocalTime.NOON),
          ModelNames.watching(policy.store(), model -> Holders.NONE));

  private NodeId add(String site, Member.Status status) {
    return add(NodeId.ofPublicKey(new byte[] {(byte) members.size()}), site, status);
  }

  private NodeId add(NodeId id, String site, Member.Status status) {
    Endpoint at = new Endpoint("192.0.2." + (members.size() + 1), 7700);
    NodeState state = new NodeState(at, at, new TreeMap<>(Map.of("site", site)), List.of());
    members.put(id, new Member(id, status, 1, state, 0));
    return id;
  }

  private static PipelineSpec spec() throws IOException {
    return PipelineSpec.read("p", new YAMLMapper().readTree(SPEC));
  }

  @Test
  void theClaimOfANodeThatGossipHoldsForDeadCountsAlthoughItIsNoCandidate() throws IOException {
    NodeId dead = add("a", Member.Status.DEAD);

    assertThat(sites.mayClaim(spec(), dead)).isTrue();
    assertThat(sites.candidates(spec())).containsExactly(self);
  }

  @Test
  void theClaimOfANodeThatHasLeftOrIsAtAnotherSiteDoesNotCount() throws IOException {
    assertThat(sites.mayClaim(spec(), add("a", Member.Status.SUSPECT))).isTrue();
    assertThat(sites.mayClaim(spec(), add("a", Member.Status.LEFT))).isFalse();
    assertThat(sites.mayClaim(spec(), add("b", Member.Status.ALIVE))).isFalse();
    assertThat(sites.mayClaim(spec(), add("b", Member.Status.DEAD))).isFalse();
  }

  @Test
  void aNodeWithoutTheRightToAStepsModelNeitherRunsNorClaimsThePipeline(@TempDir Path dir)
      throws IOException {
    Identity key = Identity.loadOrCreate(dir.resolve("ship.key"));
    NodeId ship = add(key.nodeId(), "a", Member.Status.ALIVE);
    for (String model : List.of("other", "m")) {
      Roster.Entry entry =
          Roster.Entry.of("ship", key, new TreeMap<>())
              .withRights(new NodeRights(NodeRights.Vote.NO, List.of(), List.of(model)));
      enrollments = EnrollmentFixtures.of(new Roster(List.of(entry), List.of()));

      assertThat(sites.candidates(spec()).contains(ship)).isEqualTo(model.equals("m"));
      assertThat(sites.mayClaim(spec(), ship)).isEqualTo(model.equals("m"));
      assertThat(sites.mayHaveRun(spec(), ship)).isEqualTo(model.equals("m"));
      assertThat(sites.checkResultSender(spec(), ship).isEmpty()).isEqualTo(model.equals("m"));
    }
  }

  @Test
  void theReleaseOfAStoppedNodeCountsButNotThatOfAnotherSite() throws IOException {
    assertThat(sites.mayHaveRun(spec(), add("a", Member.Status.LEFT))).isTrue();
    assertThat(sites.mayHaveRun(spec(), add("b", Member.Status.ALIVE))).isFalse();
  }

  @Test
  void aNodeOfAnotherSiteHandsOverNoResults() throws IOException {
    assertThat(sites.checkResultSender(spec(), add("b", Member.Status.ALIVE)))
        .contains("outside the pipeline's site");
  }
}

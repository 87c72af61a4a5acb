// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.pipelines;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.NodeState;
import io.rhizome.node.core.access.TestPolicy;
import io.rhizome.node.core.resources.PipelineSpec;
import io.rhizome.node.request.routing.PolicyRouting;
import io.rhizome.node.request.serving.names.ModelNames;
import io.rhizome.scheduler.routers.Routers;
import java.io.IOException;
import java.time.LocalTime;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

final class PipelineSitesTest {
  private static final String SPEC =
      "{site: a, steps: [{model: m}], source: {mqtt: 'mqtt://broker', topic: t}}";

  private final SortedMap<NodeId, Member> members = new TreeMap<>();
  private final NodeId self = add("a", Member.Status.ALIVE);
  private final TestPolicy policy = new TestPolicy(0);
  private final PipelineSites sites =
      new PipelineSites(
          () -> new MembershipView(self, 1, members),
          PolicyRouting.watching(policy.store(), new Routers(List.of()), () -> LocalTime.NOON),
          ModelNames.watching(
              policy.store(),
              model -> {
                throw new AssertionError("claims need no holders");
              }));

  private NodeId add(String site, Member.Status status) {
    NodeId id = NodeId.ofPublicKey(new byte[] {(byte) members.size()});
    Endpoint at = new Endpoint("192.0.2." + (members.size() + 1), 7700);
    NodeState state = new NodeState(at, at, "", new TreeMap<>(Map.of("site", site)), List.of());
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
}

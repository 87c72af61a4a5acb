// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.NodeState;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.enrollment.EntryBody;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

final class NodeRemovalTest {
  private final SortedMap<ResourceKey, Resource> resources = new TreeMap<>();
  private final SortedMap<NodeId, Member> members = new TreeMap<>();
  private final NodeId desktop = enroll("desktop", Member.Status.ALIVE);
  private final NodeId laptop = enroll("laptop", Member.Status.ALIVE);
  private final NodeId attic = enroll("attic", Member.Status.DEAD);

  private NodeId enroll(String name, Member.Status status) {
    Identity key = Identity.generate();
    put(
        EnrollmentKind.NODE.key(key.nodeId()),
        EntryBody.of(Roster.Entry.of(name, key, new TreeMap<>())));
    Endpoint address = new Endpoint("127.0.0.1", 1);
    NodeState state = new NodeState(address, address, new TreeMap<>(), List.of());
    members.put(key.nodeId(), new Member(key.nodeId(), status, 1, state, 0));
    return key.nodeId();
  }

  private void put(ResourceKey key, String body) {
    resources.put(key, new Resource(key, 7, body, "operator:a", 0));
  }

  private JsonNode plan(NodeId removed, NodeId... voters) {
    return new NodeRemoval(
            "mesh",
            new PolicySnapshot(9, resources),
            List.of(voters),
            new MembershipView(desktop, 1, members))
        .plan(removed);
  }

  @Test
  void revokesTheNodeAndDeletesItsCertificate() {
    put(new ResourceKey("Certificate", laptop.toString()), "{}");

    JsonNode plan = plan(laptop, desktop);

    assertThat(plan.findValuesAsText("kind")).containsExactly("Node", "Revoked", "Certificate");
    assertThat(plan.findValuesAsText("name")).containsOnly(laptop.toString());
    assertThat(plan.path("warnings")).isEmpty();
  }

  @Test
  void removesAVoterOnlyIfTheOthersThatAreUpHaveAMajority() {
    assertThat(plan(attic, desktop, laptop, attic).path("changes")).hasSize(2);
    assertThatThrownBy(() -> plan(laptop, desktop, laptop, attic))
        .hasMessageContaining("run `rhizome node retire laptop`");
    assertThatThrownBy(() -> plan(attic, attic)).hasMessageContaining("without the vote of attic");
  }

  @Test
  void refusesTheNodeThatServesThePageAndStrangers() {
    assertThatThrownBy(() -> plan(desktop, laptop)).hasMessageContaining("cannot remove itself");
    assertThatThrownBy(() -> plan(Identity.generate().nodeId(), desktop))
        .hasMessageContaining("not a member");
  }

  @Test
  void warnsOfQueuedResultsIfTheMeshHasAPipeline() {
    put(new ResourceKey("Pipeline", "door"), "{}");

    assertThat(plan(laptop, desktop).path("warnings").toString()).contains("retire laptop");
  }
}

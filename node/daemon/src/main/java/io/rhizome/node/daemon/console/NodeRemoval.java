// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.console;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.enrollment.EntryBody;
import io.rhizome.node.policy.enrollment.RevokedBody;
import io.rhizome.node.policy.json.PolicyJson;
import io.rhizome.node.policy.resources.Kind;
import java.util.Collection;

/**
 * Plans the revocation of a node, for a browser to sign. Unlike {@code rhizome node retire}, it
 * moves nothing, so it refuses a node whose vote is needed.
 */
record NodeRemoval(
    String mesh, PolicySnapshot policy, Collection<NodeId> voters, MembershipView members) {
  private static final String REASON = "removed in the console";

  /** Returns the plan, or throws a status that names the remedy. */
  ObjectNode plan(NodeId id) {
    Resource entry = policy.resources().get(EnrollmentKind.NODE.key(id));
    if (entry == null) {
      throw Status.NOT_FOUND
          .withDescription("node %s is not a member of this mesh".formatted(id.shortName()))
          .asRuntimeException();
    }
    String enrolled = EntryBody.parse(entry.key(), entry.body()).name();
    String shown =
        members.member(id).map(member -> member.state().labels().get("name")).orElse(enrolled);
    RevokedBody revoked = RevokedBody.of(shown, enrolled, REASON);
    requireDispensable(id, revoked.name());

    ObjectNode plan = PolicyJson.planOf(mesh, policy, revoked.changes(policy, entry));
    Resource meshKey = policy.resources().get(EnrollmentKind.MESH_KEY.only());
    plan.put("mesh_key_version", meshKey == null ? Change.ABSENT : meshKey.version());
    ArrayNode warnings = plan.putArray("warnings");
    if (!policy.list(Kind.PIPELINE.text()).isEmpty()) {
      warnings.add(
          "Results that pipelines have queued on it are lost. `rhizome node retire %s` delivers them first."
              .formatted(revoked.name()));
    }
    return plan;
  }

  private void requireDispensable(NodeId id, String name) {
    if (id.equals(members.self())) {
      // A revoked node cannot commit the new mesh key.
      throw refusal(
          "%s serves this page, so it cannot remove itself; use another machine's console, or run `rhizome leave` on it"
              .formatted(name));
    }
    long others = voters.stream().filter(voter -> !voter.equals(id) && isUp(voter)).count();
    if (voters.contains(id) && others <= voters.size() / 2) {
      throw refusal(
          isUp(id)
              ? "the mesh needs the vote of %s; run `rhizome node retire %1$s`, which moves it first"
                  .formatted(name)
              : "policy cannot change without the vote of %s; start it, or see `rhizome status`"
                  .formatted(name));
    }
  }

  private boolean isUp(NodeId id) {
    return members.member(id).map(Member::status).filter(Member.Status::usable).isPresent();
  }

  private static StatusRuntimeException refusal(String why) {
    return Status.FAILED_PRECONDITION.withDescription(why).asRuntimeException();
  }
}

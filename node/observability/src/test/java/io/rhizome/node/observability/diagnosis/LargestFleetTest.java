// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.diagnosis;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.keys.NodeRights;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.Decision;
import io.rhizome.node.policy.Origin;
import io.rhizome.node.policy.PolicyCodec;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicyLimits;
import io.rhizome.node.policy.PolicyMachine;
import io.rhizome.node.policy.PolicyRecord;
import io.rhizome.node.policy.Proof;
import io.rhizome.node.policy.Proposal;
import io.rhizome.node.policy.ProposalId;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.certificates.CertifiedHosts;
import io.rhizome.node.policy.certificates.NodeCertificate;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.enrollment.EntryBody;
import io.rhizome.node.policy.origins.EnrollmentExchange;
import io.rhizome.node.policy.origins.SignedFleet;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The policy of a protected mesh with 5,000 nodes at 2,000 sites, whose sizes the documents state.
 * Each proposal passes the voters' limits. Its proof is a copy of a real one, and so has a real
 * size.
 */
@Tag("slow")
final class LargestFleetTest {
  private static final int NODES = 5_000;
  private static final int SITES = 2_000;
  private static final String CERTIFICATE = "x".repeat(17_000);
  private static final String SITE =
      """
      {"policyExcerpt":true,"region":"north-atlantic","tier":"edge","uplink":{"monthlyCapGb":100,"pricePerGb":8}}\
      """;

  private final List<NodeId> nodes = new ArrayList<>();
  private PolicyMachine machine = new PolicyMachine(PolicyImage.EMPTY);

  @Test
  void fitsWithADocumentAndATokenForEachSiteAndABatchOfCertificates(@TempDir Path dir)
      throws IOException {
    SignedFleet fleet = new SignedFleet(dir);
    machine = new PolicyMachine(fleet.mesh.store.image());
    Proof operator = fleet.mesh.byOperator(put("Site", "any", SITE)).proof();
    enrollNodes(fleet, operator);
    recordHosts(operator);
    certify(operator, 0, 80);
    for (int site = 0; site < SITES; site++) {
      commit(operator, null, put("Site", "ship-" + (1_000 + site), SITE));
    }

    assertThat(problems()).containsExactly("policy-resources");

    certify(operator, 80, 280);
    PolicyImage full = machine.image();

    assertThat(problems()).containsExactly("policy-resources", "policy-bytes");
    assertThat(PolicyCodec.encode(full).length).isLessThan(PolicyLimits.MAX_IMAGE_BYTES / 2);
    // A node that joins, or looks for the voters, takes a message of this limit.
    assertThat(EnrollmentExchange.encode(full).length)
        .isLessThan(PolicyLimits.MAX_ORIGINS_BYTES / 2);

    for (ResourceKey token : full.snapshot().list(EnrollmentKind.TOKEN.text()).keySet()) {
      commit(operator, null, Change.delete(token, Change.ANY));
    }
    for (NodeId node : nodes.subList(0, 200)) {
      commit(operator, null, Change.delete(NodeCertificate.key(node), Change.ANY));
    }

    assertThat(problems()).isEmpty();
  }

  private void enrollNodes(SignedFleet fleet, Proof operator) {
    Origin join =
        Objects.requireNonNull(
            fleet.mesh.store.image().origins().get(SignedFleet.keyOf(fleet.ship(5))));
    String token = Objects.requireNonNull(join.proposal().changes().get(1).body());
    String enrollment =
        EntryBody.of(
            Roster.Entry.of(
                    "ship-1000-a",
                    fleet.ship(5),
                    new TreeMap<>(Map.of("site", "ship-1000", "region", "north-atlantic")))
                .withRights(
                    new NodeRights(NodeRights.Vote.NO, List.of("bridge"), List.of("nav-*"))));
    Random random = new Random(1);
    for (int site = 0; site < SITES; site++) {
      Change use = put(EnrollmentKind.TOKEN.text(), "%016x".formatted(site), token);
      Origin grant = commit(operator, null, use);
      while (nodes.size() < (site + 1) * NODES / SITES) {
        byte[] id = new byte[NodeId.BYTES];
        random.nextBytes(id);
        nodes.add(NodeId.of(id));
        String body = enrollment.replace("ship-1000", "ship-" + (1_000 + site));
        commit(
            join.proposal().proof(),
            grant,
            put(EnrollmentKind.NODE.text(), NodeId.of(id).toString(), body),
            use);
      }
    }
  }

  private void recordHosts(Proof operator) {
    Map<ResourceKey, CertifiedHosts> records = new TreeMap<>();
    for (NodeId node : nodes) {
      ResourceKey key = CertifiedHosts.key(node);
      records.put(
          key,
          records
              .getOrDefault(key, CertifiedHosts.NONE)
              .with(node, Set.of("ship-1000-a.fleet.example.org")));
    }
    records.forEach(
        (key, hosts) -> commit(operator, null, Change.put(key, hosts.body(), Change.ABSENT)));
  }

  private void certify(Proof operator, int from, int to) {
    for (NodeId node : nodes.subList(from, to)) {
      commit(operator, null, put(NodeCertificate.KIND, node.toString(), CERTIFICATE));
    }
  }

  private static Change put(String kind, String name, String body) {
    return Change.put(new ResourceKey(kind, name), body, Change.ANY);
  }

  private Origin commit(Proof proof, @Nullable Origin grant, Change... changes) {
    long version = machine.version();
    Proposal proposal =
        new Proposal(new ProposalId(1, version), "m".repeat(26), version, List.of(changes), proof);
    assertThat(machine.decide(proposal, 0)).isInstanceOf(Decision.Commit.class);
    Origin origin = new Origin(proposal, grant);
    machine.replay(
        new PolicyRecord(
            version + 1, proposal.id(), proof.author(), 0, proposal.changes(), origin));
    return origin;
  }

  private List<String> problems() {
    return new MeshLimits().problems(machine.image()).stream().map(Problem::subject).toList();
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.origins;

import com.google.protobuf.ByteString;
import io.rhizome.gossip.Bytes;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.JoinStatement;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.Proof;
import io.rhizome.node.policy.Proposal;
import io.rhizome.node.policy.ProposalId;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.enrollment.Enrollments;
import io.rhizome.node.policy.enrollment.EntryBody;
import io.rhizome.node.policy.enrollment.ExcerptIndex;
import io.rhizome.node.policy.enrollment.FleetExcerpts;
import io.rhizome.node.policy.enrollment.TokenBody;
import io.rhizome.node.policy.enrollment.TokenKey;
import io.rhizome.node.policy.fleet.WaveSites;
import io.rhizome.node.policy.sites.SiteSpecs;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Supplier;

/** A protected mesh with a head office, and the leaves ship-1 to ship-5 of one node each. */
public final class SignedFleet {
  public static final FleetExcerpts.Rules RULES =
      new FleetExcerpts.Rules(policy -> SiteSpecs.of(policy)::isLeaf, WaveSites::findEnds);
  public static final ResourceKey SHIPS = new ResourceKey("Site", "ships");

  public final SignedMesh mesh;
  public final Identity office;
  private final Random random = new Random(2);

  public SignedFleet(Path dir) throws IOException {
    mesh = new SignedMesh(dir, true);
    mesh.put(SHIPS, "{\"policyExcerpt\":true,\"sites\":\"ship-*\",\"tier\":\"edge\"}");
    office = join("office", "hq");
    for (int ship = 1; ship <= 5; ship++) {
      join("ship-" + ship, "ship-" + ship);
    }
  }

  public Identity ship(int number) {
    return mesh.identity("ship-" + number);
  }

  public static ResourceKey keyOf(Identity node) {
    return EnrollmentKind.NODE.key(node.nodeId());
  }

  public Identity join(String name, String site) {
    mesh.commit(signJoin(name, site));
    return mesh.identity(name);
  }

  /** Commits a token, and returns a join with it. */
  public Proposal signJoin(String name, String site) {
    TokenKey token = new TokenKey(TokenKey.newSeed());
    ResourceKey key = EnrollmentKind.TOKEN.key(token.id());
    TokenBody body =
        new TokenBody(
            60_000, Bytes.of(token.publicKey()), new TreeMap<>(Map.of("site", List.of(site))), 1);
    mesh.commit(mesh.byOperator(Change.put(key, body.text(), Change.ABSENT)));
    Identity joiner = mesh.identity(name);
    byte[] statement =
        JoinStatement.newBuilder()
            .setMesh(mesh.id)
            .setNode(ByteString.copyFrom(joiner.nodeId().bytes()))
            .setName(name)
            .putLabels("site", site)
            .build()
            .toByteArray();
    return new Proposal(
        ProposalId.random(random),
        mesh.id,
        mesh.store.snapshot().version(),
        List.of(
            Change.put(keyOf(joiner), bodyOf(name, joiner, site), Change.ABSENT),
            Change.put(key, body.withUses(0).text(), mesh.resource(key).version())),
        new Proof(
            Proof.By.TOKEN, token.id(), Bytes.of(statement), Bytes.of(token.sign(statement))));
  }

  public static String bodyOf(String name, Identity node, String site) {
    return EntryBody.of(Roster.Entry.of(name, node, new TreeMap<>(Map.of("site", site))));
  }

  /**
   * Returns the index of a policy whose voter is the office, and whose nodes are all up to date.
   */
  public ExcerptIndex index(PolicyImage whole) {
    return excerpts(() -> List.of(office.nodeId())).of(whole).orElseThrow();
  }

  public FleetExcerpts excerpts(Supplier<List<NodeId>> voters) {
    return new FleetExcerpts(RULES, voters);
  }

  public PolicyImage excerptFor(Identity node) {
    return index(mesh.store.image()).excerptFor(node.nodeId());
  }

  public MeshVerifier verifierOf(Identity node) {
    Enrollments known = Enrollments.of(mesh.store.snapshot());
    return new MeshVerifier(
        mesh.id,
        () -> known,
        () -> 0,
        (sender, why) -> {},
        new FarNodeRule(node.nodeId(), RULES.leaves()));
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.origins;

import com.google.protobuf.ByteString;
import io.rhizome.gossip.Bytes;
import io.rhizome.mesh.v1.JoinStatement;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.mesh.identity.MeshKey;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.InMemoryPolicyStore;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.Proof;
import io.rhizome.node.policy.Proposal;
import io.rhizome.node.policy.ProposalId;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.enrollment.DepartureRules;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.enrollment.Enrollments;
import io.rhizome.node.policy.enrollment.EntryBody;
import io.rhizome.node.policy.enrollment.Founding;
import io.rhizome.node.policy.enrollment.MeshRules;
import io.rhizome.node.policy.enrollment.Proposals;
import io.rhizome.node.policy.enrollment.RevokedBody;
import io.rhizome.node.policy.enrollment.SuccessionRules;
import io.rhizome.node.policy.enrollment.TokenBody;
import io.rhizome.node.policy.enrollment.TokenKey;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;

/** A mesh of two nodes and an operator, with an honest voter that keeps its policy in memory. */
public final class SignedMesh {
  public final Identity first;
  public final Identity second;
  public final Identity operator;
  public final String id;
  public final PolicyStore store;

  /** The verifier of a node that knows the mesh from its founding. */
  public final MeshVerifier verifier;

  public final AtomicLong epoch = new AtomicLong();
  private final Path dir;
  private final Random random = new Random(1);

  /** Founds the mesh, as release 0.4 did if it is not to be protected. */
  public SignedMesh(Path dir, boolean isProtected) throws IOException {
    this(dir, isProtected, !isProtected);
  }

  /** Founds a protected mesh whose upgrade is not finished. */
  public static SignedMesh ofLastRelease(Path dir) throws IOException {
    return new SignedMesh(dir, true, true);
  }

  private SignedMesh(Path dir, boolean isProtected, boolean isEarlier) throws IOException {
    this.dir = dir;
    first = identity("first");
    second = identity("second");
    operator = identity("operator");
    MeshKey.create(dir.resolve("mesh.key"));
    List<Roster.Entry> operators = List.of(entry("operator", operator));
    Path roster = dir.resolve(Roster.FILE);
    new Roster(List.of(entry("node-1", first), entry("node-2", second)), operators).write(roster);
    Files.writeString(roster, isEarlier ? "# protect: true\n" : "", StandardOpenOption.APPEND);
    Founding plain = Founding.of(Roster.load(roster), MeshKey.load(dir.resolve("mesh.key")));
    Founding founding = isProtected ? plain.protectedBy(operators) : plain;
    id = founding.mesh();
    Enrollments known = Enrollments.of(founding.policy());
    verifier = new MeshVerifier(id, () -> known, epoch::get, (sender, why) -> {});
    store =
        new InMemoryPolicyStore(
            first.nodeId(), new MeshRules(id, founding, change -> {}, () -> 0), verifier, () -> 0);
    commit(founding.proposal(first, 0, random));
  }

  public static Roster.Entry entry(String name, Identity key) {
    return Roster.Entry.of(name, key, new TreeMap<>());
  }

  public Identity identity(String name) {
    try {
      return Identity.loadOrCreate(dir.resolve(name + ".key"));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  public Resource resource(ResourceKey key) {
    return Objects.requireNonNull(store.snapshot().resources().get(key), key.toString());
  }

  /** Commits a proposal, and returns the policy after it. Fails as the store does. */
  public PolicyImage commit(Proposal proposal) {
    store.propose(proposal).toCompletableFuture().join();
    return store.image();
  }

  public Proposal sign(Identity signer, Proof.By by, List<Change> changes) {
    return Proposals.sign(
        signer, by, ProposalId.random(random), id, store.snapshot().version(), changes);
  }

  public Proposal byOperator(Change... changes) {
    return sign(operator, Proof.By.OPERATOR, List.of(changes));
  }

  public PolicyImage put(ResourceKey key, String body) {
    return commit(byOperator(Change.put(key, body, Change.ANY)));
  }

  public PolicyImage delete(ResourceKey key) {
    return commit(byOperator(Change.delete(key, Change.ANY)));
  }

  public static Change enrollment(EnrollmentKind kind, String name, Identity key) {
    return Change.put(kind.key(key.nodeId()), EntryBody.of(entry(name, key)), Change.ABSENT);
  }

  public PolicyImage revoke(Identity signer, EnrollmentKind kind, Identity key) {
    List<Change> changes =
        new RevokedBody("gone", "stolen")
            .changes(store.snapshot(), resource(kind.key(key.nodeId())));
    return commit(sign(signer, Proof.By.OPERATOR, changes));
  }

  public TokenKey token(Identity signer, int uses) {
    TokenKey key = new TokenKey(TokenKey.newSeed());
    TokenBody body = new TokenBody(60_000, Bytes.of(key.publicKey()), new TreeMap<>(), uses);
    commit(
        sign(
            signer,
            Proof.By.OPERATOR,
            List.of(Change.put(EnrollmentKind.TOKEN.key(key.id()), body.text(), Change.ABSENT))));
    return key;
  }

  /** Returns the join of the node whose key has that name. */
  public Proposal join(TokenKey token, String name) {
    Identity joiner = identity(name);
    Resource now = resource(EnrollmentKind.TOKEN.key(token.id()));
    TokenBody body = TokenBody.parse(now.key(), now.body());
    byte[] statement =
        JoinStatement.newBuilder()
            .setMesh(id)
            .setNode(ByteString.copyFrom(joiner.nodeId().bytes()))
            .setName(name)
            .build()
            .toByteArray();
    return new Proposal(
        ProposalId.random(random),
        id,
        store.snapshot().version(),
        List.of(
            enrollment(EnrollmentKind.NODE, name, joiner),
            Change.put(now.key(), body.withUses(body.uses() - 1).text(), now.version())),
        new Proof(
            Proof.By.TOKEN, token.id(), Bytes.of(statement), Bytes.of(token.sign(statement))));
  }

  public Proposal succession(Identity node, Identity successor) {
    Resource old = resource(EnrollmentKind.NODE.key(node.nodeId()));
    return sign(
        node,
        Proof.By.NODE,
        SuccessionRules.changes(
            EntryBody.parse(old.key(), old.body()), old.version(), successor.publicKey()));
  }

  public Proposal departure(Identity node) {
    return sign(
        node,
        Proof.By.NODE,
        DepartureRules.changes(store.snapshot(), resource(EnrollmentKind.NODE.key(node.nodeId()))));
  }
}

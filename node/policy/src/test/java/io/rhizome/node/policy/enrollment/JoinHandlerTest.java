// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.enrollment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.gossip.Bytes;
import io.rhizome.mesh.v1.JoinRequest;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.Proposal;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.protocol.Reason;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class JoinHandlerTest {
  @TempDir Path dir;
  private FoundedMesh mesh;
  private Identity joiner;

  @BeforeEach
  void aMesh() throws Exception {
    mesh = new FoundedMesh(dir);
    mesh.found();
    joiner = mesh.identity("joiner");
  }

  /** Threat model: the holder of a join token cannot "add more nodes than it has uses". */
  @Test
  void aTokenEnrollsOneNodePerUse() throws Exception {
    TokenKey token = mesh.token(2, "region", "eu,us");
    mesh.join(token, joiner, "node-3", "region", "us");

    assertThat(mesh.enrollments().name(joiner.nodeId())).contains("node-3");
    assertThat(mesh.enrollments().labels(joiner.nodeId())).containsEntry("region", "us");
    mesh.join(token, mesh.identity("another"), "node-4", "region", "eu");
    assertThatThrownBy(() -> mesh.join(token, mesh.identity("third"), "node-5", "region", "eu"))
        .hasMessageContaining("the token is used up");
  }

  @Test
  void theLastReleaseCannotJoinANewMeshAndKeepsItsToken() {
    TokenKey token = mesh.token(1);
    var request =
        mesh.request(token, joiner, "node-3", FoundedMesh.labels(), mesh.joinHandler.challenge());

    assertThatThrownBy(
            () -> mesh.join(joiner, request.toBuilder().clearReadsFinalFormats().build()))
        .hasMessageContaining("needs release 0.7 or newer");
    mesh.join(token, joiner, "node-3");
  }

  @Test
  void aRetriedJoinSucceedsWithoutConsumingAnotherUse() {
    TokenKey token = mesh.token(2);
    mesh.join(token, joiner, "node-3");
    mesh.join(token, joiner, "node-3");
    ResourceKey key = EnrollmentKind.TOKEN.key(token.id());
    assertThat(TokenBody.parse(key, mesh.body(key)).uses()).isEqualTo(1);
  }

  @Test
  void rejectsAnExpiredToken() {
    TokenKey token = mesh.token(1);
    mesh.wallMillis.addAndGet(61_000);
    assertThatThrownBy(() -> mesh.join(token, joiner, "node-3"))
        .hasMessageContaining("the token expired at");
  }

  @Test
  void saysByItsReasonThatANameIsTaken() {
    TokenKey token = mesh.token(1);

    assertThatThrownBy(() -> mesh.join(token, joiner, "node-1"))
        .satisfies(failure ->
            assertThat(PolicyException.cause(failure))
                .isInstanceOfSatisfying(
                    JoinDenial.class,
                    denial -> assertThat(denial.reason()).isEqualTo(Reason.NAME_TAKEN)));
  }

  @Test
  void rejectsAForgedToken() {
    TokenKey unknown = new TokenKey(TokenKey.newSeed());
    assertThatThrownBy(() -> mesh.join(unknown, joiner, "node-3"))
        .hasMessageContaining("no such token");

    TokenKey token = mesh.token(1);
    JoinRequest forged =
        mesh
            .request(unknown, joiner, "node-3", new TreeMap<>(), mesh.joinHandler.challenge())
            .toBuilder()
            .setTokenId(token.id())
            .build();
    assertThatThrownBy(() -> mesh.join(joiner, forged))
        .hasMessageContaining("the token did not sign the join statement");
  }

  /**
   * Threat model: the holder of a join token cannot "replay a join statement" or "use a join
   * statement at another seed".
   */
  @Test
  void aJoinStatementIsValidOnceAtOneNodeForOneMinute() throws Exception {
    TokenKey token = mesh.token(3);
    JoinRequest request =
        mesh.request(token, joiner, "node-3", new TreeMap<>(), mesh.joinHandler.challenge());
    mesh.join(joiner, request);
    assertThatThrownBy(() -> mesh.join(joiner, request)).hasMessageContaining("used before");

    Identity other = mesh.identity("other");
    JoinRequest elsewhere =
        mesh.request(
            token,
            other.nodeId(),
            mesh.second.nodeId(),
            "node-4",
            new TreeMap<>(),
            mesh.joinHandler.challenge());
    assertThatThrownBy(() -> mesh.join(other, elsewhere)).hasMessageContaining("another node");

    JoinRequest late =
        mesh.request(token, other, "node-4", new TreeMap<>(), mesh.joinHandler.challenge());
    mesh.nanos.addAndGet(TimeUnit.SECONDS.toNanos(61));
    assertThatThrownBy(() -> mesh.join(other, late)).hasMessageContaining("older than a minute");
  }

  @Test
  void aRequestWithoutAValidTokenConsumesNoNonce() {
    TokenKey unknown = new TokenKey(TokenKey.newSeed());
    TokenKey token = mesh.token(1);
    byte[] nonce = mesh.joinHandler.challenge();
    JoinRequest forged =
        mesh.request(unknown, joiner, "node-3", new TreeMap<>(), nonce).toBuilder()
            .setTokenId(token.id())
            .build();
    assertThatThrownBy(() -> mesh.join(joiner, forged)).hasMessageContaining("did not sign");

    mesh.join(joiner, mesh.request(token, joiner, "node-3", new TreeMap<>(), nonce));
    assertThat(mesh.enrollments().isNode(joiner.nodeId())).isTrue();
  }

  @Test
  void aVoterWithAnUnsetClockStillRejectsAnExpiredToken() {
    TokenKey token = mesh.token(1);
    mesh.wallMillis.addAndGet(61_000);
    mesh.token(1); // Stamped after the first one expired.
    mesh.wallMillis.set(0);
    assertThatThrownBy(() -> mesh.join(token, joiner, "node-3"))
        .hasMessageContaining("the token expired at");
  }

  /** Threat model: the holder of a join token cannot "use a join statement for another key". */
  @Test
  void aJoinStatementIsBoundToTheJoinersKey() throws Exception {
    TokenKey token = mesh.token(1);
    JoinRequest overheard =
        mesh.request(token, joiner, "node-3", new TreeMap<>(), mesh.joinHandler.challenge());
    Identity thief = mesh.identity("thief");
    assertThatThrownBy(() -> mesh.join(thief, overheard))
        .hasMessageContaining("does not match the signed join statement");
  }

  /** Threat model: the holder of a join token cannot "claim another region". */
  @Test
  void rejectsARegionThatTheTokenDoesNotAllow() {
    TokenKey token = mesh.token(1, "region", "eu");
    assertThatThrownBy(() -> mesh.join(token, joiner, "node-3", "region", "us"))
        .hasMessageContaining("does not allow region=us, but eu");
    assertThatThrownBy(() -> mesh.join(token, joiner, "node-3"))
        .hasMessageContaining("wants a region");
    assertThatThrownBy(() -> mesh.join(token, joiner, "node-3", "region", "eu", "site", "berlin"))
        .hasMessageContaining("does not allow site=berlin, but nothing");
  }

  /**
   * Threat model: a seed cannot "change the name or labels that a joining node signed". The holder
   * of a join token cannot "change other policy with it".
   */
  @Test
  void aSeedCannotAlterTheJoinStatement() {
    TokenKey token = mesh.token(1, "region", "eu,us");
    JoinRequest request =
        mesh.request(
            token,
            joiner,
            "node-3",
            FoundedMesh.labels("region", "eu"),
            mesh.joinHandler.challenge());
    ResourceKey tokenKey = EnrollmentKind.TOKEN.key(token.id());
    TokenBody body = TokenBody.parse(tokenKey, mesh.body(tokenKey));
    Change use = Change.put(tokenKey, body.used().text(), mesh.version(tokenKey));
    Change honest = node("node-3", "eu");

    refused(
        mesh.joinProposal(request, node("node-3", "us"), use),
        "does not match the signed join statement");
    refused(
        mesh.joinProposal(request, node("node-9", "eu"), use),
        "does not match the signed join statement");
    refused(mesh.joinProposal(request, honest), "one node at a time");
    refused(
        mesh.joinProposal(
            request, honest, Change.put(tokenKey, body.text(), mesh.version(tokenKey))),
        "must consume one of the token's uses");
    refused(
        mesh.joinProposal(
            request, honest, use, Change.put(new ResourceKey("Site", "x"), "{}", Change.ABSENT)),
        "one node at a time");
    assertThat(mesh.enrollments().isNode(joiner.nodeId())).isFalse();
  }

  private Change node(String name, String region) {
    return Change.put(
        EnrollmentKind.NODE.key(joiner.nodeId()),
        EntryBody.of(Roster.Entry.of(name, joiner, FoundedMesh.labels("region", region))),
        Change.ABSENT);
  }

  private void refused(Proposal proposal, String why) {
    assertThatThrownBy(() -> mesh.store.propose(proposal).toCompletableFuture().join())
        .hasMessageContaining(why);
  }

  @Test
  void manyJoinAtOnceWithOneToken() throws Exception {
    TokenKey token = mesh.token(8);
    List<CompletableFuture<Void>> joins = new ArrayList<>();
    for (int i = 0; i < 8; i++) {
      Identity one = mesh.identity("joiner-" + i);
      JoinRequest request =
          mesh.request(token, one, "many-" + i, new TreeMap<>(), mesh.joinHandler.challenge());
      joins.add(mesh.joinHandler.join(one.publicKey(), request).toCompletableFuture());
    }
    joins.forEach(CompletableFuture::join);
    assertThat(mesh.enrollments().nodes()).hasSize(10);
  }

  @Test
  void rejectsAMalformedTokenWithoutEchoingIt() {
    assertThatThrownBy(() -> JoinText.parse("rzt1.c2VjcmV0"))
        .hasMessageContaining("the join token is damaged")
        .hasMessageNotContaining("c2VjcmV0");
    assertThatThrownBy(() -> JoinText.parse("abc")).hasMessageContaining("not a join token");
    assertThat(TokenKey.verify(Bytes.EMPTY.toArray(), new byte[0], new byte[64])).isFalse();
  }
}

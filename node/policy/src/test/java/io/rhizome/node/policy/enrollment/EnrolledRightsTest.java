// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.enrollment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.gossip.Bytes;
import io.rhizome.mesh.v1.JoinRequest;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.NodeRights;
import io.rhizome.node.keys.NodeRights.Vote;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.mesh.identity.EnrolledMembers;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.EpochStatement;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Proof;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class EnrolledRightsTest {
  private static final NodeRights SHIP =
      new NodeRights(Vote.NO, List.of("bridge"), List.of("digits", "yolo-*"));

  @TempDir Path dir;
  private FoundedMesh mesh;
  private Identity ship;
  private ResourceKey enrollment;

  @BeforeEach
  void found() throws IOException {
    mesh = new FoundedMesh(dir);
    mesh.found();
    ship = mesh.identity("ship");
    enrollment = EnrollmentKind.NODE.key(ship.nodeId());
  }

  private Roster.Entry entry(NodeRights rights) {
    return Roster.Entry.of("ship", ship, new TreeMap<>()).withRights(rights);
  }

  private Change withoutVote(Identity node) {
    ResourceKey key = EnrollmentKind.NODE.key(node.nodeId());
    Roster.Entry old = EntryBody.parse(key, mesh.body(key));
    return Change.put(
        key, EntryBody.of(old.withRights(old.rights().withVote(Vote.NO))), mesh.version(key));
  }

  @Test
  void eachNodeGetsTheRightsOfItsTokenAndNoFurtherLabel() throws IOException {
    TokenKey token = mesh.token(SHIP, 2);
    Identity second = mesh.identity("ship-2");
    mesh.join(token, ship, "ship");
    mesh.join(token, second, "ship-2");

    assertThat(mesh.enrollments().rights(ship.nodeId())).isEqualTo(SHIP);
    assertThat(mesh.enrollments().rights(second.nodeId())).isEqualTo(SHIP);
    assertThat(mesh.enrollments().labels(ship.nodeId())).isEmpty();
    assertThatThrownBy(() -> mesh.join(token, mesh.identity("ship-3"), "ship-3"))
        .hasMessageContaining("used up");
  }

  @Test
  void aTokenAndANodeWithAllRightsAreWrittenAsBefore() {
    TokenKey token = mesh.token(1);
    mesh.join(token, ship, "ship");

    assertThat(mesh.body(EnrollmentKind.TOKEN.key(token.id()))).doesNotContain("rights");
    assertThat(mesh.body(enrollment)).doesNotContain("rights");
    assertThat(mesh.enrollments().limitsRequests()).isFalse();
  }

  /**
   * Threat model: the holder of a join token cannot "widen the token's rights". A seed cannot
   * "widen the rights of a joining node".
   */
  @Test
  void neitherTheSeedNorTheJoinerWidensTheRights() {
    TokenKey token = mesh.token(SHIP, 1);
    ResourceKey key = EnrollmentKind.TOKEN.key(token.id());
    JoinRequest request = mesh.request(token, ship, "ship", Map.of(), mesh.joinHandler.challenge());
    Change use =
        Change.put(key, TokenBody.parse(key, mesh.body(key)).used().text(), mesh.version(key));
    String unmarked = EntryBody.of(entry(SHIP)).replace("\"rights\":\"limited\"", "");

    for (String body :
        List.of(
            EntryBody.of(entry(NodeRights.ALL)),
            EntryBody.of(entry(SHIP.withVote(Vote.YES))),
            EntryBody.of(entry(new NodeRights(Vote.NO, List.of(), SHIP.models()))),
            unmarked)) {
      Change node = Change.put(enrollment, body, Change.ABSENT);
      assertThatThrownBy(() ->
              mesh.store
                  .propose(mesh.joinProposal(request, node, use))
                  .toCompletableFuture()
                  .join())
          .hasMessageContaining("rights");
    }
    assertThatThrownBy(() -> mesh.join(token, ship, "ship", "rights", "all"))
        .hasMessageContaining("label 'rights'");
    assertThat(mesh.enrollments().isNode(ship.nodeId())).isFalse();
  }

  /**
   * Threat model: a node with limited rights cannot "widen them, also by replacing its key". An
   * enrolled node cannot "give itself a vote".
   */
  @Test
  void aNewKeyKeepsTheRights() throws IOException {
    mesh.join(mesh.token(SHIP, 1), ship, "ship");
    Identity next = mesh.identity("next");
    long version = mesh.version(enrollment);

    assertThatThrownBy(() ->
            mesh.propose(
                ship,
                Proof.By.NODE,
                Change.put(enrollment, EntryBody.of(entry(NodeRights.ALL)), version)))
        .hasMessageContaining("nothing else");
    assertThatThrownBy(() -> replaceKey(entry(NodeRights.ALL), version, next))
        .hasMessageContaining("nothing else");
    replaceKey(entry(SHIP), version, next);
    assertThat(mesh.enrollments().rights(next.nodeId())).isEqualTo(SHIP);
  }

  private void replaceKey(Roster.Entry old, long version, Identity next) {
    mesh.propose(
        ship,
        Proof.By.NODE,
        SuccessionRules.changes(old, version, next.publicKey()).toArray(Change[]::new));
  }

  /**
   * Release 0.4 reads only these fields. It enrolls nobody without uses, and writes no unknown
   * label.
   */
  @Test
  void anEarlierReleaseFindsTheTokenUsedUpAndTheNodeWithALabelThatItCannotWrite() {
    TokenKey token = mesh.token(SHIP, 3);
    ResourceKey key = EnrollmentKind.TOKEN.key(token.id());
    mesh.join(token, ship, "ship");

    assertThat(EnrollmentJson.read(key, mesh.body(key)).get("uses").asInt()).isZero();
    assertThat(TokenBody.parse(key, mesh.body(key)).uses()).isEqualTo(2);
    JsonNode labels = EnrollmentJson.read(enrollment, mesh.body(enrollment)).get("labels");
    assertThat(EnrollmentJson.texts(labels).keySet())
        .isNotEmpty()
        .doesNotContainAnyElementsOf(EnrolledMembers.LABELS);
  }

  @Test
  void anOperatorChangesRightsButLeavesOneNodeThatMayVote() {
    mesh.propose(mesh.operator, Proof.By.OPERATOR, withoutVote(mesh.second));
    assertThat(mesh.enrollments().rights(mesh.second.nodeId()).vote()).isEqualTo(Vote.NO);

    assertThatThrownBy(
            () -> mesh.propose(mesh.operator, Proof.By.OPERATOR, withoutVote(mesh.first)))
        .hasMessageContaining("no node that may vote would be left");
  }

  @Test
  void aRecoveryLetsItsNodeVoteUntilItsEnrollmentIsWrittenAgain() {
    mesh.join(mesh.token(SHIP, 1), ship, "ship");
    mesh.propose(mesh.operator, Proof.By.OPERATOR, withoutVote(mesh.second));
    Optional<EpochStatement> epoch =
        Optional.of(new EpochStatement("m", 1, ship.nodeId(), mesh.operator.nodeId(), Bytes.EMPTY));
    SortedMap<ResourceKey, Resource> later = new TreeMap<>(mesh.store.snapshot().resources());
    long version = EpochStatement.VERSIONS + 1;
    later.put(enrollment, new Resource(enrollment, version, mesh.body(enrollment), "", 0));
    Enrollments rewritten = Enrollments.of(new PolicySnapshot(version, later));

    assertThat(new VotingRights(mesh::enrollments, Optional::empty).accepts(ship.nodeId()))
        .isFalse();
    VotingRights recovered = new VotingRights(mesh::enrollments, () -> epoch);
    assertThat(recovered.accepts(ship.nodeId())).isTrue();
    assertThat(recovered.accepts(mesh.second.nodeId())).isFalse();
    assertThat(new VotingRights(() -> rewritten, () -> epoch).accepts(ship.nodeId())).isFalse();
  }

  @Test
  void namesMatchExactlyOrByTheirStart() {
    assertThat(SHIP.denialReason("bridge", "yolo-n")).isNull();
    assertThat(SHIP.denialReason(null, "digits")).isNull();
    assertThat(SHIP.denialReason("bridge", "digits-2")).contains("model 'digits-2'");
    assertThat(SHIP.denialReason("bridge2", "digits")).contains("tenant 'bridge2'");
    assertThat(SHIP.denialReason("", "digits")).contains("without a tenant");
    assertThat(new NodeRights(Vote.YES, List.of("-"), List.of()).denialReason("", "x")).isNull();
    assertThat(new NodeRights(Vote.YES, List.of("a", "*"), List.of("*"))).isEqualTo(NodeRights.ALL);
    assertThat(NodeRights.ALL.covers(SHIP)).isTrue();
    assertThat(SHIP.covers(NodeRights.ALL)).isFalse();
    assertThat(SHIP.covers(new NodeRights(Vote.YES, SHIP.tenants(), List.of("yolo-n*")))).isTrue();
    assertThat(SHIP.covers(new NodeRights(Vote.YES, SHIP.tenants(), List.of("yolo*")))).isFalse();
  }

  @Test
  void refusesBadNamesAndLongLists() {
    for (String name : List.of("", "a*b", "llama3.2:3b", "-")) {
      assertThatThrownBy(() -> new NodeRights(Vote.YES, List.of(), List.of(name)))
          .hasMessageContaining("models: '" + name + "'");
    }
    List<String> many =
        IntStream.rangeClosed(0, NodeRights.MAX_NAMES).mapToObj(i -> "t" + i).toList();
    assertThatThrownBy(() -> new NodeRights(Vote.YES, many, List.of()))
        .hasMessageContaining("at most 16");
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.join;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.SignedVoterListSet;
import io.rhizome.node.keys.Identity;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SignedVoterListsTest {
  @TempDir Path dir;
  private String epoch = "";

  private SignedVoterLists empty(String mesh) {
    return new SignedVoterLists(mesh, () -> epoch, SignedVoterListSet.getDefaultInstance());
  }

  private Identity node(String name) throws IOException {
    return Identity.loadOrCreate(dir.resolve(name));
  }

  private NodeId id(String name) throws IOException {
    return node(name).nodeId();
  }

  @Test
  void leadFromAFormerVoterToThePresentOnesButNotToOneThatNamedItself() throws IOException {
    SignedVoterLists peer = empty("m");
    peer.sign(node("a"), List.of(id("a"), id("b")));
    peer.sign(node("b"), List.of(id("b"), id("c")));
    peer.sign(node("liar"), List.of(id("a"), id("liar")));
    SignedVoterLists follower = empty("m");

    assertThat(follower.merge(peer.all(), signer -> true)).isTrue();

    assertThat(follower.trusted(List.of(id("a")), key -> true, key -> false, key -> true))
        .containsExactlyInAnyOrder(id("a"), id("b"), id("c"));
  }

  @Test
  void aRevokedKeyLeadsOnlyToKeysThatTheMeshHasEnrolled() throws IOException {
    SignedVoterLists stored = empty("m");
    stored.sign(node("a"), List.of(id("a"), id("stolen")));
    stored.sign(node("stolen"), List.of(id("stolen"), id("retired"), id("thief")));
    stored.sign(node("retired"), List.of(id("retired"), id("b")));
    stored.sign(node("b"), List.of(id("b"), id("newcomer")));
    Set<NodeId> enrolled = Set.of(id("a"), id("b"));
    Set<NodeId> revoked = Set.of(id("stolen"), id("retired"));

    assertThat(stored.trusted(List.of(id("a")), enrolled::contains, revoked::contains, key -> true))
        .contains(id("b"), id("newcomer"))
        .doesNotContain(id("thief"));
  }

  @Test
  void aChangedOlderOrForeignVoterListIsRefused() throws IOException {
    SignedVoterLists peer = empty("m");
    peer.sign(node("a"), List.of(id("a"), id("b")));
    SignedVoterListSet older = peer.all();
    SignedVoterListSet.Builder changed = older.toBuilder();
    changed.getVoterListsBuilder(0).addVoters(ByteString.copyFrom(id("liar").bytes()));
    peer.sign(node("a"), List.of(id("c")));

    assertThat(empty("m").merge(changed.build(), signer -> true)).isFalse();
    assertThat(empty("another").merge(older, signer -> true)).isFalse();
    assertThat(peer.merge(older, signer -> true)).isFalse();
    assertThat(peer.namedBy(id("a"))).containsExactly(id("c"));
    epoch = "recovered";
    assertThat(empty("m").merge(older, signer -> true)).isFalse();
    assertThat(peer.trusted(List.of(id("a")), key -> true, key -> false, key -> true))
        .containsExactly(id("a"));
  }

  /**
   * Threat model: a node with limited rights cannot "vote, lead or be followed without the right to
   * vote".
   */
  @Test
  void neitherLeadToANodeThatMayNotVoteNorThroughItToANewKey() throws IOException {
    NodeId thief = id("thief");
    NodeId ship = id("ship");
    SignedVoterLists stored = empty("m");
    stored.sign(node("a"), List.of(id("a"), ship));
    stored.sign(node("ship"), List.of(ship, thief));

    assertThat(
            stored.trusted(
                List.of(id("a"), ship),
                key -> !key.equals(thief),
                key -> false,
                key -> !key.equals(ship)))
        .containsExactly(id("a"));
  }

  @Test
  void leadThroughFormerVotersWithoutTheRightToTheirEnrolledSuccessors() throws IOException {
    SignedVoterLists stored = empty("m");
    stored.sign(node("s1"), List.of(id("s1"), id("s2")));
    stored.sign(node("s2"), List.of(id("s2"), id("successor")));
    Set<NodeId> former = Set.of(id("s1"), id("s2"));

    SignedVoterLists restarted = new SignedVoterLists("m", () -> epoch, stored.all());

    assertThat(
            restarted.trusted(
                List.of(id("s1")), key -> true, key -> false, key -> !former.contains(key)))
        .containsExactly(id("successor"));
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.client.entry;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import com.google.protobuf.ByteString;
import io.rhizome.client.calls.Credentials;
import io.rhizome.client.calls.KnownMesh;
import io.rhizome.client.calls.NodeAddress;
import io.rhizome.gossip.NodeId;
import io.rhizome.v1.EntryList;
import io.rhizome.v1.EntryNode;
import io.rhizome.v1.ListEntriesResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class KnownEntriesTest {
  private static final NodeAddress SEED = NodeAddress.parse("seed:8001");

  private final KnownEntries known = new KnownEntries(SEED);

  private static ByteString id(String address) {
    return ByteString.copyFrom(NodeId.ofPublicKey(address.getBytes(UTF_8)).bytes());
  }

  private void learn(String... addresses) {
    ListEntriesResponse.Builder answer = ListEntriesResponse.newBuilder();
    for (String address : addresses) {
      answer
          .getListBuilder()
          .addNodes(EntryNode.newBuilder().setId(id(address)).setAddress(address));
    }
    known.learn(known.entries().get(0), answer.build());
  }

  private static List<String> addresses(KnownEntries entries) {
    return entries.entries().stream().map(Entry::toString).toList();
  }

  @Test
  void leavesOutAddressesOfThisMachineAndItsLink() {
    learn("seed:8001", "a:1", "127.0.0.1:1", "localhost:1", "0.0.0.0:1", "[fe80::1]:1", "no port");

    assertThat(addresses(known)).containsExactly("seed:8001", "a:1");
  }

  @Test
  void makesAnEntryOfEachAddressOfANodeAndRemembersThem() throws IOException {
    ListEntriesResponse.Builder answer = ListEntriesResponse.newBuilder();
    answer
        .getListBuilder()
        .addNodes(
            EntryNode.newBuilder()
                .setId(id("a"))
                .setAddress("a:1")
                .addAllOtherAddresses(List.of("100.64.0.2:1", "127.0.0.1:1")));
    known.learn(known.entries().get(0), answer.build());
    KnownEntries restored = new KnownEntries(SEED);
    restored.restore(known.toText());

    assertThat(addresses(restored)).containsExactly("seed:8001", "a:1", "100.64.0.2:1");
    assertThat(restored.entries().get(2).id()).isEqualTo(restored.entries().get(1).id());
  }

  @Test
  void knowsWhichEntriesAreAddressesOfOneNode() {
    ListEntriesResponse.Builder answer = ListEntriesResponse.newBuilder();
    answer
        .getListBuilder()
        .addNodes(
            EntryNode.newBuilder()
                .setId(id("seed"))
                .setAddress("seed:8001")
                .addOtherAddresses("100.64.0.2:8001"))
        .addNodes(EntryNode.newBuilder().setId(id("a")).setAddress("a:1"));
    Entry seed = known.entries().get(0);
    known.learn(seed, answer.build());

    assertThat(known.entries().stream().filter(entry -> known.isSameNode(entry, seed)))
        .map(Entry::toString)
        .containsExactly("seed:8001", "100.64.0.2:8001");
  }

  @Test
  void keepsAnUnlistedNodeUntilTheMeshHasRemovedIt() {
    learn("a:1", "b:1");
    learn("a:1");

    assertThat(addresses(known)).contains("b:1");
    assertThat(known.listRequest().getUnlistedIdsList()).containsExactly(id("b:1"));

    known.learn(
        known.entries().get(0), ListEntriesResponse.newBuilder().addRemovedIds(id("b:1")).build());

    assertThat(addresses(known)).doesNotContain("b:1");
  }

  private static NodeId nodeId(String name) {
    return NodeId.of(id(name).toByteArray());
  }

  private static KnownEntries pinnedTo(String address) {
    return new KnownEntries(NodeAddress.parse("tls://" + address + "#" + nodeId(address)));
  }

  private static ListEntriesResponse listing(String node, String address) {
    ListEntriesResponse.Builder answer = ListEntriesResponse.newBuilder();
    answer.getListBuilder().addNodes(EntryNode.newBuilder().setId(id(node)).setAddress(address));
    return answer.build();
  }

  @Test
  void triesAKnownNodeAtTheLastHostThatAnnouncedIt() {
    learn("a:1");

    assertThat(known.onAnnounced(nodeId("stranger:1"), "x")).isFalse();
    assertThat(known.onAnnounced(nodeId("a:1"), "x")).isTrue();
    assertThat(known.onAnnounced(nodeId("a:1"), "y")).isTrue();

    assertThat(addresses(known)).containsExactly("seed:8001", "a:1", "y:1");
    assertThat(known.entries().get(2).id()).isEqualTo(nodeId("a:1"));
    assertThat(known.toText()).doesNotContain("y:1");
  }

  @Test
  void usesANodeThatHasTakenThePinnedNodesAddress() {
    KnownEntries pinned = pinnedTo("a:1");

    pinned.learn(pinned.entries().get(0), listing("b:1", "a:1"));

    assertThat(pinned.entries()).extracting(Entry::id).containsExactly(null, nodeId("b:1"));
  }

  @Test
  void forgetsAPinnedNodeThatTheMeshHasRemovedAlsoAfterARestart() throws IOException {
    KnownEntries pinned = pinnedTo("a:1");
    Entry given = pinned.entries().get(0);
    pinned.learn(given, listing("a:1", "a:1"));
    assertThat(pinned.areRemembered()).isTrue();

    pinned.learn(given, listing("b:1", "b:1").toBuilder().addRemovedIds(id("a:1")).build());
    KnownEntries restarted = pinnedTo("a:1");
    restarted.restore(pinned.toText());

    assertThat(addresses(pinned)).containsExactly("b:1");
    assertThat(addresses(restarted)).containsExactly("b:1");
    assertThat(restarted.areRemembered()).isTrue();
  }

  @Test
  void forgetsTheOldestEntriesBeyondItsBound() {
    for (int port = 1; port <= 100; port++) {
      learn("a:" + port);
    }

    assertThat(addresses(known)).hasSize(1 + KnownEntries.MAX_ENTRIES).contains("a:100");
  }

  @Test
  void restoresOnlyWhatWasLearnedFromTheSameAddress(@TempDir Path dir) throws IOException {
    learn("a:1");
    new EntryFile(dir.resolve("entries"), "seed:8001", Credentials.NONE).save(known.toText());
    KnownEntries same = new KnownEntries(SEED);
    KnownEntries other = new KnownEntries(SEED);

    new EntryFile(dir.resolve("entries"), "seed:8001", Credentials.NONE).loadInto(same);
    new EntryFile(dir.resolve("entries"), "other:8001", Credentials.NONE).loadInto(other);

    assertThat(same.entries()).isEqualTo(known.entries());
    assertThat(addresses(other)).containsExactly("seed:8001");
  }

  @Test
  void refusesAFileThatHoldsSomethingElse(@TempDir Path dir) throws IOException {
    Path notes = Files.writeString(dir.resolve("notes"), "precious");

    assertThatIOException()
        .isThrownBy(() -> new EntryFile(notes, "seed:8001", Credentials.NONE).loadInto(known))
        .withMessageContaining("is not a file of entry nodes");
  }

  private static Credentials trusting(Path ca, String text, String key) throws IOException {
    return new Credentials(key, null, null, KnownMesh.NOTHING.with(Files.writeString(ca, text)));
  }

  private static KnownEntries loaded(Path file, Credentials credentials) throws IOException {
    KnownEntries entries = new KnownEntries(SEED);
    new EntryFile(file, "seed:8001", credentials).loadInto(entries);
    return entries;
  }

  @Test
  void restoresOnlyTheEntriesOfTheSameMesh(@TempDir Path dir) throws IOException {
    Path file = dir.resolve("entries");
    Path ca = dir.resolve("ca.pem");
    learn("a:1");
    new EntryFile(file, "seed:8001", trusting(ca, "first", "rzk1.a.secret")).save(known.toText());

    assertThat(addresses(loaded(file, trusting(ca, "first", "rzk1.b.secret")))).contains("a:1");
    assertThat(addresses(loaded(file, trusting(ca, "second", "rzk1.a.secret"))))
        .containsExactly("seed:8001");
  }

  @Test
  void tellsMeshesWithoutACaApartByTheKey(@TempDir Path dir) throws IOException {
    Path file = dir.resolve("entries");
    Credentials first = new Credentials("rzk1.a.secret", null, null, KnownMesh.NOTHING);
    Credentials second = new Credentials("rzk1.b.secret", null, null, KnownMesh.NOTHING);
    learn("a:1");
    new EntryFile(file, "seed:8001", first).save(known.toText());

    assertThat(addresses(loaded(file, first))).contains("a:1");
    assertThat(addresses(loaded(file, second))).containsExactly("seed:8001");
  }

  @Test
  void doubtsTheEntriesOfAFileThatNamesNoMeshUntilAListReplacesThem(@TempDir Path dir)
      throws IOException {
    learn("a:1");
    Path file = dir.resolve("entries");
    Files.writeString(
        file, "# The entry nodes that were learned from seed:8001\n" + known.toText());
    KnownEntries entries = loaded(file, trusting(dir.resolve("ca.pem"), "first", ""));
    assertThat(addresses(entries)).contains("a:1");
    assertThat(entries.areDoubted()).isTrue();

    entries.learn(
        entries.entries().get(0),
        ListEntriesResponse.newBuilder().setList(EntryList.getDefaultInstance()).build());

    assertThat(addresses(entries)).containsExactly("seed:8001");
    assertThat(entries.areDoubted()).isFalse();
  }
}

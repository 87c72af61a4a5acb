// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.policy;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.PolicyRecord;
import io.rhizome.node.policy.ProposalId;
import io.rhizome.node.policy.ResourceKey;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ObservedRecordsTest {
  private final ObservedRecords observed = new ObservedRecords();

  private static PolicyRecord record(long version, long id, Change change) {
    return new PolicyRecord(version, new ProposalId(1, id), "operator:x", 5, List.of(change));
  }

  private static PolicyRecord put(long version, long id, String name) {
    return record(
        version, id, Change.put(ProposalSigner.key(name), ProposalSigner.body("m"), Change.ANY));
  }

  @Test
  void theSameRecordsFromTwoNodesAgree() {
    for (String node : List.of("a", "b")) {
      observed.observe(node, put(1, 1, "x"));
      observed.observe(node, put(2, 2, "y"));
    }
    assertThat(observed.contradictions()).isEmpty();
    assertThat(observed.missing(2)).isEmpty();
    assertThat(observed.newest()).isEqualTo(2);
    assertThat(observed.version(new ProposalId(1, 2))).contains(2L);
    assertThat(observed.version(new ProposalId(1, 3))).isEmpty();
  }

  @Test
  void ignoresSecretsWhenComparingRecords() {
    Change open = Change.put(ProposalSigner.key("x"), ProposalSigner.body("m"), Change.ANY);
    Change secret = Change.put(new ResourceKey("MeshKey", "a"), "{}", Change.ANY);
    observed.observe(
        "a", new PolicyRecord(1, new ProposalId(1, 1), "operator:x", 5, List.of(open, secret)));
    observed.observe("b", record(1, 1, open));
    assertThat(observed.contradictions()).isEmpty();
  }

  @Test
  void findsTwoRecordsOfOneVersion() {
    observed.observe("a", put(1, 1, "x"));
    observed.observe("b", put(1, 2, "x"));
    assertThat(observed.contradictions()).singleElement().asString().contains("b shows version 1");
  }

  @Test
  void findsAProposalThatCommittedTwice() {
    observed.observe("a", put(1, 1, "x"));
    observed.observe("a", put(2, 1, "x"));
    assertThat(observed.contradictions()).singleElement().asString().contains("it was version 1");
  }

  @Test
  void findsVersionsThatWereNeverObserved() {
    observed.observe("a", put(1, 1, "x"));
    observed.observe("a", put(4, 4, "x"));
    assertThat(observed.missing(5)).containsExactly(2L, 3L, 5L);
  }

  @Test
  void replaysRecordsUpToAVersion() {
    observed.observe("a", put(1, 1, "x"));
    observed.observe("a", put(2, 2, "y"));
    observed.observe("a", put(3, 3, "x"));
    observed.observe("a", record(4, 4, Change.delete(ProposalSigner.key("y"), Change.ANY)));
    assertThat(observed.state(ProposalSigner.KIND, 3))
        .containsEntry(ProposalSigner.key("x"), 3L)
        .containsEntry(ProposalSigner.key("y"), 2L);
    assertThat(observed.state(ProposalSigner.KIND, 4)).containsOnlyKeys(ProposalSigner.key("x"));
  }
}

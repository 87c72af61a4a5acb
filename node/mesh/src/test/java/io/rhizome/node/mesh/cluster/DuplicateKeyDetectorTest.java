// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.NodeState;
import io.rhizome.node.base.problem.Problem;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class DuplicateKeyDetectorTest {
  private final SortedMap<String, String> labels = new TreeMap<>(Map.of("name", "box"));
  private final List<Runnable> afterWindow = new ArrayList<>();
  private final DuplicateKeyDetector watch =
      new DuplicateKeyDetector(
          value ->
              labels.compute(
                  DuplicateKeyDetector.LABEL, (label, old) -> value.isEmpty() ? null : value),
          afterWindow::add);

  @Test
  void aRestoreIsNoCloneAndACloneIsAProblemUntilItsRaisesAreOld() {
    watch.onEpochRaised();
    watch.onEpochRaised();
    assertThat(problemsAtAPeer()).isEmpty();

    watch.onEpochRaised();
    assertThat(problemsAtAPeer()).extracting(Problem::subject).containsExactly("box");

    afterWindow.get(0).run();
    assertThat(problemsAtAPeer()).isEmpty();
  }

  private List<Problem> problemsAtAPeer() {
    Endpoint address = new Endpoint("10.0.0.1", 7700);
    Member box =
        new Member(
            NodeId.ofPublicKey(new byte[] {1}),
            Member.Status.ALIVE,
            1,
            new NodeState(address, address, labels, List.of()),
            1);
    return DuplicateKeyDetector.problems(
        MembershipView.ofSorted(NodeId.ofPublicKey(new byte[] {2}), 1, List.of(box)));
  }
}

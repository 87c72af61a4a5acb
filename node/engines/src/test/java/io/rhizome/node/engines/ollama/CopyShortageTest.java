// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.ollama;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.Place;
import io.rhizome.scheduler.placement.PlacementRule;
import io.rhizome.scheduler.placement.Quota;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class CopyShortageTest {
  private final List<CopyShortage.Machine> machines =
      List.of(
          machine(0, "home", true),
          machine(1, "home", false),
          machine(2, "home", false),
          machine(3, "office", false));

  private static CopyShortage.Machine machine(int number, String site, boolean holds) {
    NodeId id = NodeId.ofPublicKey(new byte[] {(byte) number});
    return new CopyShortage.Machine(id, Map.of("site", site), Place.UNKNOWN, true, holds);
  }

  private List<CopyShortage> seenBy(int node, int min) {
    PlacementRule rule =
        PlacementRule.of(new Quota(labels -> "home".equals(labels.get("site")), min, 9));
    return CopyShortage.find("m", rule, machines, machines.get(node).id());
  }

  @Test
  void theCandidatesAgreeOnTheirOrder() {
    List<CopyShortage> views = List.of(seenBy(1, 2).get(0), seenBy(2, 2).get(0));
    assertThat(views).extracting(CopyShortage::missing).containsOnly(1);
    assertThat(views).extracting(view -> view.before().size()).containsExactlyInAnyOrder(0, 1);
  }

  @Test
  void aMinimumForEachSiteCountsOnlyTheCopiesThere() {
    PlacementRule rule = PlacementRule.of(new Quota(labels -> true, 1, 9).withPerSite(true));
    assertThat(CopyShortage.find("m", rule, machines, machines.get(1).id())).isEmpty();
    assertThat(CopyShortage.find("m", rule, machines, machines.get(3).id()))
        .containsExactly(new CopyShortage(1, List.of()));
  }

  @Test
  void nobodyCopiesIfTheMinimumIsMetOrTheNodeIsNotSelected() {
    assertThat(seenBy(1, 1)).isEmpty();
    assertThat(seenBy(0, 3)).isEmpty();
    assertThat(seenBy(3, 3)).isEmpty();
  }
}

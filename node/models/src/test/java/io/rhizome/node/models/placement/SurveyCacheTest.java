// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.NodeState;
import io.rhizome.scheduler.placement.NodeReport;
import io.rhizome.scheduler.placement.NodeResources;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class SurveyCacheTest {
  private final List<NodeId> asked = new ArrayList<>();
  private final SurveyCache cache =
      new SurveyCache(node -> {
        asked.add(node);
        return CompletableFuture.completedFuture(
            NodeReport.of(NodeResources.NONE, false, List.of(), Map.of()));
      });

  private static Member member(int number, String label) {
    Endpoint address = new Endpoint("ship", 7700);
    return new Member(
        NodeId.ofPublicKey(new byte[] {(byte) number}),
        Member.Status.ALIVE,
        1,
        new NodeState(address, address, new TreeMap<>(Map.of("rack", label)), List.of()),
        -1);
  }

  @Test
  void anHourOfWatchingAsksANodeSixTimesAndOnceForAChange() {
    for (int second = 0; second < 3_600; second += 15) {
      assertThat(cache.reports(List.of(member(1, "")), TimeUnit.SECONDS.toNanos(second)))
          .hasSize(1);
    }
    assertThat(asked).hasSize(6);

    cache.reports(List.of(member(1, "changed")), TimeUnit.SECONDS.toNanos(3_590));

    assertThat(asked).hasSize(7);
  }

  @Test
  void aLargeFleetIsAskedOverSeveralSurveys() {
    List<Member> fleet = IntStream.range(0, 200).mapToObj(i -> member(i, "")).toList();

    assertThat(cache.reports(fleet, 0)).hasSize(SurveyCache.MAX_CALLS);
    assertThat(cache.reports(fleet, 1)).hasSize(200);
    assertThat(asked).doesNotHaveDuplicates();
  }
}

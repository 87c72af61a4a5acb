// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.base.runtime.NodeRuntime;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RecentResultsTest {
  private final RecentResults recent = new RecentResults(NodeRuntime.system(), new FrameStore(0));

  @Test
  void aCursorGetsEachResultOnceAndCountsTheForgottenOnes() {
    recent.add("first");
    String cursor = recent.after("").getCursor();
    assertThat(recent.after(cursor).getResultsList()).isEmpty();

    IntStream.range(0, RecentResults.MAX_RESULTS + 5).forEach(i -> recent.add("" + i));

    assertThat(recent.after(cursor).getMissed()).isEqualTo(5);
    assertThat(recent.after(cursor).getResultsList())
        .hasSize(RecentResults.MAX_RESULTS)
        .startsWith("5");
  }

  @Test
  void theCursorOfAnotherOwnerGetsAllResults() {
    RecentResults other = new RecentResults(NodeRuntime.system(), new FrameStore(0));
    other.add("old");
    recent.add("new");

    assertThat(recent.after(other.after("").getCursor()).getResultsList()).containsExactly("new");
  }
}

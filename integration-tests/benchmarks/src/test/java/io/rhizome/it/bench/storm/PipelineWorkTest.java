// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.storm;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Test;

final class PipelineWorkTest {
  private static boolean passes(String result) throws IOException {
    return PipelineWork.namesItsModel(NodeCalls.parse(result.replace('\'', '"')), "old"::equals);
  }

  @Test
  void onlyANodeOfTheLastReleaseMayNameNoModel() throws IOException {
    assertThat(passes("{'node':'old'}")).isTrue();
    assertThat(passes("{'node':'new'}")).isFalse();
    assertThat(passes("{'node':'new','models':['pinned:1']}")).isTrue();
    assertThat(passes("{'node':'old','models':['pinned:2']}")).isFalse();
  }
}

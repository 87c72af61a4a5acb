// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.storm;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Test;

final class JobWorkTest {
  @Test
  void chatJobsHaveTheirOwnModelSoThatTheirEndIsNoDrift() throws IOException {
    JobWork.Job chats = new JobWork.Job(1, 0);

    assertThat(NodeCalls.parse(chats.line(0)).at("/body/model").asText())
        .isEqualTo(chats.model())
        .isNotEqualTo(Layout.CHAT_MODEL);
  }
}

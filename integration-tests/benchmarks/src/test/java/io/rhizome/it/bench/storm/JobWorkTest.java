// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.storm;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import org.junit.jupiter.api.Test;

final class JobWorkTest {
  @Test
  void chatJobsHaveTheirOwnModelSoThatTheirEndIsNoDrift() throws IOException {
    JobWork.Job chats = new JobWork.Job(1, 0, 0, 1);

    assertThat(NodeCalls.parse(chats.line(0)).at("/body/model").asText())
        .isEqualTo(chats.model())
        .isNotEqualTo(Layout.CHAT_MODEL);
  }

  @Test
  void aResultMustBeOfAPermittedVersion() throws IOException {
    JobWork.Job byName = new JobWork.Job(0, 0, 0, 1);
    JobWork.Job ofVersion = new JobWork.Job(0, 0, 2, 1);

    assertThat(byName.isRight(0, result(byName, 1))).isTrue();
    assertThat(byName.isRight(0, result(byName, 3))).as("never pushed").isFalse();
    assertThat(ofVersion.isRight(0, result(ofVersion, 2))).isTrue();
    assertThat(ofVersion.isRight(0, result(ofVersion, 1))).as("not asked for").isFalse();
  }

  private static JsonNode result(JobWork.Job job, int version) throws IOException {
    return NodeCalls.parse(
        "{\"model_name\":\"%s\",\"model_version\":\"%d\",\"outputs\":[{\"data\":[%s]}]}"
            .formatted(job.model(), version, Answers.output(job.input(0), version)));
  }
}

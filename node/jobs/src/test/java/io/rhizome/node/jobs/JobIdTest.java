// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class JobIdTest {
  private static final JobId JUNE = new JobId("june");

  @Test
  void twoTenantsMayUseTheSameJobName() {
    JobId lab = JobId.of("lab", JUNE);
    assertThat(lab).isNotEqualTo(JobId.of("acme", JUNE)).isEqualTo(JobId.of("lab", JUNE));
    assertThat(lab.name()).isEqualTo("june");
    assertThat(lab).hasToString("june");
    assertThat(JobId.of("", JUNE)).isEqualTo(JUNE);
  }

  @Test
  void aTenantSuffixCannotBeForged() {
    JobId lab = JobId.of("lab", JUNE);
    JobId forged = new JobId(lab.text());
    assertThat(JobId.of("", forged)).isNotEqualTo(lab);
    assertThat(JobId.of("", forged).name()).isEqualTo(lab.text());
    assertThat(JobId.of("acme", forged)).isNotEqualTo(lab);
  }

  @Test
  void longNamesAndPartsGetNoSuffix() {
    JobId longest = new JobId("a".repeat(54));
    assertThat(JobId.of("lab", longest).text()).hasSize(JobId.MAX_CHARS).startsWith("aaa");
    JobId longer = new JobId("a".repeat(55));
    assertThat(JobId.of("lab", longer)).isEqualTo(longer);
    JobId part = new JobId("part-" + "0123456789".repeat(4));
    assertThat(JobId.of("lab", part)).isEqualTo(part);
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.activities;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RequestJudgeTest {
  @Test
  void aFailureIsJudgedByTheHoldersOfItsOwnVersion() {
    String away = "model 'upgraded' version 2 is unavailable: its holders are away";

    assertThat(RequestJudge.possibleVersions(away, 2)).containsExactly(2);
    assertThat(RequestJudge.possibleVersions("the deadline has passed", 2)).containsExactly(1, 2);
    assertThat(RequestJudge.possibleVersions(away, 1)).containsExactly(1);
  }
}

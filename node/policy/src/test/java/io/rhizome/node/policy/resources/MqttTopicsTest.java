// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.resources;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class MqttTopicsTest {
  @ParameterizedTest
  @CsvSource({
    "a//b/,true,true",
    "+/a/#,true,false",
    "a+,false,false",
    "a/#/b,false,false",
    "'',false,false"
  })
  void wildcardsAreWholeLevelsOfAFilter(String text, boolean filter, boolean topic) {
    assertThat(MqttTopics.isFilter(text)).isEqualTo(filter);
    assertThat(MqttTopics.isTopic(text)).isEqualTo(topic);
  }

  @ParameterizedTest
  @CsvSource({
    "a/#,a,true",
    "a/#,a/b/c,true",
    "a/+,a/,true",
    "a/+,a,false",
    "+,a/b,false",
    "a,b,false"
  })
  void aFilterMatchesLevelByLevel(String filter, String topic, boolean matches) {
    assertThat(MqttTopics.matches(filter, topic)).isEqualTo(matches);
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Residency;
import io.rhizome.gossip.Residency.State;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class MissingModelsTest {
  @Test
  void aStoredVersionGetsTheCommandThatLoadsIt() {
    assertThat(advice("digits", 2)).endsWith(": `rhizome model load digits --version 2`");
    assertThat(advice("other", 0)).endsWith(": `rhizome model load other`");
  }

  @Test
  void anUnknownVersionGetsThoseOfItsModel() {
    assertThat(advice("digits", 9)).contains("no such version").endsWith("only 1, 2, 10");
  }

  @Test
  void aServedVersionAndAnUnknownModelGetNoAdvice() {
    assertThat(advice("digits", 1)).isEmpty();
    assertThat(advice("cats", 1)).isEmpty();
  }

  private static String advice(String model, long version) {
    String id = "ab".repeat(32);
    return MissingModels.advice(
        Stream.of(
            new Residency("digits", 10, id, State.READY),
            new Residency("digits", 1, id, State.EVICTED),
            new Residency("digits", 1, id, State.STORED),
            new Residency("digits", 2, id, State.STORED),
            new Residency("other", 5, id, State.STORED)),
        model,
        version);
  }
}

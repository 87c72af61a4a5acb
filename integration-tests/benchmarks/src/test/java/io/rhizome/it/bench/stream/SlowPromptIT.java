// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.it.Checkout;
import io.rhizome.it.engine.MockEngine;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/** Checks that no request runs twice, without any fault, if each prompt takes a minute. */
@EnabledIfSystemProperty(
    named = "rhizome.nightly",
    matches = "true",
    disabledReason = "takes minutes: .ci/nightly promises")
final class SlowPromptIT {
  private static final String MODEL = "slow";
  private static final int PREFILL_PER_SECOND = 20;
  private static final int PROMPT_TOKENS = 60 * PREFILL_PER_SECOND;
  private static final int TOKENS = 5;

  /** One more than there are engines, so that some requests also wait behind another's prefill. */
  private static final int CLIENTS = 3;

  private static final Duration LENGTH = Duration.ofMinutes(10);
  private static final Duration END_LIMIT = Duration.ofMinutes(4);

  @Test
  void aSlowEngineIsNotTakenForADeadOne() throws IOException, InterruptedException {
    String[] settings = {"models=" + MODEL, "prefillPerSecond=" + PREFILL_PER_SECOND};
    try (EngineMesh mesh = EngineMesh.start(Checkout.find());
        EngineProcess first = new EngineProcess(settings);
        EngineProcess second = new EngineProcess(settings)) {
      mesh.attachAll(List.of(first.url(), second.url()), MODEL);
      long before = received(first) + received(second);
      int unfinished;
      List<Chat> chats;
      ChatRequest request = new ChatRequest(MODEL, 0, PROMPT_TOKENS, TOKENS);
      try (ChatLoop load =
          new ChatLoop(mesh.client(), mesh.port(EngineMesh.ENTRY), CLIENTS, request)) {
        Awaitility.await("ten minutes of answers")
            .atMost(LENGTH.multipliedBy(2))
            .until(() -> load.ended().size() >= 2 * LENGTH.toMinutes());
        unfinished = load.drain(END_LIMIT);
        chats = load.ended();
      }
      long runs = received(first) + received(second) - before;

      assertThat(unfinished).isZero();
      assertThat(chats).extracting(Chat::ending).containsOnly(Chat.Ending.DONE);
      assertThat(runs).as("the requests that the engines got").isEqualTo(chats.size());
    }
  }

  private static long received(EngineProcess engine) throws IOException, InterruptedException {
    MockEngine.Counters counters = engine.counters();
    return counters.completed() + counters.cancelled() + counters.running() + counters.waiting();
  }
}

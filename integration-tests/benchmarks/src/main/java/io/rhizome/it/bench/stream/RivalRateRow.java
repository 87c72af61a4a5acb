// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.stream;

import io.rhizome.it.bench.Scale;
import java.time.Duration;
import java.util.List;

/** Compares the requests a second that gateways pass to an engine that answers at once. */
final class RivalRateRow extends RivalRow {
  private static final int CLIENTS = 32;
  private static final Duration WINDOW = Duration.ofSeconds(3);

  RivalRateRow() {
    super("rival_rps", Math::max, "stepMillis=0", "slots=" + CLIENTS);
  }

  @Override
  public List<String> method(Scale scale) {
    return List.of(
        "%d clients, answers of two tokens, %d turns of %d s; complete answers a second"
            .formatted(CLIENTS, turns(scale), WINDOW.toSeconds()));
  }

  /** The warm-up also serves the later rows, which send too few requests to compile their path. */
  @Override
  int maxWarmUps(Scale scale) {
    return scale.of(40, 18);
  }

  @Override
  double measure(ChatClient client, Gateway gateway, EngineProcess engine)
      throws InterruptedException {
    long from = System.nanoTime();
    try (ChatLoop load =
        new ChatLoop(client, gateway.port(), CLIENTS, new ChatRequest(MODEL, 0, 20, 2))) {
      Thread.sleep(WINDOW.toMillis());
      var _ = load.drain(WINDOW);
      long done = load.ended().stream().filter(chat -> chat.ending() == Chat.Ending.DONE).count();
      return done / ((System.nanoTime() - from) / 1e9);
    }
  }
}

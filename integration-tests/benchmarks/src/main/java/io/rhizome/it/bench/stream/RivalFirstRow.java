// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.stream;

import io.rhizome.it.bench.Median;
import io.rhizome.it.bench.Scale;
import java.util.List;

/** Compares the time that gateways add to the first token of an idle engine. */
final class RivalFirstRow extends RivalRow {
  private static final int REQUESTS = 1_000;

  RivalFirstRow() {
    super("rival_first", Math::min, "stepMillis=0");
  }

  @Override
  public List<String> method(Scale scale) {
    return List.of(
        "%d turns of %d single requests, to the engine and to a gateway in turn; the difference of"
            .formatted(turns(scale), REQUESTS),
        "the median times to first token, in ms");
  }

  @Override
  double measure(ChatClient client, Gateway gateway, EngineProcess engine) {
    double[] direct = new double[REQUESTS];
    double[] passed = new double[REQUESTS];
    for (int i = 0; i < REQUESTS; i++) {
      ChatRequest request = new ChatRequest(MODEL, i, 20, 2);
      direct[i] = completed(client.open(engine.port(), request)).firstTokenNanos() / 1e6;
      passed[i] = completed(client.open(gateway.port(), request)).firstTokenNanos() / 1e6;
    }
    return Median.of(passed) - Median.of(direct);
  }
}

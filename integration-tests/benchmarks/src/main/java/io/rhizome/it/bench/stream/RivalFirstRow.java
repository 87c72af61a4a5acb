// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.stream;

import io.rhizome.it.bench.Median;
import io.rhizome.it.bench.Scale;
import java.time.Duration;
import java.util.List;
import java.util.stream.DoubleStream;

/** Compares the time that gateways add to the first token of an idle engine. */
final class RivalFirstRow extends RivalRow {
  private static final Duration WINDOW = Duration.ofSeconds(2);

  RivalFirstRow() {
    super("rival_first", Math::min, "stepMillis=0");
  }

  @Override
  public List<String> method(Scale scale) {
    return List.of(
        "%d turns of %d s of single requests, to the engine and to a gateway in turn; the difference"
            .formatted(turns(scale), WINDOW.toSeconds()),
        "of the median times to first token, in ms");
  }

  @Override
  double measure(ChatClient client, Gateway gateway, EngineProcess engine) {
    DoubleStream.Builder direct = DoubleStream.builder();
    DoubleStream.Builder passed = DoubleStream.builder();
    long from = System.nanoTime();
    for (int i = 0; System.nanoTime() - from < WINDOW.toNanos(); i++) {
      ChatRequest request = new ChatRequest(MODEL, i, 20, 2);
      direct.add(completed(client.open(engine.port(), request)).firstTokenNanos() / 1e6);
      passed.add(completed(client.open(gateway.port(), request)).firstTokenNanos() / 1e6);
    }
    return Median.of(passed.build().toArray()) - Median.of(direct.build().toArray());
  }
}

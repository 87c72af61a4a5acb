// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.stream;

import io.rhizome.it.bench.Samples;
import io.rhizome.it.bench.Scale;
import java.util.List;

/** Compares the slowest first tokens of many streams that start at once. */
final class RivalBurstRow extends RivalRow {
  private static final int STREAMS = 256;
  private static final int TOKENS = 50;
  private static final int STEP_MILLIS = 20;
  private static final int BURSTS = 2;

  RivalBurstRow() {
    super("rival_burst", Math::min, "stepMillis=" + STEP_MILLIS, "slots=" + STREAMS);
  }

  @Override
  public List<String> method(Scale scale) {
    return List.of(
        "%d turns of %d bursts of %d streams, each of %d tokens, one every %d ms; the 99th"
            .formatted(turns(scale), BURSTS, STREAMS, TOKENS, STEP_MILLIS),
        "percentile of the time to first token, in ms");
  }

  @Override
  double measure(ChatClient client, Gateway gateway, EngineProcess engine) {
    Samples samples = new Samples();
    for (int burst = 0; burst < BURSTS; burst++) {
      ChatBurst.run(client, gateway.port(), STREAMS, TOKENS)
          .forEach(answer -> samples.add(answer.firstTokenNanos()));
    }
    return Samples.merged(List.of(samples)).quantile(0.99) / 1e6;
  }
}

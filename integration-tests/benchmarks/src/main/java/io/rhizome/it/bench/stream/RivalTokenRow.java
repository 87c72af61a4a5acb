// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.stream;

import io.rhizome.it.bench.Scale;
import io.rhizome.it.bench.resources.ProcessCounters;
import java.io.IOException;
import java.util.List;

/** Compares the CPU time that gateways need for a token, with many streams. */
final class RivalTokenRow extends RivalRow {
  private static final int STREAMS = 256;
  private static final int TOKENS = 200;
  private static final int STEP_MILLIS = 20;

  RivalTokenRow() {
    super("rival_token_cpu", Math::min, "stepMillis=" + STEP_MILLIS, "slots=" + STREAMS);
  }

  @Override
  public List<String> method(Scale scale) {
    return List.of(
        "%d turns of %d streams, each of %d tokens, one every %d ms; microseconds of the gateway's"
            .formatted(turns(scale), STREAMS, TOKENS, STEP_MILLIS),
        "CPU time for each token");
  }

  @Override
  double measure(ChatClient client, Gateway gateway, EngineProcess engine) throws IOException {
    double before = ProcessCounters.cpuSeconds(gateway.pid());
    long tokens =
        ChatBurst.run(client, gateway.port(), STREAMS, TOKENS).stream()
            .mapToLong(ChatBurst.Answer::tokens)
            .sum();
    return (ProcessCounters.cpuSeconds(gateway.pid()) - before) * 1e6 / tokens;
  }
}

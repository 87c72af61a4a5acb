// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.transfer;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.rhizome.gossip.Residency;
import io.rhizome.node.models.download.TransferCounters;
import io.rhizome.node.models.store.ReadyModels;
import java.util.Locale;

/** The models of this node, and the bytes that it exchanged with peers. */
public record ModelMetrics(ReadyModels models, TransferCounters transfers) {
  public void bindTo(MeterRegistry registry) {
    for (Residency.State state : Residency.State.values()) {
      Gauge.builder("rhizome.models", () -> count(state))
          .description("Versions of models on this node, by state")
          .tags("state", state.name().toLowerCase(Locale.ROOT))
          .register(registry);
    }
    String transferred = "rhizome.transfer.bytes";
    String help = "Bytes of models that went from node to node";
    FunctionCounter.builder(transferred, transfers, TransferCounters::fetchedBytes)
        .description(help)
        .tags("direction", "in")
        .register(registry);
    FunctionCounter.builder(transferred, transfers, TransferCounters::servedBytes)
        .description(help)
        .tags("direction", "out")
        .register(registry);
  }

  private long count(Residency.State state) {
    return models.resident().stream().filter(held -> held.state() == state).count();
  }
}

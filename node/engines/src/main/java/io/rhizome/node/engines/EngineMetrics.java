// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.rhizome.node.engines.probe.EngineState;
import java.util.List;
import java.util.Locale;
import java.util.function.Supplier;

/** The states of the attached engines, and the requests that they run. */
public record EngineMetrics(Supplier<List<EngineStatus>> engines) {
  public void bindTo(MeterRegistry registry) {
    for (EngineState state : EngineState.values()) {
      Gauge.builder("rhizome.engines", () -> count(state))
          .description("Engines attached to this node, by state")
          .tags("state", state.name().toLowerCase(Locale.ROOT))
          .register(registry);
    }
    Gauge.builder("rhizome.engine.requests", this::engineRequests)
        .description("Requests in flight from this node to its engines")
        .register(registry);
  }

  private long count(EngineState state) {
    return engines.get().stream().filter(engine -> engine.state() == state).count();
  }

  private long engineRequests() {
    return engines.get().stream().mapToLong(EngineStatus::running).sum();
  }
}

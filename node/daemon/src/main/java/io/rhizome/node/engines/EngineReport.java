// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import io.rhizome.node.engines.call.EngineModel;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of one probe.
 *
 * @param kind null if unknown
 * @param models the served models; empty unless the engine is ready or busy
 * @param problem the reason why the engine is not ready, or empty
 */
record EngineReport(
    EngineState state, @Nullable EngineKind kind, List<EngineModel> models, String problem) {
  EngineReport {
    models = List.copyOf(models);
  }

  static EngineReport ready(EngineKind kind, List<EngineModel> models) {
    return new EngineReport(EngineState.READY, kind, models, "");
  }

  static EngineReport notReady(EngineState state, String problem) {
    return new EngineReport(state, null, List.of(), problem);
  }

  /** Returns this report with the kind of {@code earlier} if the engine did not tell its kind. */
  EngineReport after(EngineReport earlier) {
    return kind == null ? new EngineReport(state, earlier.kind, models, problem) : this;
  }

  /** Reports the engine as busy: its models are the last choice. */
  EngineReport busy() {
    return new EngineReport(
        EngineState.BUSY,
        kind,
        models.stream().map(EngineModel::unloaded).toList(),
        "it answers nothing else while it has requests");
  }
}

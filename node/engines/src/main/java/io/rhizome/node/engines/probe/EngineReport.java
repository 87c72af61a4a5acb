// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.probe;

import io.rhizome.mesh.v1.EngineModelInfo;
import io.rhizome.node.mesh.members.EngineModel;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The result of one probe.
 *
 * @param kind null if unknown
 * @param models the served models; empty unless the engine is ready or busy
 * @param details what the engine says about the models, by their own names
 * @param problem the reason why the engine is not ready, or empty
 */
public record EngineReport(
    EngineState state,
    @Nullable EngineKind kind,
    List<EngineModel> models,
    Map<String, EngineModelInfo> details,
    String problem) {
  /** The engine lists its models, but says that it runs none. */
  static final EngineReport ASLEEP =
      notReady(EngineState.SILENT, "it sleeps, is paused, or fails its own health check");

  /** The engine's machine refuses connections, so its server has ended or is about to. */
  public static final EngineReport PORT_CLOSED =
      notReady(EngineState.UNREACHABLE, "nothing listens there");

  public EngineReport {
    models = List.copyOf(models);
    details = Map.copyOf(details);
  }

  public static EngineReport ready(
      EngineKind kind, List<EngineModel> models, Map<String, EngineModelInfo> details) {
    return new EngineReport(EngineState.READY, kind, models, details, "");
  }

  static EngineReport ready(EngineKind kind, List<EngineModel> models) {
    return ready(kind, models, Map.of());
  }

  static EngineReport notReady(EngineState state, String problem) {
    return new EngineReport(state, null, List.of(), Map.of(), problem);
  }

  /** Returns this report with the kind of {@code earlier} if the engine did not tell its kind. */
  EngineReport after(EngineReport earlier) {
    return kind == null ? new EngineReport(state, earlier.kind, models, details, problem) : this;
  }

  /** Reports the engine as busy: its models are the last choice. */
  EngineReport busy() {
    return new EngineReport(
        EngineState.BUSY,
        kind,
        models.stream().map(EngineModel::unloaded).toList(),
        details,
        "it answers nothing else while it has requests");
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.frigate;

import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.runtime.ShutdownSequence;
import io.rhizome.node.base.secret.NodeSecrets;
import io.rhizome.node.mesh.feature.Feature;
import io.rhizome.node.pipelines.steps.IngressCalls;
import io.rhizome.node.policy.access.Access;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Serves Frigate's ZeroMQ detector, if {@code frigate.port} is set. */
public final class FrigateFeature implements Feature {
  private final FrigateFailures failures;
  private final @Nullable ZmqPort port;

  /** Binds the port, so that a taken one stops the node's start. */
  public FrigateFeature(
      NodeConfig settings,
      IngressCalls.Dependencies calls,
      Access access,
      NodeSecrets secrets,
      NodeRuntime runtime,
      ShutdownSequence shutdown) {
    failures = new FrigateFailures(runtime::nanos);
    NodeConfig.Frigate config = settings.frigate();
    if (config.port() == 0) {
      port = null;
      return;
    }
    LabelMap labels = config.labels() == null ? LabelMap.COCO : LabelMap.read(config.labels());
    FrigateProtocol protocol =
        new FrigateProtocol(
            new IngressDetector(settings, calls, access, secrets), labels, failures);
    port = shutdown.add(new ZmqPort(config.bind(), config.port(), protocol::answer, runtime));
  }

  @Override
  public void start() {
    if (port != null) {
      port.start();
    }
  }

  @Override
  public List<Problem> problems() {
    return failures.problems();
  }

  @Override
  public void stopWork() {
    if (port != null) {
      port.close();
    }
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.support;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.daemon.upgrade.Program;
import io.rhizome.node.mesh.feature.Feature;
import io.rhizome.node.mesh.feature.MethodPermissions;
import io.rhizome.node.mesh.feature.PublicService;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;

/** Lets operators, and nobody else, read the node's log, check its machine and restart it. */
public final class SupportFeature implements Feature {
  private final Executor blocking;
  private final SupportService service;

  public SupportFeature(
      NodeId self,
      BooleanSupplier isPaused,
      NodeRuntime runtime,
      Executor blocking,
      OwnProcess process,
      IntConsumer restart) {
    this.blocking = blocking;
    service =
        new SupportService(
            process,
            runtime,
            blocking,
            new SupportService.Restartable(
                self.toString(), isPaused, () -> restart.accept(Program.START_AGAIN)));
  }

  @Override
  public List<PublicService> publicServices() {
    return List.of(
        PublicService.of(service, MethodPermissions.forOperators()).blockingOn(blocking));
  }

  @Override
  public void drain() {
    service.drain();
  }

  @Override
  public void stopWork() {
    // The log of a revoked node stays readable at its public port.
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.support;

import io.rhizome.node.daemon.upgrade.Program;
import io.rhizome.node.mesh.feature.Feature;
import io.rhizome.node.mesh.feature.MethodPermissions;
import io.rhizome.node.mesh.feature.PublicService;
import java.util.List;
import java.util.function.IntConsumer;

/** Lets operators, and nobody else, read the node's log, check its machine and restart it. */
public final class SupportFeature implements Feature {
  private final SupportContext node;
  private final SupportService service;

  public SupportFeature(SupportContext node, OwnProcess process, IntConsumer restart) {
    this.node = node;
    service =
        new SupportService(
            process,
            node.runtime(),
            node.blocking(),
            new SupportService.Restartable(
                node.id().toString(),
                node.serving()::isPaused,
                () -> restart.accept(Program.START_AGAIN)));
  }

  @Override
  public List<PublicService> publicServices() {
    return List.of(
        PublicService.of(service, MethodPermissions.forOperators()).blockingOn(node.blocking()));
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

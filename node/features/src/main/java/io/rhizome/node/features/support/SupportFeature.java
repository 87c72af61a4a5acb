// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.support;

import io.rhizome.node.features.Feature;
import io.rhizome.node.request.ports.grpc.MethodPermissions;
import io.rhizome.node.request.ports.grpc.PublicService;
import java.util.List;

/** Lets operators, and nobody else, read the node's log and check its machine. */
public final class SupportFeature implements Feature {
  private final SupportContext node;
  private final SupportService service;

  public SupportFeature(SupportContext node, OwnProcess process) {
    this.node = node;
    service = new SupportService(process, node.runtime(), node.blocking());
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

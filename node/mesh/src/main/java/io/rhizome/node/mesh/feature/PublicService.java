// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.feature;

import io.grpc.BindableService;
import io.grpc.ServerServiceDefinition;
import io.rhizome.node.base.runtime.BlockingCalls;
import java.util.concurrent.Executor;

/** A service on the public gRPC port, with who may call its methods. */
public record PublicService(
    ServerServiceDefinition definition, MethodPermissions permissions, BlockingCalls blocking) {
  /** A service that does not block. */
  public static PublicService of(BindableService service, MethodPermissions permissions) {
    return new PublicService(service.bindService(), permissions, BlockingCalls.NONE);
  }

  /** Returns this service with all its calls on threads that may block. */
  public PublicService blockingOn(Executor threads) {
    return new PublicService(
        definition, permissions, BlockingCalls.of(definition.getServiceDescriptor(), threads));
  }
}

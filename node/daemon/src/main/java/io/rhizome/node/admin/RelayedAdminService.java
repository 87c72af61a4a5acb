// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.admin;

import io.grpc.BindableService;
import io.grpc.MethodDescriptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.rhizome.node.api.grpc.AdminGuard;
import io.rhizome.node.identity.OperatorProofs;
import io.rhizome.v1.AdminServiceGrpc;
import java.util.Set;

/**
 * The admin calls that a peer may relay to the mesh port for a browser, which can reach only the
 * node that served its page. The proof is verified here, so the relaying peer gains no rights.
 */
public final class RelayedAdminService implements BindableService {
  private static final Set<MethodDescriptor<?, ?>> METHODS =
      Set.of(
          AdminServiceGrpc.getChallengeMethod(),
          AdminServiceGrpc.getLoadModelMethod(),
          AdminServiceGrpc.getUnloadModelMethod());

  private final BindableService admin;
  private final AdminGuard guard;

  public RelayedAdminService(BindableService admin, OperatorProofs proofs) {
    this.admin = admin;
    this.guard = new AdminGuard(proofs, AdminService.PERMISSIONS);
  }

  @Override
  public ServerServiceDefinition bindService() {
    var relayed = ServerServiceDefinition.builder(AdminServiceGrpc.SERVICE_NAME);
    admin.bindService().getMethods().stream()
        .filter(method -> METHODS.contains(method.getMethodDescriptor()))
        .forEach(relayed::addMethod);
    return ServerInterceptors.intercept(relayed.build(), guard);
  }
}

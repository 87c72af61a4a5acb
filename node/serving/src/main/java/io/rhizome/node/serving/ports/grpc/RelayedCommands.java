// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.grpc;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.rhizome.node.mesh.feature.Permission;
import io.rhizome.node.mesh.feature.PublicService;
import io.rhizome.node.mesh.identity.OperatorProofs;
import io.rhizome.node.mesh.transport.PeerService;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The calls for operators that a peer may relay to this node's mesh port, for a command line or a
 * browser that reaches only that peer. Proofs are verified here, so the peer can change nothing by
 * itself. It can read what a viewer can. Immutable.
 */
public final class RelayedCommands {
  private static final Context.Key<Boolean> RELAYED =
      Context.keyWithDefault("rhizome-relayed", false);

  private final List<PublicService> services;

  private static final class MarkRelayed implements ServerInterceptor {
    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
      return Contexts.interceptCall(
          Context.current().withValue(RELAYED, true), call, headers, next);
    }
  }

  /** Selects the calls from all of a node's public services. */
  public RelayedCommands(List<PublicService> offered) {
    services = offered.stream().filter(each -> each.permissions().isForOperators()).toList();
  }

  /** True within a call that a peer has relayed, and whose answer that peer can read. */
  public static boolean isRelayedCall() {
    return RELAYED.get();
  }

  /** Returns the services for the mesh port. */
  public List<PeerService> peerServices(OperatorProofs proofs) {
    return services.stream().map(service -> guarded(service, proofs)).toList();
  }

  private static PeerService guarded(PublicService service, OperatorProofs proofs) {
    var relayed =
        ServerServiceDefinition.builder(service.definition().getServiceDescriptor().getName());
    methods(service).forEach(relayed::addMethod);
    AdminGuard guard = new AdminGuard(proofs, service.permissions());
    return new PeerService(
        BoundedMessages.of(ServerInterceptors.intercept(relayed.build(), new MarkRelayed(), guard)),
        service.blocking(),
        Map.of());
  }

  /** Returns the method of that full name, if it may be relayed. */
  Optional<MethodDescriptor<?, ?>> find(String name) {
    return services.stream()
        .flatMap(service -> methods(service).stream())
        .<MethodDescriptor<?, ?>>map(ServerMethodDefinition::getMethodDescriptor)
        .filter(method -> method.getFullMethodName().equals(name))
        .findFirst();
  }

  /** Omits methods for keys above a viewer's, because the entry node checks only for a viewer. */
  private static List<ServerMethodDefinition<?, ?>> methods(PublicService service) {
    return service.definition().getMethods().stream()
        .filter(method ->
            service
                .permissions()
                .of(method.getMethodDescriptor().getFullMethodName())
                .map(Permission.OBSERVE::equals)
                .orElse(true))
        .toList();
  }
}

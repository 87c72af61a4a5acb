// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.grpc;

import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerTransportFilter;
import io.grpc.Status;
import io.rhizome.gossip.Bytes;
import io.rhizome.node.base.error.ErrorTrailers;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.mesh.feature.MethodPermissions;
import io.rhizome.node.mesh.feature.Permission;
import io.rhizome.node.mesh.identity.MeshTls;
import io.rhizome.node.mesh.identity.OperatorProofs;
import io.rhizome.node.policy.access.AccessException;
import io.rhizome.node.policy.access.Caller;
import io.rhizome.node.policy.access.ClientCredentials;
import io.rhizome.node.policy.access.KeyText;
import io.rhizome.node.policy.access.LocalCallers;
import io.rhizome.node.policy.access.PortAuthenticator;
import io.rhizome.node.policy.access.ProxiedAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Authorizes calls on the public gRPC port before their first message is read. Mutating calls and
 * calls with an operator's proof go to the {@link AdminGuard}. A proof from a non-operator is
 * ignored if the call needs none, because the CLI sends any key that it finds.
 */
public final class AccessGuard implements ServerInterceptor {
  /** The caller of an authorized call. */
  public static final Context.Key<Caller> CALLER = Context.key("rhizome-caller");

  /** The credentials of an authorized call. */
  public static final Context.Key<ClientCredentials> CREDENTIALS =
      Context.key("rhizome-credentials");

  private static final Metadata.Key<String> AUTHORIZATION = key("authorization");
  private static final Metadata.Key<String> API_KEY = key("x-api-key");

  private static final List<Metadata.Key<String>> PROXY_HEADERS =
      LocalCallers.PROXY_HEADERS.stream().map(AccessGuard::key).toList();

  /** The source of a connection's calls, unless they have a forwarding header. */
  private static final Attributes.Key<SocketAddress> SOURCE = Attributes.Key.create("source");

  private final PortAuthenticator authenticator;
  private final MethodPermissions permissions;
  private final AdminGuard operators;

  public AccessGuard(
      PortAuthenticator authenticator, OperatorProofs proofs, MethodPermissions permissions) {
    this.authenticator = authenticator;
    this.permissions = permissions;
    this.operators = new AdminGuard(proofs, permissions);
  }

  private static Metadata.Key<String> key(String name) {
    return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    Optional<Permission> permission =
        permissions.of(call.getMethodDescriptor().getFullMethodName());
    if (permission.isEmpty() || operators.isByOperator(call.getMethodDescriptor(), headers)) {
      return operators.interceptCall(call, headers, next);
    }
    ClientCredentials credentials =
        new ClientCredentials(
            authenticator,
            source(call.getAttributes(), headers),
            KeyText.fromHeaders(headers.get(AUTHORIZATION), headers.get(API_KEY)),
            certificate(call));
    Caller caller;
    try {
      caller = credentials.require(permission.get());
    } catch (AccessException e) {
      if (operators.wouldCheck(call.getMethodDescriptor(), headers)) {
        return operators.interceptCall(call, headers, next);
      }
      refuse(call, e);
      return new ServerCall.Listener<>() {};
    }
    boolean unary = call.getMethodDescriptor().getType() == MethodDescriptor.MethodType.UNARY;
    return Contexts.interceptCall(
        Context.current().withValues(CALLER, caller, CREDENTIALS, credentials),
        call,
        headers,
        unary ? next : ReauthorizedCall.around(next, credentials, permission.get()));
  }

  /** Returns the filter that finds the source of each new connection. */
  ServerTransportFilter sourceFilter() {
    return new ServerTransportFilter() {
      @Override
      public Attributes transportReady(Attributes connection) {
        return connection.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR) instanceof InetSocketAddress client
                && connection.get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR)
                    instanceof InetSocketAddress server
            ? connection.toBuilder()
                .set(SOURCE, authenticator.local().sourceOf(client, server))
                .build()
            : connection;
      }
    };
  }

  /** Returns a call's source: a {@link ProxiedAddress} if a reverse proxy has passed it on. */
  private static @Nullable SocketAddress source(Attributes connection, Metadata headers) {
    SocketAddress peer = connection.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
    for (Metadata.Key<String> name : PROXY_HEADERS) {
      if (headers.containsKey(name) && peer instanceof InetSocketAddress proxy) {
        return new ProxiedAddress(proxy);
      }
    }
    SocketAddress source = connection.get(SOURCE);
    return source == null ? peer : source;
  }

  /** Returns the hash of the client certificate's public key; null without a certificate. */
  private static @Nullable Bytes certificate(ServerCall<?, ?> call) {
    SSLSession session = call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
    return session == null
        ? null
        : MeshTls.optionalPeer(session).map(id -> Bytes.of(id.bytes())).orElse(null);
  }

  /** Closes a call with the status that corresponds to a denial. */
  static void refuse(ServerCall<?, ?> call, AccessException refusal) {
    ServingError error = refusal.error();
    call.close(
        Status.fromCode(error.code().grpc()).withDescription(error.message()),
        ErrorTrailers.of(error));
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.transport;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * The channel to a peer. Each call takes the best path that it may use. The channel owns no
 * connection, so there is nothing to shut down.
 */
final class MultipathChannel extends ManagedChannel {
  private final Function<CallOptions, FailoverCall.Paths> paths;

  MultipathChannel(Function<CallOptions, FailoverCall.Paths> paths) {
    this.paths = paths;
  }

  @Override
  public <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
    return new FailoverCall<>(method, options, paths.apply(options));
  }

  @Override
  public String authority() {
    return "peer";
  }

  /** Never backs off: a call replaces a connection that has failed. */
  @Override
  public ConnectivityState getState(boolean requestConnection) {
    return ConnectivityState.IDLE;
  }

  @Override
  public ManagedChannel shutdown() {
    return this;
  }

  @Override
  public ManagedChannel shutdownNow() {
    return this;
  }

  @Override
  public boolean isShutdown() {
    return false;
  }

  @Override
  public boolean isTerminated() {
    return false;
  }

  @Override
  public boolean awaitTermination(long timeout, TimeUnit unit) {
    return false;
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.outbound;

import io.netty.resolver.AddressResolver;
import io.netty.resolver.AddressResolverGroup;
import io.netty.resolver.InetNameResolver;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Promise;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.concurrent.Executor;

/**
 * Looks up hosts as the operating system does, names such as {@code studio.local} included, on
 * threads that may block.
 */
public final class HostResolver extends AddressResolverGroup<InetSocketAddress> {
  private final Executor blocking;

  public HostResolver(Executor blocking) {
    this.blocking = blocking;
  }

  @Override
  protected AddressResolver<InetSocketAddress> newResolver(EventExecutor loop) {
    return new InetNameResolver(loop) {
      @Override
      protected void doResolve(String host, Promise<InetAddress> result) {
        blocking.execute(() -> {
          try {
            result.trySuccess(InetAddress.getByName(host));
          } catch (UnknownHostException e) {
            result.tryFailure(e);
          }
        });
      }

      @Override
      protected void doResolveAll(String host, Promise<List<InetAddress>> result) {
        blocking.execute(() -> {
          try {
            result.trySuccess(List.of(InetAddress.getAllByName(host)));
          } catch (UnknownHostException e) {
            result.tryFailure(e);
          }
        });
      }
    }.asAddressResolver();
  }
}

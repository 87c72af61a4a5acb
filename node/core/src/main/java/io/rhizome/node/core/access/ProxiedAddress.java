// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.core.access;

import java.net.InetSocketAddress;
import java.net.SocketAddress;

/** The address of a reverse proxy that calls for a client, wherever that client is. */
public final class ProxiedAddress extends SocketAddress {
  private static final long serialVersionUID = 1L;

  private final InetSocketAddress proxy;

  public ProxiedAddress(InetSocketAddress proxy) {
    this.proxy = proxy;
  }

  public InetSocketAddress proxy() {
    return proxy;
  }

  @Override
  public String toString() {
    return "a client of the proxy at " + proxy;
  }
}

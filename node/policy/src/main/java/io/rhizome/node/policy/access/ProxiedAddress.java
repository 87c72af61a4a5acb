// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.access;

import java.net.InetSocketAddress;
import java.net.SocketAddress;

/** The address of a reverse proxy that calls for a client, wherever that client is. */
public final class ProxiedAddress extends SocketAddress {
  private static final long serialVersionUID = 1L;

  private final InetSocketAddress proxy;
  private final boolean presumed;

  /** Creates the address of a proxy that has sent a forwarding header. */
  public ProxiedAddress(InetSocketAddress proxy) {
    this(proxy, false);
  }

  private ProxiedAddress(InetSocketAddress proxy, boolean presumed) {
    this.proxy = proxy;
    this.presumed = presumed;
  }

  /** Returns the address of a system service, which may be a proxy that sends no such header. */
  static ProxiedAddress ofService(InetSocketAddress service) {
    return new ProxiedAddress(service, true);
  }

  boolean isPresumed() {
    return presumed;
  }

  public InetSocketAddress proxy() {
    return proxy;
  }

  @Override
  public String toString() {
    return "a client of the proxy at " + proxy;
  }
}

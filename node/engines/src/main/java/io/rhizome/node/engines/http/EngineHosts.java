// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.http;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Collections;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Tells where the addresses of engines lead. Thread-safe. */
public final class EngineHosts {
  /** Stands for all addresses of this machine, because an engine may listen at all of them. */
  private static final InetAddress HERE = NetUtil.LOCALHOST4;

  private final Supplier<String> machine;
  private final Supplier<List<InetAddress>> interfaces;
  private final Resolver resolver;

  /** Looks up a host's name, or parses its address. May block. */
  public interface Resolver {
    InetAddress[] resolve(String host) throws UnknownHostException;
  }

  /**
   * Creates the view from one machine.
   *
   * @param machine its address, as other nodes know it
   * @param interfaces the addresses of its network interfaces
   */
  public EngineHosts(
      Supplier<String> machine, Supplier<List<InetAddress>> interfaces, Resolver resolver) {
    this.machine = machine;
    this.interfaces = interfaces;
    this.resolver = resolver;
  }

  /** Returns whether an address names this machine by its spelling alone. */
  public boolean isOnThisMachine(EngineAddress address) {
    return address.isOfThisMachine() || address.host().equalsIgnoreCase(machine.get());
  }

  /** Returns the URL by which all nodes know an engine. */
  public String urlInMesh(EngineAddress address) {
    return address.seenFrom(machine.get());
  }

  /** Returns whether an address leads to this machine, under whatever name. Blocks. */
  public boolean leadsToThisMachine(EngineAddress address) {
    return isOnThisMachine(address) || resolve(address.host()).contains(HERE);
  }

  /**
   * Returns whether two addresses are spellings for one engine. Two host names never are, because a
   * proxy may serve a different engine under each. Blocks.
   */
  public boolean isSameEngine(EngineAddress some, EngineAddress other) {
    if (some.port() != other.port() || !some.path().equals(other.path())) {
      return false;
    }
    return some.host().equals(other.host())
        || ((isLiteral(some.host()) || isLiteral(other.host()))
            && !Collections.disjoint(resolve(some.host()), resolve(other.host())));
  }

  private static boolean isLiteral(String host) {
    return host.equals("localhost")
        || NetUtil.isValidIpV4Address(host)
        || NetUtil.isValidIpV6Address(host);
  }

  private List<InetAddress> resolve(String host) {
    try {
      return Stream.of(resolver.resolve(host))
          .map(address -> isOwn(host, address) ? HERE : address)
          .toList();
    } catch (UnknownHostException e) {
      return List.of();
    }
  }

  private boolean isOwn(String host, InetAddress address) {
    // Debian gives a machine's name 127.0.1.1. But 127.0.0.2 is written to tell two servers apart.
    return address.isLoopbackAddress()
        ? !NetUtil.isValidIpV4Address(host)
        : address.isAnyLocalAddress() || interfaces.get().contains(address);
  }
}

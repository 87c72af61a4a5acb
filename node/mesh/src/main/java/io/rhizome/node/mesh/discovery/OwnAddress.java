// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.discovery;

import io.netty.util.NetUtil;
import io.rhizome.gossip.Endpoint;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.runtime.PeriodicTask;
import io.rhizome.node.mesh.paths.MemberAddresses;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.store.state.StateFile;
import io.rhizome.store.state.StateFormat;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Knows this machine's addresses, and selects the one to advertise if none is configured: the
 * source address of the routes to the seeds if they agree, as for seeds in a VPN, else that of the
 * default route, else the first private address, else the first routable one. A VPN that takes the
 * default route does not displace the local network. Checks again every 5 s, because a DHCP lease
 * may end. Without any address it keeps the previous one, initially loopback. Thread-safe.
 */
public final class OwnAddress implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(OwnAddress.class);
  private static final Duration PERIOD = Duration.ofSeconds(5);
  private static final String LOOPBACK = "127.0.0.1";

  private final Interfaces interfaces;
  private final boolean ipv6;
  private final List<InetAddress> seeds;
  private final NodeRuntime runtime;
  private volatile String host;
  private volatile List<String> others = List.of();

  /**
   * The kinds of the usable addresses, in the order of their interfaces. Empty if the default route
   * has the only one.
   */
  private volatile Map<InetAddress, Interfaces.Kind> kinds = Map.of();

  /** A configured address that this machine has had itself; null if there is none. */
  private @Nullable InetAddress pinned;

  private volatile boolean pinnedIsLost;
  private @Nullable PeriodicTask watch;

  /**
   * Selects the initial address.
   *
   * @param ipv6 whether to fall back to IPv6
   * @param seeds the configured seeds; those with a DNS name are ignored, so that nothing blocks
   */
  public OwnAddress(
      Interfaces interfaces, boolean ipv6, List<Endpoint> seeds, NodeRuntime runtime) {
    this.runtime = runtime;
    this.seeds =
        seeds.stream()
            .map(seed -> NetUtil.createInetAddressFromIpAddressString(seed.host()))
            .filter(seed -> seed != null && (ipv6 || seed instanceof Inet4Address))
            .toList();
    this.interfaces = interfaces;
    this.ipv6 = ipv6;
    readKinds();
    this.host = choose().map(InetAddress::getHostAddress).orElse(LOOPBACK);
    this.others = listOthers();
  }

  /**
   * Lets the machine's address stand in for a configured one, once the machine has lost that. An
   * address that it never had, such as that of a router, stays. Call it before {@link #watch}.
   * Blocks.
   *
   * @param state remembers that the machine has had the address
   */
  public void watchPinned(String configured, StateDirectory state) {
    InetAddress literal = NetUtil.createInetAddressFromIpAddressString(configured);
    if (literal == null || literal.isLoopbackAddress()) {
      return;
    }
    StateFile<String> file = state.file("own-address", StateFormat.derived(StateFormat.Codec.TEXT));
    if (!file.read().equals(Optional.of(configured))) {
      if (!interfaces.all().contains(literal)) {
        return;
      }
      file.writeEventually(configured);
    }
    pinned = literal;
    var _ = checkPinned();
  }

  /** Returns whether the configured address was lost or regained since the last call. */
  private boolean checkPinned() {
    InetAddress configured = pinned;
    boolean lost =
        configured != null && !host.equals(LOOPBACK) && !interfaces.all().contains(configured);
    boolean changed = lost != pinnedIsLost;
    pinnedIsLost = lost;
    if (changed && lost) {
      log.info(
          "this machine no longer has the address in 'mesh.advertise', so it advertises {}", host);
    }
    return changed;
  }

  /**
   * Returns an advertised endpoint, with the machine's address in place of one that it has lost.
   */
  public Endpoint follow(Endpoint advertised) {
    return pinnedIsLost
            && Objects.equals(
                pinned, NetUtil.createInetAddressFromIpAddressString(advertised.host()))
        ? new Endpoint(host, advertised.port())
        : advertised;
  }

  /** Returns the current address as a literal. */
  public String host() {
    return host;
  }

  /** Returns the machine's further addresses as literals, the best first. */
  public List<String> others() {
    return others;
  }

  /** Returns the address in the local network, which is {@link #host} unless that is a VPN's. */
  public String local() {
    InetAddress chosen = NetUtil.createInetAddressFromIpAddressString(host);
    return chosen == null ? host : preferLocal(chosen).getHostAddress();
  }

  /** Invokes the callback after each address change. */
  public synchronized void watch(Runnable onChange) {
    if (watch != null) {
      throw new IllegalStateException("watched already");
    }
    watch = runtime.every(PERIOD, () -> refresh(onChange));
  }

  /** Checks the address and invokes the callback if it changed. */
  void refresh(Runnable onChange) {
    try {
      readKinds();
      String found = choose().map(InetAddress::getHostAddress).orElse(host);
      boolean moved = !found.equals(host);
      if (moved) {
        log.info("this machine's address is now {}, no longer {}", found, host);
        host = found;
      }
      List<String> before = others;
      others = listOthers();
      if (checkPinned() || moved || !others.equals(before)) {
        onChange.run();
      }
    } catch (RuntimeException e) {
      log.error("cannot determine this machine's address", e);
    }
  }

  /** Asks for the kinds only after a change, since each question reads all interfaces. */
  private void readKinds() {
    List<InetAddress> usable =
        interfaces.all().stream()
            .filter(address -> ipv6 || address instanceof Inet4Address)
            .filter(address -> !address.isLoopbackAddress() && !address.isLinkLocalAddress())
            .distinct()
            .toList();
    if (usable.isEmpty() || (usable.size() == 1 && usable.contains(interfaces.routed(false)))) {
      kinds = Map.of();
    } else if (!usable.equals(List.copyOf(kinds.keySet()))) {
      Map<InetAddress, Interfaces.Kind> found = new LinkedHashMap<>();
      usable.forEach(address -> found.put(address, interfaces.kindOf(address)));
      kinds = found;
    }
  }

  private Stream<InetAddress> bestFirst(Interfaces.Kind worst) {
    return kinds.entrySet().stream()
        .filter(entry -> entry.getValue().compareTo(worst) <= 0)
        .sorted(
            Map.Entry.<InetAddress, Interfaces.Kind>comparingByValue()
                .thenComparing(entry -> !(entry.getKey() instanceof Inet4Address)))
        .map(Map.Entry::getKey);
  }

  /** IPv4 comes first among those that fit, because an interface may have many IPv6 addresses. */
  private List<String> listOthers() {
    InetAddress chosen = NetUtil.createInetAddressFromIpAddressString(host.replaceFirst("%.*", ""));
    List<InetAddress> all =
        bestFirst(Interfaces.Kind.TUNNEL).filter(address -> !address.equals(chosen)).toList();
    List<InetAddress> fitting =
        all.stream()
            .sorted(Comparator.comparing(address -> !(address instanceof Inet4Address)))
            .limit(MemberAddresses.MAX_OTHERS)
            .toList();
    return all.stream()
        .filter(fitting::contains)
        .map(address -> address.getHostAddress().replaceFirst("%.*", ""))
        .toList();
  }

  /** Returns an address of the local network in place of a VPN's private one. */
  private InetAddress preferLocal(InetAddress address) {
    return kinds.get(address) == Interfaces.Kind.TUNNEL
            && (MemberAddresses.isPrivate(address) || MemberAddresses.isShared(address))
        ? bestFirst(Interfaces.Kind.WIRELESS)
            .filter(other -> other.getClass().equals(address.getClass()))
            .findFirst()
            .orElse(address)
        : address;
  }

  private Optional<InetAddress> choose() {
    return towardsSeeds().or(() -> choose(false)).or(() -> ipv6 ? choose(true) : Optional.empty());
  }

  private Optional<InetAddress> towardsSeeds() {
    List<InetAddress> sources =
        seeds.stream().map(interfaces::routedTo).filter(Objects::nonNull).distinct().toList();
    return sources.size() == 1 && !givesWay(sources.get(0))
        ? Optional.of(sources.get(0))
        : Optional.empty();
  }

  /**
   * True if the interface of a route's source is down, and another one may lead to peers. Linux
   * keeps the routes of an interface whose cable is pulled.
   */
  private boolean givesWay(InetAddress source) {
    List<InetAddress> up = interfaces.all();
    return !up.contains(source)
        && up.stream()
            .filter(other -> other.getClass().equals(source.getClass()))
            .filter(other -> !other.isLoopbackAddress() && !other.isLinkLocalAddress())
            .anyMatch(other -> kinds.get(other) != Interfaces.Kind.INTERNAL);
  }

  private Optional<InetAddress> choose(boolean six) {
    InetAddress routed = interfaces.routed(six);
    if (routed != null
        && (six || kinds.isEmpty() || kinds.containsKey(routed) || !givesWay(routed))) {
      return Optional.of(preferLocal(routed));
    }
    List<InetAddress> usable =
        interfaces.all().stream()
            .filter(address -> address instanceof Inet4Address != six)
            .filter(address -> !address.isLoopbackAddress() && !address.isLinkLocalAddress())
            .toList();
    return usable.stream()
        .min(
            Comparator.comparing(
                    (InetAddress address) -> kinds.getOrDefault(address, Interfaces.Kind.WIRED))
                .thenComparing(address -> !MemberAddresses.isPrivate(address)));
  }

  @Override
  public synchronized void close() {
    if (watch != null) {
      watch.close();
    }
  }
}

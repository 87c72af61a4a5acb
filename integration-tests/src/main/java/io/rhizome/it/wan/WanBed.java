// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.wan;

import com.sun.jna.LastErrorException;
import com.sun.jna.Platform;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;

/**
 * A private wide-area network: a core, and the sites that are added to it. Closing it, or exiting
 * the JVM, kills the programs on its hosts and removes it.
 *
 * <p>Site n, counted from 1, has the network 198.18.n.0/24. Behind a NAT it has a private network
 * and appears as 198.19.0.n. Both ranges are reserved for benchmarks (RFC 2544).
 *
 * <p>One thread builds the bed. Any thread may use and change the links and hosts.
 */
public final class WanBed implements AutoCloseable {
  private static final List<String> TOOLS = List.of("ip", "nft", "nsenter");
  private static final List<String> TOOL_DIRECTORIES =
      List.of("/usr/sbin", "/sbin", "/usr/bin", "/bin");

  /** Matches packets longer than the largest empty ACK: 20 bytes of IP and 60 of TCP header. */
  private static final String WITH_DATA = "ip length gt 80";

  /** Closes the parts of the bed, the newest first. */
  private final Deque<Runnable> closers = new ConcurrentLinkedDeque<>();

  private final Thread atExit = new Thread(this::closeParts, "wan-bed-at-exit");

  /** The hosts that have had rules against others of their site. */
  private final Set<WanHost> filteringHosts = ConcurrentHashMap.newKeySet();

  private final NetworkNamespace core;
  private int sites;

  private WanBed() throws IOException, InterruptedException {
    core = addNamespace();
    Runtime.getRuntime().addShutdownHook(atExit);
  }

  /** Returns the missing prerequisite, if any, and prints it. */
  public static Optional<String> missing() throws IOException {
    Optional<String> missing = findMissing();
    missing.ifPresent(reason -> System.err.println("no wide-area test bed: " + reason));
    return missing;
  }

  private static Optional<String> findMissing() throws IOException {
    if (!Platform.isLinux() || !Platform.is64Bit() || !Files.exists(Path.of(LinuxCalls.TUN))) {
      return Optional.of("it needs a 64-bit Linux with " + LinuxCalls.TUN);
    }
    for (String tool : TOOLS) {
      if (TOOL_DIRECTORIES.stream().noneMatch(at -> Files.isExecutable(Path.of(at, tool)))) {
        return Optional.of(tool + " is missing; install iproute2, nftables and util-linux");
      }
    }
    try {
      NetworkNamespace.create().close();
      return Optional.empty();
    } catch (LastErrorException e) {
      return Optional.of("network namespaces require root: " + e.getMessage());
    }
  }

  /** Creates a bed without sites. */
  public static WanBed open() throws IOException, InterruptedException {
    WanBed bed = new WanBed();
    try {
      bed.core.configure(
          "echo 1 >/proc/sys/net/ipv4/ip_forward",
          // Like the Internet, the core does not answer packets for private addresses.
          "ip route add blackhole default",
          "nft add table ip faults",
          "nft add chain ip faults forward '{ type filter hook forward priority 0; }'");
      return bed;
    } catch (Throwable e) {
      bed.close();
      throw e;
    }
  }

  /** Adds a site whose hosts all others can reach. */
  public WanSite addSite(String name, WanLink link) throws IOException, InterruptedException {
    int number = ++sites;
    return WanSite.create(this, name, number, "198.18." + number, link);
  }

  /**
   * Adds a site behind a masquerading router that lets in only replies. All such sites use
   * 192.168.1.0/24, so their first hosts have the same address.
   */
  public WanSite addNatSite(String name, WanLink link) throws IOException, InterruptedException {
    return addNatSite(name, link, "192.168.1");
  }

  /** Adds a site behind a NAT with the given first three bytes of its addresses: {@code 10.0.7}. */
  public WanSite addNatSite(String name, WanLink link, String network)
      throws IOException, InterruptedException {
    WanSite site = WanSite.create(this, name, ++sites, network, link);
    site.masquerade();
    return site;
  }

  /** Drops all packets between two hosts, until {@link #heal}. */
  public void cut(WanHost a, WanHost b) throws IOException, InterruptedException {
    cutOneWay(a, b);
    cutOneWay(b, a);
  }

  /** Like {@link #cut}, in one direction. Behind a NAT, a host stands for its whole site. */
  public void cutOneWay(WanHost from, WanHost to) throws IOException, InterruptedException {
    if (from.site().equals(to.site())) {
      // Packets within a site never reach the core.
      filteringHosts.add(to);
      to.namespace()
          .configure(
              "nft add table ip faults",
              "nft add chain ip faults input '{ type filter hook input priority 0; }'",
              "nft add rule ip faults input ip saddr " + from.address() + " drop");
    } else {
      drop("ip saddr " + from.publicAddress() + " ip daddr " + to.publicAddress());
    }
  }

  /**
   * Drops the data that a TCP port sends to other sites, until {@link #heal}. The port still
   * accepts connections and data.
   */
  public void silence(WanHost host, int port) throws IOException, InterruptedException {
    drop("ip saddr " + host.publicAddress() + " tcp sport " + port + " " + WITH_DATA);
  }

  /** Drops all TCP packets that other sites send to a port, until {@link #heal}. */
  public void closePort(WanHost host, int port) throws IOException, InterruptedException {
    drop("ip daddr " + host.publicAddress() + " tcp dport " + port);
  }

  private void drop(String match) throws IOException, InterruptedException {
    core.configure("nft add rule ip faults forward " + match + " drop");
  }

  /** Undoes {@link #cut}, {@link #cutOneWay}, {@link #silence} and {@link #closePort}. */
  public void heal() throws IOException, InterruptedException {
    core.configure("nft flush chain ip faults forward");
    for (WanHost host : filteringHosts) {
      host.namespace().configure("nft flush chain ip faults input");
    }
  }

  NetworkNamespace core() {
    return core;
  }

  NetworkNamespace addNamespace() throws IOException, InterruptedException {
    NetworkNamespace namespace = NetworkNamespace.create();
    onClose(namespace::close);
    namespace.configure(
        "ip link set lo up",
        // Router solicitations would count as traffic.
        "f=/proc/sys/net/ipv6/conf/default/disable_ipv6; [ ! -e $f ] || echo 1 >$f");
    return namespace;
  }

  void onClose(Runnable closer) {
    closers.push(closer);
  }

  @Override
  public void close() {
    Runtime.getRuntime().removeShutdownHook(atExit);
    closeParts();
  }

  private void closeParts() {
    for (Runnable closer = closers.poll(); closer != null; closer = closers.poll()) {
      closer.run();
    }
  }
}

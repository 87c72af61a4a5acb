// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.faults;

import io.rhizome.it.Command;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A private network for fault injection. Host 1 is the current network namespace. Every other host
 * and the router have their own namespaces, and each host has a link to the router. The router
 * injects the faults, so hosts observe only lost or delayed packets.
 */
public final class NamespaceNetwork implements AutoCloseable {
  private static final Duration LIMIT = Duration.ofSeconds(10);
  private static final Path HERE = Path.of(".");
  private static final List<String> TOOLS = List.of("ip", "iptables", "tc", "sysctl");
  private static final List<String> TOOL_DIRECTORIES =
      List.of("/usr/sbin", "/sbin", "/usr/bin", "/bin");

  /** Matches packets longer than the largest empty ACK: 20 bytes of IP and 60 of TCP header. */
  private static final String WITH_DATA = "81:";

  /** The number of address blocks (RFC 2544). The process id selects one. */
  private static final int BLOCKS = 200;

  private final String prefix;
  private final String block;
  private final int hosts;
  private final Thread atExit = new Thread(this::remove, "links-at-exit");

  private NamespaceNetwork(int hosts) {
    long pid = ProcessHandle.current().pid();
    this.prefix = "rzf" + pid % 100_000;
    this.block = "198.18." + (20 + pid % BLOCKS) + ".";
    this.hosts = hosts;
  }

  /** Returns the missing prerequisite, if any. */
  public static Optional<String> missing() throws IOException, InterruptedException {
    if (!Command.run(HERE, LIMIT, List.of("id", "-u")).out().strip().equals("0")) {
      return Optional.of("network namespaces require root");
    }
    for (String tool : TOOLS) {
      if (TOOL_DIRECTORIES.stream().noneMatch(at -> Files.isExecutable(Path.of(at, tool)))) {
        return Optional.of(tool + " is not installed");
      }
    }
    return Optional.empty();
  }

  /** Creates the namespaces and links. */
  public static NamespaceNetwork open(int hosts) throws IOException, InterruptedException {
    NamespaceNetwork network = new NamespaceNetwork(hosts);
    Runtime.getRuntime().addShutdownHook(network.atExit);
    try {
      network.build();
      return network;
    } catch (Throwable e) {
      network.close();
      throw e;
    }
  }

  private void build() throws IOException, InterruptedException {
    List<String> script = new ArrayList<>();
    String router = "ip -n " + router();
    script.add("ip netns add " + router());
    script.add("ip netns exec " + router() + " sysctl -qw net.ipv4.ip_forward=1");
    for (int i = 1; i <= hosts; i++) {
      String port = "p" + i;
      String own = i == 1 ? "ip" : "ip -n " + name(i);
      String device = i == 1 ? prefix : "eth0";
      if (i > 1) {
        script.add("ip netns add " + name(i));
        script.add(own + " link set lo up");
      }
      script.add(
          "%s link add %s type veth peer name %s netns %s".formatted(own, device, port, router()));
      script.add("%s addr add %s/30 dev %s".formatted(own, address(i), device));
      script.add("%s addr add %s/30 dev %s".formatted(router, gateway(i), port));
      // Disable segmentation offload, so that packets are dropped and counted individually.
      script.add("%s link set %s up gso_max_segs 1".formatted(own, device));
      script.add("%s link set %s up gso_max_segs 1".formatted(router, port));
      script.add("%s route add %s0/24 via %s".formatted(own, block, gateway(i)));
    }
    shell(script);
  }

  private String router() {
    return prefix + "-hub";
  }

  private String name(int host) {
    return prefix + "-" + host;
  }

  /** The address of a host, counted from 1. */
  public String address(int host) {
    return block + (4 * host + 1);
  }

  private String gateway(int host) {
    return block + (4 * host + 2);
  }

  /** Returns the prefix that runs a command on the host, which is empty for host 1. */
  public List<String> at(int host) {
    return host == 1 ? List.of() : List.of("ip", "netns", "exec", name(host));
  }

  /** Drops the data that a TCP port sends. The port still accepts connections and data. */
  void silence(int host, int port) throws IOException, InterruptedException {
    drop("-p tcp -s %s --sport %d -m length --length %s".formatted(address(host), port, WITH_DATA));
  }

  /** Drops all packets in one direction. */
  void cutOneWay(int from, int to) throws IOException, InterruptedException {
    drop("-s %s -d %s".formatted(address(from), address(to)));
  }

  /** Drops all packets between two hosts. */
  public void cut(int a, int b) throws IOException, InterruptedException {
    cutOneWay(a, b);
    cutOneWay(b, a);
  }

  /** Applies a loss probability and a rate limit to a host's link, in both directions. */
  void degrade(int host, double loss, String rate) throws IOException, InterruptedException {
    String queue = " root tbf rate " + rate + " burst 8kb latency 300ms";
    shell(
        List.of(
            "tc -n %s qdisc add dev p%d%s".formatted(router(), host, queue),
            "tc -n %s qdisc add dev eth0%s".formatted(name(host), queue)));
    String chance = " -m statistic --mode random --probability " + loss;
    drop("-d " + address(host) + chance);
    drop("-s " + address(host) + chance);
  }

  private void drop(String match) throws IOException, InterruptedException {
    shell(List.of("ip netns exec %s iptables -A FORWARD %s -j DROP".formatted(router(), match)));
  }

  /** Undoes all faults. */
  public void heal() throws IOException, InterruptedException {
    List<String> script = new ArrayList<>();
    script.add("ip netns exec " + router() + " iptables -F FORWARD");
    for (int i = 2; i <= hosts; i++) {
      script.add("tc -n %s qdisc del dev p%d root 2>/dev/null || true".formatted(router(), i));
      script.add("tc -n %s qdisc del dev eth0 root 2>/dev/null || true".formatted(name(i)));
    }
    shell(script);
  }

  private static void shell(List<String> script) throws IOException, InterruptedException {
    String lines = "PATH=$PATH:/usr/sbin:/sbin\n" + String.join("\n", script);
    Command.run(HERE, LIMIT, List.of("sh", "-ec", lines)).orThrow();
  }

  @Override
  public void close() {
    Runtime.getRuntime().removeShutdownHook(atExit);
    remove();
  }

  /** Deletes the local link explicitly, because the kernel cleans up namespaces asynchronously. */
  private void remove() {
    List<String> script = new ArrayList<>();
    script.add("ip link del " + prefix + " 2>/dev/null || true");
    script.add("ip netns del " + router() + " 2>/dev/null || true");
    for (int i = 2; i <= hosts; i++) {
      script.add("ip netns del " + name(i) + " 2>/dev/null || true");
    }
    try {
      shell(script);
    } catch (IOException | IllegalStateException e) {
      System.err.println("cannot remove the network " + prefix + ": " + e.getMessage());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.wan;

import io.rhizome.it.Command;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * A machine in a {@link WanSite}, with its own loopback device and an {@code eth0}. It shares the
 * files of the real machine. Thread-safe.
 */
public final class WanHost {
  private static final Duration CONNECT_LIMIT = Duration.ofMinutes(1);
  private static final Duration COMMAND_LIMIT = Duration.ofMinutes(1);

  private final WanBed bed;
  private final String name;
  private final NetworkNamespace namespace;
  private volatile WanSite site;

  /** The address of {@code eth0}; empty until the host is plugged in. */
  private volatile String address = "";

  WanHost(WanBed bed, String name, WanSite site) throws IOException, InterruptedException {
    this.bed = bed;
    this.name = name;
    this.site = site;
    this.namespace = bed.addNamespace();
  }

  /** Returns the host's name, such as a1. No resolver knows it. */
  public String name() {
    return name;
  }

  /** Returns the site that the host is in now. */
  public WanSite site() {
    return site;
  }

  /** Returns the host's own address, which is a private one behind a NAT. */
  public String address() {
    return address;
  }

  /** Returns the address under which other sites see the host. */
  public String publicAddress() {
    return site.publicAddress(address);
  }

  /** Gives the host a new address in its site. Open connections get no notice, and go silent. */
  public void changeAddress() throws IOException, InterruptedException {
    moveTo(site);
  }

  /** Takes the host off its network, until it changes its address. Nobody gets a notice. */
  public void unplug() throws IOException, InterruptedException {
    namespace.configure("ip link set eth0 down");
  }

  /** Undoes {@link #unplug}, with the same address. */
  public void replug() throws IOException, InterruptedException {
    site.bringUp(namespace, "eth0", 0);
  }

  /**
   * Gives the host a wireless interface in another site, as its second choice. Returns its address.
   */
  public String addWireless(WanSite other) throws IOException, InterruptedException {
    return other.plugIn(namespace, "wlan0", 600);
  }

  /** Like {@link #changeAddress}, with an address in the given site. */
  public synchronized void moveTo(WanSite newSite) throws IOException, InterruptedException {
    if (!address.isEmpty()) {
      namespace.configure("ip link del eth0");
    }
    address = newSite.plugIn(namespace, "eth0", 0);
    site = newSite;
  }

  NetworkNamespace namespace() {
    return namespace;
  }

  /** Returns the bytes that the host has sent from its present address, to its LAN or beyond. */
  public long bytesSent() throws IOException, InterruptedException {
    Command shown = run(COMMAND_LIMIT, List.of("ip", "-json", "-stats", "link", "show", "eth0"));
    return shown.orThrow().json().requiredAt("/0/stats64/tx/bytes").asLong();
  }

  /** Returns the words that run a command on this host, in the process that they start. */
  public List<String> wrap(List<String> command) {
    return namespace.wrap(command);
  }

  /** Runs a program to completion, without checking the exit status. */
  public Command run(Duration limit, List<String> command)
      throws IOException, InterruptedException {
    return Command.run(Path.of("."), limit, wrap(command));
  }

  /**
   * Starts a program that appends its output to a file. Closing the bed kills it and its children.
   */
  public Process start(Path log, List<String> command) throws IOException {
    ProcessBuilder builder = new ProcessBuilder(wrap(command)).redirectErrorStream(true);
    Command.clearRhizomeEnvironment(builder);
    Process process =
        builder.redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile())).start();
    // The namespace finds only those processes that have entered it already, and no orphans.
    bed.onClose(() -> {
      List<ProcessHandle> children = process.descendants().toList();
      process.destroyForcibly();
      children.forEach(ProcessHandle::destroyForcibly);
    });
    return process;
  }

  /** Opens a TCP connection from this host. */
  public Socket connect(String toAddress, int port) throws IOException {
    return connect(toAddress, port, CONNECT_LIMIT);
  }

  /** Opens a TCP connection from this host, or throws after the given time. */
  public Socket connect(String toAddress, int port, Duration limit) throws IOException {
    Socket socket = namespace.open(SocketChannel::open).socket();
    try {
      socket.setTcpNoDelay(true);
      socket.connect(new InetSocketAddress(toAddress, port), (int) limit.toMillis());
      return socket;
    } catch (IOException e) {
      socket.close();
      throw e;
    }
  }

  /** Listens on all addresses of this host, on a free port if {@code port} is 0. */
  public ServerSocket listen(int port) throws IOException {
    return namespace.open(ServerSocketChannel::open).bind(new InetSocketAddress(port)).socket();
  }

  /**
   * Returns a port on this JVM's 127.0.0.1 that leads to the given port on the host's 127.0.0.1.
   * Any client can thus act as a client on the host. The path crosses no uplink.
   */
  public int forward(int port) throws IOException {
    return forward(0, port);
  }

  /** Like {@link #forward(int)}, from a chosen port. */
  public int forward(int localPort, int port) throws IOException {
    PortForwarder forwarder =
        new PortForwarder(
            new ServerSocket(localPort, PortForwarder.BACKLOG, InetAddress.getLoopbackAddress()),
            () -> connect("127.0.0.1", port));
    bed.onClose(forwarder::close);
    return forwarder.port();
  }

  /** Makes a loopback port of this JVM a port of this host, on all its addresses. */
  public void offer(int port, int localPort) throws IOException {
    PortForwarder forwarder =
        new PortForwarder(
            listen(port), () -> new Socket(InetAddress.getLoopbackAddress(), localPort));
    bed.onClose(forwarder::close);
  }
}

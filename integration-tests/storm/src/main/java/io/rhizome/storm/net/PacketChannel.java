// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.net;

import io.rhizome.storm.jvm.Host;
import io.rhizome.storm.jvm.VirtualProcess;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketAddress;
import java.net.SocketException;
import java.net.SocketOption;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.DatagramChannel;
import java.nio.channels.MembershipKey;
import java.nio.channels.SelectionKey;
import java.nio.channels.spi.SelectorProvider;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** An unconnected UDP socket that does not block. */
final class PacketChannel extends DatagramChannel implements Readiness.Source {
  /** About as many datagrams as Linux's default buffer holds. */
  private static final int MAX_WAITING = 128;

  private final Network network = Network.current();
  private final Host host = Host.current();
  private final Deque<Datagram> waiting = new ArrayDeque<>();
  private final Readiness readiness =
      new Readiness(() -> SelectionKey.OP_WRITE | (waiting.isEmpty() ? 0 : SelectionKey.OP_READ));
  private final SocketOptions options = new SocketOptions();
  private final DatagramSocket view = new View();
  private @Nullable InetSocketAddress bound;

  private record Datagram(InetSocketAddress from, ByteBuffer bytes) {}

  PacketChannel(SelectorProvider provider) throws SocketException {
    super(provider);
    VirtualProcess.current().onEnd(this::implCloseSelectableChannel);
  }

  @Override
  public Readiness readiness() {
    return readiness;
  }

  @Override
  public DatagramChannel bind(@Nullable SocketAddress local) throws IOException {
    bound = network.bind(host, true, local, this);
    return this;
  }

  @Override
  public int send(ByteBuffer bytes, SocketAddress target) throws IOException {
    if (bound == null) {
      throw new ClosedChannelException();
    }
    InetSocketAddress to = (InetSocketAddress) target;
    InetSocketAddress from =
        new InetSocketAddress(network.source(host, to.getAddress()), bound.getPort());
    ByteBuffer copy = ByteBuffer.allocate(bytes.remaining()).put(bytes).flip();
    network.send(
        host,
        to,
        true,
        copy.limit(),
        receiver -> {
          if (network.socket(receiver, true, to) instanceof PacketChannel socket
              && socket.waiting.size() < MAX_WAITING) {
            socket.waiting.add(new Datagram(from, copy));
            socket.readiness.onChange();
          }
        });
    return copy.limit();
  }

  @Override
  public @Nullable SocketAddress receive(ByteBuffer into) {
    Datagram first = waiting.pollFirst();
    if (first == null) {
      return null;
    }
    into.put(first.bytes.limit(Math.min(first.bytes.limit(), into.remaining())));
    return first.from;
  }

  @Override
  protected void implCloseSelectableChannel() {
    network.unbind(host, true, bound);
    bound = null;
  }

  @Override
  protected void implConfigureBlocking(boolean block) {}

  @Override
  public @Nullable SocketAddress getLocalAddress() {
    return bound;
  }

  @Override
  public @Nullable SocketAddress getRemoteAddress() {
    return null;
  }

  @Override
  public boolean isConnected() {
    return false;
  }

  @Override
  public DatagramChannel connect(SocketAddress remote) throws IOException {
    throw unsupported();
  }

  @Override
  public DatagramChannel disconnect() {
    return this;
  }

  @Override
  public int read(ByteBuffer into) throws IOException {
    throw unsupported();
  }

  @Override
  public long read(ByteBuffer[] all, int from, int count) throws IOException {
    throw unsupported();
  }

  @Override
  public int write(ByteBuffer bytes) throws IOException {
    throw unsupported();
  }

  @Override
  public long write(ByteBuffer[] all, int from, int count) throws IOException {
    throw unsupported();
  }

  @Override
  public MembershipKey join(InetAddress group, NetworkInterface at) throws IOException {
    throw unsupported();
  }

  @Override
  public MembershipKey join(InetAddress group, NetworkInterface at, InetAddress source)
      throws IOException {
    throw unsupported();
  }

  private static IOException unsupported() {
    return new IOException("a virtual UDP socket neither connects nor joins a group");
  }

  @Override
  public <T> DatagramChannel setOption(SocketOption<T> name, T value) {
    options.set(name, value);
    return this;
  }

  @Override
  public <T> @Nullable T getOption(SocketOption<T> name) {
    return options.get(name);
  }

  @Override
  public Set<SocketOption<?>> supportedOptions() {
    return Set.of();
  }

  @Override
  public DatagramSocket socket() {
    return view;
  }

  /** What Netty asks of a channel's socket. A hook keeps it from opening a real one. */
  private final class View extends DatagramSocket {
    View() throws SocketException {
      super((SocketAddress) null);
    }

    @Override
    public boolean getBroadcast() {
      return false;
    }

    @Override
    public boolean isBound() {
      return bound != null;
    }

    @Override
    public @Nullable SocketAddress getLocalSocketAddress() {
      return bound;
    }

    @Override
    public @Nullable SocketAddress getRemoteSocketAddress() {
      return null;
    }
  }
}

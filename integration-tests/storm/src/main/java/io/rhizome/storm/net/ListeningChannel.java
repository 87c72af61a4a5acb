// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.net;

import io.rhizome.storm.jvm.VirtualProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.SocketAddress;
import java.net.SocketOption;
import java.nio.channels.SelectionKey;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.channels.spi.SelectorProvider;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A listening socket that does not block. Like a kernel, it accepts while its process is frozen.
 */
final class ListeningChannel extends ServerSocketChannel implements Readiness.Source {
  private final VirtualProcess owner = VirtualProcess.current();
  private final Deque<Connection> accepted = new ArrayDeque<>();
  private final Readiness readiness =
      new Readiness(() -> accepted.isEmpty() ? 0 : SelectionKey.OP_ACCEPT);
  private final SocketOptions options = new SocketOptions();
  private final ServerSocket view;
  private @Nullable InetSocketAddress bound;

  ListeningChannel(SelectorProvider provider) {
    super(provider);
    owner.onEnd(this::implCloseSelectableChannel);
    try {
      view = new View();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public Readiness readiness() {
    return readiness;
  }

  VirtualProcess owner() {
    return owner;
  }

  boolean isListening() {
    return bound != null;
  }

  void offer(Connection connection) {
    accepted.add(connection);
    readiness.onChange();
  }

  @Override
  public ServerSocketChannel bind(SocketAddress local, int backlog) throws IOException {
    bound = Network.current().bind(owner.host(), false, local, this);
    return this;
  }

  @Override
  public @Nullable SocketChannel accept() {
    return accepted.isEmpty() ? null : new StreamChannel(provider(), accepted.removeFirst());
  }

  @Override
  protected void implCloseSelectableChannel() {
    Network.current().unbind(owner.host(), false, bound);
    bound = null;
    accepted.forEach(Connection::close);
    accepted.clear();
  }

  @Override
  protected void implConfigureBlocking(boolean block) {}

  @Override
  public @Nullable SocketAddress getLocalAddress() {
    return bound;
  }

  @Override
  public <T> ServerSocketChannel setOption(SocketOption<T> name, T value) {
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
  public ServerSocket socket() {
    return view;
  }

  /** What Netty asks of a channel's socket. */
  private final class View extends ServerSocket {
    View() throws IOException {}

    @Override
    public boolean isBound() {
      return bound != null;
    }

    @Override
    public @Nullable SocketAddress getLocalSocketAddress() {
      return bound;
    }

    @Override
    public void setReuseAddress(boolean on) {}
  }
}

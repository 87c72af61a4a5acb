// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.net;

import io.rhizome.storm.jvm.VirtualProcess;
import java.io.IOException;
import java.net.ProtocolFamily;
import java.net.SocketException;
import java.nio.channels.DatagramChannel;
import java.nio.channels.Pipe;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.channels.spi.AbstractSelector;
import java.nio.channels.spi.SelectorProvider;

/** Makes virtual channels and selectors. A system property makes it the JDK's provider. */
public final class VirtualSockets extends SelectorProvider {
  @Override
  public AbstractSelector openSelector() {
    return new VirtualSelector(this);
  }

  @Override
  public SocketChannel openSocketChannel() {
    return new StreamChannel(this, new Connection(VirtualProcess.current()));
  }

  @Override
  public SocketChannel openSocketChannel(ProtocolFamily family) {
    return openSocketChannel();
  }

  @Override
  public ServerSocketChannel openServerSocketChannel() {
    return new ListeningChannel(this);
  }

  @Override
  public ServerSocketChannel openServerSocketChannel(ProtocolFamily family) {
    return openServerSocketChannel();
  }

  @Override
  public DatagramChannel openDatagramChannel() throws SocketException {
    return new PacketChannel(this);
  }

  @Override
  public DatagramChannel openDatagramChannel(ProtocolFamily family) throws SocketException {
    return openDatagramChannel();
  }

  @Override
  public Pipe openPipe() throws IOException {
    throw new IOException("a virtual host has no pipes");
  }
}

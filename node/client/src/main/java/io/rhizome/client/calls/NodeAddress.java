// SPDX-License-Identifier: Apache-2.0
package io.rhizome.client.calls;

import io.netty.util.NetUtil;
import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeId;
import io.rhizome.text.ConfigException;
import io.rhizome.v1.NodeInfo;
import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/**
 * The address and transport of a node's public gRPC port. Immutable.
 *
 * @param endpoint the host and port
 * @param transport the protocol below gRPC
 * @param key the pinned server key; null to accept any trusted key or a valid certificate for the
 *     host
 */
public record NodeAddress(Endpoint endpoint, Transport transport, @Nullable NodeId key) {
  /** The default gRPC port. */
  public static final int PORT = 8001;

  /** The default HTTP port. */
  public static final int REST_PORT = 8000;

  private static final String TLS = "tls://";
  private static final String PLAIN = "plain://";

  /** The protocol below gRPC. */
  public enum Transport {
    /** TLS only. */
    TLS,
    /** Plain text. */
    PLAIN,
    /** TLS or plain text, detected by {@link PortProbe}. */
    DETECTED
  }

  /** Returns an address whose transport is detected when connecting. */
  public static NodeAddress of(Endpoint endpoint) {
    return new NodeAddress(endpoint, Transport.DETECTED, null);
  }

  /** Returns whether the host is {@code localhost} or a loopback address literal. */
  public static boolean isLoopback(String host) {
    InetAddress literal = NetUtil.createInetAddressFromIpAddressString(host);
    return literal == null ? host.equals("localhost") : literal.isLoopbackAddress();
  }

  /** Returns the address that a peer advertises. It requires TLS if this address does. */
  NodeAddress forPeer(NodeInfo peer) {
    return new NodeAddress(
        Endpoint.parse(peer.getApiAddress()),
        transport == Transport.TLS ? Transport.TLS : Transport.DETECTED,
        null);
  }

  /** Reads {@code HOST:PORT}, {@code tls://HOST:PORT}, the same with {@code #ID}, or plain://. */
  public static NodeAddress parse(String text) {
    try {
      if (text.startsWith(PLAIN)) {
        return new NodeAddress(
            Endpoint.parse(text.substring(PLAIN.length())), Transport.PLAIN, null);
      }
      if (!text.startsWith(TLS)) {
        return of(Endpoint.parse(text));
      }
      int mark = text.indexOf('#');
      return new NodeAddress(
          Endpoint.parse(text.substring(TLS.length(), mark < 0 ? text.length() : mark)),
          Transport.TLS,
          mark < 0 ? null : NodeId.parse(text.substring(mark + 1)));
    } catch (IllegalArgumentException e) {
      throw new ConfigException(
          "'%s' is neither HOST:PORT nor tls://HOST:PORT#ID: %s".formatted(text, e.getMessage()),
          e);
    }
  }

  /** The text that {@link #parse} reads. */
  @Override
  public String toString() {
    return switch (transport) {
      case DETECTED -> endpoint.toString();
      case PLAIN -> PLAIN + endpoint;
      case TLS -> TLS + endpoint + (key == null ? "" : "#" + key);
    };
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.config.ConfigException;
import org.jspecify.annotations.Nullable;

/**
 * The place of a node's public gRPC port, and its transport. Immutable.
 *
 * @param endpoint its address
 * @param transport the protocol below gRPC
 * @param key the key that must be at the far end of TLS; null where the node may have any that is
 *     known, or a certificate for its host
 */
record NodeAddress(Endpoint endpoint, Transport transport, @Nullable NodeId key) {
  /** The port that commands use unless told otherwise. */
  static final int PORT = 8001;

  /** The port that HTTP clients use unless told otherwise. */
  static final int REST_PORT = 8000;

  private static final String TLS = "tls://";
  private static final String PLAIN = "plain://";

  /** The protocol below gRPC. */
  enum Transport {
    /** TLS, and nothing else will do. */
    TLS,
    /** Plain text. */
    PLAIN,
    /** Either: a probe finds out. */
    FOUND
  }

  /** An address whose port may speak either. */
  static NodeAddress of(Endpoint endpoint) {
    return new NodeAddress(endpoint, Transport.FOUND, null);
  }

  /** Reads {@code HOST:PORT}, {@code tls://HOST:PORT}, the same with {@code #ID}, or plain://. */
  static NodeAddress parse(String text) {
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
      case FOUND -> endpoint.toString();
      case PLAIN -> PLAIN + endpoint;
      case TLS -> TLS + endpoint + (key == null ? "" : "#" + key);
    };
  }
}

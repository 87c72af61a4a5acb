// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.outbound;

import com.linecorp.armeria.client.Endpoint;
import io.rhizome.node.base.outbound.OutboundException.Reason;
import java.net.MalformedURLException;
import java.net.URI;
import java.net.URL;
import java.util.Locale;

/**
 * The server that a URL names.
 *
 * @param host in lower case; an IPv6 address has brackets
 */
record ServerAddress(boolean tls, String host, int port) {
  static ServerAddress of(URI address) throws OutboundException {
    try {
      // Unlike URI, URL finds a host with an underscore, as containers have.
      URL url = address.toURL();
      if (url.getProtocol().matches("https?")) {
        ServerAddress server =
            new ServerAddress(
                url.getProtocol().equals("https"),
                url.getHost().toLowerCase(Locale.ROOT),
                url.getPort() < 0 ? url.getDefaultPort() : url.getPort());
        var _ = server.endpoint();
        return server;
      }
    } catch (MalformedURLException | IllegalArgumentException e) {
      // The message would quote the address, which may be secret.
    }
    throw new OutboundException(
        Reason.MISCONFIGURED,
        "the address must be http://HOST[:PORT]/PATH or https://HOST[:PORT]/PATH");
  }

  Endpoint endpoint() {
    return Endpoint.of(host, port);
  }

  String scheme() {
    return tls ? "https" : "http";
  }

  /** The host, and the port unless it is the usual one. */
  String authority() {
    return port == (tls ? 443 : 80) ? host : host + ":" + port;
  }
}

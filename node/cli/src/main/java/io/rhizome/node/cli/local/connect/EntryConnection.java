// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.connect;

import com.linecorp.armeria.client.ClientFactory;
import com.linecorp.armeria.client.Endpoint;
import com.linecorp.armeria.client.WebClient;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.RequestHeadersBuilder;
import com.linecorp.armeria.common.SessionProtocol;
import io.netty.resolver.DefaultAddressResolverGroup;
import io.rhizome.client.calls.NodeAddress;
import io.rhizome.client.entry.EntryPorts;
import io.rhizome.client.entry.EntryTransport;
import io.rhizome.node.cli.local.setup.MachineName;
import io.rhizome.node.keys.TlsProfile;
import java.time.Duration;

/**
 * The HTTP/2 connections to one entry's HTTP and gRPC ports. Adds the API key, which is sent only
 * after the handshake has verified the entry.
 */
final class EntryConnection {
  private static final String MACHINE = MachineName.ofThisHost();

  static final EntryTransport<EntryConnection> TRANSPORT =
      new EntryTransport<>() {
        @Override
        public String machineName() {
          return MACHINE;
        }

        @Override
        public boolean needsHttp() {
          return true;
        }

        @Override
        public EntryConnection open(EntryPorts ports) {
          return new EntryConnection(ports);
        }

        @Override
        public void close(EntryConnection connection) {
          var _ = connection.factory.closeAsync();
        }
      };

  /** Long enough for a handshake on a thin link. Probes notice a dead entry sooner. */
  private static final Duration CONNECT_LIMIT = Duration.ofSeconds(15);

  /** An unused connection is closed before a NAT forgets it, as probes do not pass through it. */
  private static final Duration IDLE_LIMIT = Duration.ofSeconds(100);

  private final String apiKey;
  private final ClientFactory factory;
  private final WebClient http;
  private final WebClient grpc;

  private EntryConnection(EntryPorts ports) {
    apiKey = ports.credentials().apiKey();
    factory =
        ClientFactory.builder()
            .connectTimeout(CONNECT_LIMIT)
            .idleTimeout(IDLE_LIMIT)
            .addressResolverGroupFactory(loops -> DefaultAddressResolverGroup.INSTANCE)
            .tlsCustomizer(tls ->
                tls.protocols(TlsProfile.PROTOCOL)
                    .endpointIdentificationAlgorithm("HTTPS")
                    .trustManager(ports.credentials().trustFor(ports.grpc())))
            .build();
    http = client(ports, ports.httpPort(), ports.httpTls());
    grpc =
        client(
            ports,
            ports.grpc().endpoint().port(),
            ports.grpc().transport() == NodeAddress.Transport.TLS);
  }

  private WebClient client(EntryPorts ports, int port, boolean tls) {
    // Without a key, a node refuses host names that it does not know. Only a CA's check needs one.
    boolean named = !apiKey.isEmpty() || (tls && ports.grpc().key() == null);
    Endpoint endpoint =
        Endpoint.of(named ? ports.grpc().endpoint().host() : ports.ip().getHostAddress(), port);
    return WebClient.builder(
            tls ? SessionProtocol.H2 : SessionProtocol.H2C,
            endpoint.hasIpAddr() ? endpoint : endpoint.withIpAddr(ports.ip().getHostAddress()))
        .factory(factory)
        .responseTimeoutMillis(0)
        .writeTimeoutMillis(0)
        .maxResponseLength(0)
        .build();
  }

  HttpResponse send(HttpRequest request, boolean isGrpc) {
    RequestHeadersBuilder headers = request.headers().toBuilder();
    if (!apiKey.isEmpty()) {
      headers.set(HttpHeaderNames.AUTHORIZATION, "Bearer " + apiKey);
    }
    return (isGrpc ? grpc : http).execute(request.withHeaders(headers));
  }
}

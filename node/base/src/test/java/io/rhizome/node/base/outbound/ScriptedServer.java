// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.outbound;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.rhizome.node.keys.MeshAuthority;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;

/** A server on loopback that records its requests, and answers 200 unless a test says otherwise. */
final class ScriptedServer implements AutoCloseable {
  final List<HttpExchange> requests = new CopyOnWriteArrayList<>();
  volatile HttpHandler answer = exchange -> exchange.sendResponseHeaders(200, -1);

  private final HttpServer server;

  private ScriptedServer(HttpServer server, String address) throws IOException {
    this.server = server;
    server.bind(new InetSocketAddress(address, 0), 0);
    server.createContext(
        "/",
        exchange -> {
          try (exchange) {
            var _ = exchange.getRequestBody().readAllBytes();
            requests.add(exchange);
            answer.handle(exchange);
          }
        });
    server.start();
  }

  static ScriptedServer plain() throws IOException {
    return new ScriptedServer(HttpServer.create(), "127.0.0.1");
  }

  /** Starts a server whose certificate, for 127.0.0.1 only, the authority in a directory signs. */
  static ScriptedServer tls(Path authority, String address)
      throws IOException, GeneralSecurityException {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
    generator.initialize(256);
    KeyPair key = generator.generateKeyPair();
    String pem =
        MeshAuthority.loadOrCreate(authority).certify(key.getPublic(), List.of(), Instant.now());
    Certificate certificate =
        CertificateFactory.getInstance("X.509")
            .generateCertificate(new ByteArrayInputStream(pem.getBytes(StandardCharsets.UTF_8)));
    KeyStore store = KeyStore.getInstance("JKS");
    store.load(null, null);
    store.setKeyEntry("server", key.getPrivate(), new char[0], new Certificate[] {certificate});
    KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    keys.init(store, new char[0]);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(keys.getKeyManagers(), null, null);
    HttpsServer server = HttpsServer.create();
    server.setHttpsConfigurator(new HttpsConfigurator(context));
    return new ScriptedServer(server, address);
  }

  /** Returns the certificate of the authority in a directory, and creates it if there is none. */
  static String ca(Path authority) throws IOException {
    var _ = MeshAuthority.loadOrCreate(Files.createDirectories(authority));
    return Files.readString(authority.resolve(MeshAuthority.CERTIFICATE_FILE));
  }

  int port() {
    return server.getAddress().getPort();
  }

  URI url(String path) {
    return URI.create(
        (server instanceof HttpsServer ? "https" : "http")
            + "://"
            + server.getAddress().getHostString()
            + ":"
            + port()
            + path);
  }

  @Override
  public void close() {
    server.stop(0);
  }
}

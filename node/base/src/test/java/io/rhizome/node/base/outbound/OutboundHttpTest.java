// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.outbound;

import static io.rhizome.node.Patience.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.base.runtime.TestRuntimes;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class OutboundHttpTest {

  private static final InstantSource CLOCK =
      InstantSource.fixed(Instant.parse("2030-01-01T00:00:00Z"));

  private final List<AutoCloseable> opened = new ArrayList<>();
  private OutboundHttp http = client(Map.of());

  @TempDir Path dir;

  @AfterEach
  void close() throws Exception {
    for (AutoCloseable one : opened) {
      one.close();
    }
  }

  private <T extends AutoCloseable> T open(T one) {
    opened.add(one);
    return one;
  }

  private OutboundHttp client(Map<String, String> environment) {
    return open(new OutboundHttp(environment, TestRuntimes.withWall(CLOCK)));
  }

  private PostResponse post(URI url, String ca) throws Exception {
    return http.post(new HttpTarget(url, ca, Map.of()), "text/plain", new byte[] {1}, LIMIT);
  }

  /** Posts to a server that answers with exactly this text. */
  private PostResponse postAnsweredWith(String response) throws Exception {
    ServerSocket server = open(new ServerSocket(0, 1, InetAddress.getLoopbackAddress()));
    var _ =
        CompletableFuture.runAsync(() -> {
          try (Socket socket = server.accept()) {
            int read = 0;
            while (read != 1 && read >= 0) {
              read = socket.getInputStream().read();
            }
            socket.getOutputStream().write(response.getBytes(StandardCharsets.UTF_8));
          } catch (IOException e) {
            throw new AssertionError(e);
          }
        });
    return post(URI.create("http://127.0.0.1:" + server.getLocalPort()), "");
  }

  private Duration retryAfter(String headers) throws Exception {
    return postAnsweredWith("HTTP/1.1 503 Busy\r\n" + headers + "\r\nContent-Length: 0\r\n\r\n")
        .retryAfter();
  }

  @Test
  void sendsTheAddressUnchanged() throws Exception {
    ScriptedServer server = open(ScriptedServer.plain());
    String path = "/a//b%2fc/../%7e:d?sig=x%2By%3d+z&e=%41";

    assertThat(post(server.url(path + "#part"), "").accepted()).isTrue();

    assertThat(server.requests.get(0).getRequestURI()).hasToString(path);
    assertThat(server.requests.get(0).getRequestHeaders())
        .containsEntry("Host", List.of("127.0.0.1:" + server.port()))
        .containsEntry("Content-length", List.of("1"))
        .containsEntry("Content-type", List.of("text/plain"));
  }

  @Test
  void writesTheNamesOfHeadersInTheirUsualCase() {
    assertThat(OutboundHttp.capitalize("idempotency-key")).isEqualTo("Idempotency-Key");
  }

  @Test
  void readsRetryAfterInBothForms() throws Exception {
    String until = "Retry-After: Tue, 01 Jan 2030 00:02:00 GMT";
    assertThat(retryAfter("Retry-After: 7")).hasSeconds(7);
    assertThat(retryAfter(until)).hasMinutes(2);
    assertThat(retryAfter(until + "\r\nDate: Tue, 01 Jan 2030 00:01:30 GMT")).hasSeconds(30);
    assertThat(retryAfter("Retry-After: Mon, 31 Dec 2029 00:00:00 GMT")).isZero();
    assertThat(retryAfter("Retry-After: soon")).isZero();
    assertThat(retryAfter("Retry-After: " + "9".repeat(30))).isGreaterThan(Duration.ofDays(365));
  }

  @Test
  void keepsTheStatusOfAnAnswerThatBreaksOff() throws Exception {
    assertThat(postAnsweredWith("HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nok").status())
        .isEqualTo(200);
    assertThat(postAnsweredWith("HTTP/1.1 103 Hints\r\n\r\nHTTP/1.0 202 OK\r\n\r\nok").body())
        .asString()
        .isEqualTo("ok");
  }

  @Test
  void keepsOnlyTheStartOfAnEndlessAnswer() throws Exception {
    ScriptedServer server = open(ScriptedServer.plain());
    server.answer =
        exchange -> {
          exchange.sendResponseHeaders(400, 0);
          while (true) {
            exchange.getResponseBody().write(new byte[8192]);
          }
        };

    PostResponse answer = post(server.url("/"), "");

    assertThat(answer.status()).isEqualTo(400);
    assertThat(answer.body()).hasSize(64 << 10);
  }

  @Test
  void streamsABodyBeyondTheLibrarysLimit() throws Exception {
    ScriptedServer server = open(ScriptedServer.plain());
    server.answer =
        exchange -> {
          exchange.getResponseHeaders().set("Link", "x".repeat(20_000));
          exchange.sendResponseHeaders(200, 32 << 20);
          for (int i = 0; i < 512; i++) {
            exchange.getResponseBody().write(new byte[64 << 10]);
          }
        };

    try (IncomingResponse response =
        http.get(new HttpTarget(server.url("/"), "", Map.of()), LIMIT)) {
      assertThat(response.transferTo(OutputStream.nullOutputStream())).isEqualTo(32 << 20);
    }
  }

  @Test
  @Tag("slow")
  void givesUpOnASilentServer() throws Exception {
    ServerSocket silent = open(new ServerSocket(0, 1, InetAddress.getLoopbackAddress()));
    HttpTarget target =
        new HttpTarget(URI.create("http://127.0.0.1:" + silent.getLocalPort()), "", Map.of());

    assertThatThrownBy(() -> http.post(target, "text/plain", new byte[1], Duration.ofMillis(200)))
        .hasMessageStartingWith("no answer within");
  }

  @Test
  void keepsAnInvalidHeaderOutOfItsError() throws Exception {
    HttpTarget target =
        new HttpTarget(open(ScriptedServer.plain()).url("/"), "", Map.of("Key", "se\ncret"));

    assertThatThrownBy(() -> http.post(target, "text/plain", new byte[1], LIMIT))
        .hasMessage("the header Key is not valid")
        .hasNoCause();
  }

  @Test
  void trustsACaOnlyForTheRequestThatNamesIt() throws Exception {
    String ca = ScriptedServer.ca(dir);
    URI url = open(ScriptedServer.tls(dir, "127.0.0.1")).url("/?token=secret");

    assertThat(post(url, ca).accepted()).isTrue();
    for (String other : List.of("", ScriptedServer.ca(dir.resolve("other")))) {
      assertThatThrownBy(() -> post(url, other))
          .hasMessageStartingWith("no trusted authority has signed")
          .hasMessageNotContaining("secret")
          .hasNoCause();
    }
  }

  @Test
  void refusesACertificateForAnotherHost() throws Exception {
    String ca = ScriptedServer.ca(dir);
    ScriptedServer server = open(ScriptedServer.tls(dir, "127.0.0.2"));

    assertThatThrownBy(() -> post(server.url("/"), ca))
        .hasMessageContaining("not valid for this host name");
    assertThat(server.requests).isEmpty();
  }

  @Test
  void trustsTheAuthoritiesThatTheEnvironmentNames() throws Exception {
    String ca = ScriptedServer.ca(dir);
    URI url = open(ScriptedServer.tls(dir, "127.0.0.1")).url("/");
    Path certificates = Files.createDirectory(dir.resolve("certs"));
    Path file = Files.writeString(certificates.resolve("0a1b2c3d.0"), ca);

    http = client(Map.of("SSL_CERT_FILE", file.toString()));
    assertThat(post(url, "").accepted()).isTrue();
    http = client(Map.of("SSL_CERT_DIR", certificates.toString(), "SSL_CERT_FILE", "missing"));
    assertThat(post(url, "").accepted()).isTrue();
  }

  @Test
  void readsTheSystemsBundleAgainWhenItChanges() throws Exception {
    Path bundle =
        Files.writeString(
            dir.resolve("bundle.crt"),
            "# comment\n-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n"
                + ScriptedServer.ca(dir.resolve("first")));
    Authorities authorities = new Authorities(Map.of(), List.of(bundle.toString()));
    String added = ScriptedServer.ca(dir.resolve("added"));
    assertThat(authorities.certificates(""))
        .containsAll(authorities.certificates(ScriptedServer.ca(dir.resolve("first"))))
        .doesNotContainAnyElementsOf(authorities.certificates(added));

    Files.writeString(bundle, Files.readString(bundle) + added);

    assertThat(authorities.certificates("")).containsAll(authorities.certificates(added));
  }

  @Test
  void sendsAPlainRequestToTheProxyWithoutResolvingItsHost() throws Exception {
    ScriptedServer proxy = open(ScriptedServer.plain());
    http = client(Map.of("http_proxy", "me:p%40s+s@localhost:" + proxy.port()));

    assertThat(post(URI.create("http://my_pager.invalid/hook?a=b"), "").accepted()).isTrue();

    assertThat(proxy.requests.get(0).getRequestURI())
        .hasToString("http://my_pager.invalid/hook?a=b");
    assertThat(proxy.requests.get(0).getRequestHeaders())
        .containsEntry("Host", List.of("my_pager.invalid"))
        .containsEntry("Proxy-authorization", List.of("Basic bWU6cEBzK3M="));
  }
}

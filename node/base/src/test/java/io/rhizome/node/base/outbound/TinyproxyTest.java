// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.outbound;

import static io.rhizome.node.Patience.LIMIT;
import static io.rhizome.node.Patience.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.rhizome.node.base.runtime.NodeRuntime;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The client behind a real proxy that wants a password and allows CONNECT to one port only. */
class TinyproxyTest {
  private static final Path PROGRAM = Path.of("/usr/bin/tinyproxy");

  private ScriptedServer plain;
  private ScriptedServer secure;
  private @Nullable Process proxy;
  private int port;
  private String ca;

  @TempDir Path dir;

  @BeforeEach
  void start() throws Exception {
    ca = ScriptedServer.ca(dir);
    plain = ScriptedServer.plain();
    secure = ScriptedServer.tls(dir, "127.0.0.1");
    assumeTrue(Files.isExecutable(PROGRAM), "tinyproxy is not installed");
    try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      port = free.getLocalPort();
    }
    Path settings =
        Files.writeString(
            dir.resolve("tinyproxy.conf"),
            "Listen 127.0.0.1\nPort %d\nConnectPort %d\nBasicAuth me s3cret\nLogLevel Info\n"
                .formatted(port, secure.port()));
    proxy =
        new ProcessBuilder(PROGRAM.toString(), "-d", "-c", settings.toString())
            .redirectErrorStream(true)
            .redirectOutput(dir.resolve("log").toFile())
            .start();
    await().until(() -> log().contains("Accepting connections"));
  }

  @AfterEach
  void stop() {
    plain.close();
    secure.close();
    if (proxy != null) {
      proxy.destroyForcibly().onExit().join();
    }
  }

  private String log() throws IOException {
    return Files.readString(dir.resolve("log"));
  }

  private OutboundHttp client(String login, String exempt) {
    String url = "http://" + login + "localhost:" + port;
    return new OutboundHttp(
        Map.of("HTTP_PROXY", url, "HTTPS_PROXY", url, "NO_PROXY", exempt), NodeRuntime.system());
  }

  private int post(OutboundHttp http, URI url) throws Exception {
    return http.post(new HttpTarget(url, ca, Map.of()), "text/plain", new byte[1], LIMIT).status();
  }

  @Test
  void postsThroughTheProxyAndKeepsItsPasswordFromTheServers() throws Exception {
    try (OutboundHttp http = client("me:s3cret@", "")) {
      for (int i = 0; i < 20; i++) {
        assertThat(post(http, plain.url("/hook"))).isEqualTo(200);
        assertThat(post(http, secure.url("/hook"))).isEqualTo(200);
      }
    }

    assertThat(log())
        .contains("POST " + plain.url("/hook"))
        .containsOnlyOnce("CONNECT 127.0.0.1:" + secure.port());
    for (ScriptedServer server : List.of(plain, secure)) {
      assertThat(server.requests)
          .hasSize(20)
          .noneMatch(request -> request.getRequestHeaders().containsKey("Proxy-Authorization"));
    }
  }

  @Test
  void passesTheProxyByForAnExemptHost() throws Exception {
    try (OutboundHttp http = client("", "127.0.0.0/8")) {
      assertThat(post(http, plain.url("/"))).isEqualTo(200);
      assertThat(post(http, secure.url("/"))).isEqualTo(200);
    }
  }

  @Test
  void saysThatTheProxyWantsAPassword() {
    try (OutboundHttp http = client("", "")) {
      assertThatThrownBy(() -> post(http, plain.url("/")))
          .hasMessageContaining("wants a password; set HTTP_PROXY to");
      assertThatThrownBy(() -> post(http, secure.url("/")))
          .hasMessageContaining("wants a password; set HTTPS_PROXY to");
    }
  }

  @Test
  void keepsARejectedPasswordOutOfTheError() {
    try (OutboundHttp http = client("me:mistyped@", "")) {
      assertThatThrownBy(() -> post(http, secure.url("/")))
          .hasMessageContaining("rejects the password")
          .hasMessageNotContaining("mistyped")
          .hasNoCause();
    }
  }

  @Test
  void namesTheProxyThatRefusesOrIsGone() {
    try (OutboundHttp http = client("me:s3cret@", "")) {
      assertThatThrownBy(() -> post(http, URI.create("https://127.0.0.1:" + plain.port())))
          .hasMessageStartingWith(
              "the proxy localhost:" + port + " refuses the connection with status 403");

      stop();
      for (ScriptedServer server : List.of(plain, secure)) {
        assertThatThrownBy(() -> post(http, server.url("/")))
            .hasMessageStartingWith("cannot connect through the proxy localhost:" + port)
            .hasMessageContaining("NO_PROXY");
      }
    }
  }
}

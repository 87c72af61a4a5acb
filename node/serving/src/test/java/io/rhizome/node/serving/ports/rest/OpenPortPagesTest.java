// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.server.Server;
import com.linecorp.armeria.server.ServerBuilder;
import io.rhizome.node.policy.access.Access;
import io.rhizome.node.policy.access.PortAuthenticator;
import io.rhizome.node.policy.access.TestPolicy;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the checks of {@code Host} and {@code Origin} at a port that is not bound to loopback. */
final class OpenPortPagesTest {
  private static final String OK = "HTTP/1.1 200";
  private static final String FORBIDDEN = "HTTP/1.1 403";

  private final TestPolicy policy = new TestPolicy(0);
  private Server server;

  private void setClients(String clients) {
    policy.put("Mesh", "mesh", "{\"clients\":\"%s\"}".formatted(clients));
  }

  @BeforeEach
  void start() {
    ServerBuilder builder =
        Server.builder()
            .http(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .service("/", (ctx, request) -> HttpResponse.of("served"));
    OriginGuard.addTo(
        builder,
        new RestServer.Settings(
            Duration.ZERO, 1, List.of("https://app.example"), "own.example"::equals, null),
        new PortAuthenticator(Access.watching(policy.store(), "", () -> 0, () -> 0), true));
    server = builder.build();
    server.start().join();
  }

  @AfterEach
  void stop() {
    server.close();
  }

  private String call(String host, String... headers) throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.activeLocalPort())) {
      String request =
          "GET / HTTP/1.1\r\nHost: %s\r\nConnection: close\r\n%s\r\n\r\n"
              .formatted(host, String.join("\r\n", headers));
      socket.getOutputStream().write(request.getBytes(UTF_8));
      return readResponse(socket.getInputStream());
    }
  }

  /** Stops at the end of the body, because the server closes the connection only seconds later. */
  private static String readResponse(InputStream in) throws IOException {
    StringBuilder head = new StringBuilder();
    while (head.indexOf("\r\n\r\n") < 0) {
      int next = in.read();
      assertThat(next).as("the byte after '%s'", head).isNotNegative();
      head.append((char) next);
    }
    Matcher length = Pattern.compile("(?i)content-length: (\\d+)").matcher(head);
    byte[] body =
        length.find() ? in.readNBytes(Integer.parseInt(length.group(1))) : in.readAllBytes();
    return head + new String(body, UTF_8);
  }

  @Test
  void refusesAForeignHostOrOriginWithoutAKeyAndNamesTheRemedy() throws IOException {
    setClients("open");
    assertThat(call("rebound.example:8000", "Origin: http://rebound.example:8000"))
        .startsWith(FORBIDDEN)
        .contains("add 'http://rebound.example:8000' to its setting http.corsOrigins");
    assertThat(call("a.local.example", "Authorization: Bearer ollama")).startsWith(FORBIDDEN);
    assertThat(call("127.0.0.1:8000", "Origin: https://site.example"))
        .startsWith(FORBIDDEN)
        .contains("http.corsOrigins");
    assertThat(call("rebound.example", "Authorization: Bearer rzk1.a.b")).startsWith(OK);
  }

  @Test
  void answersToAddressesOwnNamesAndNamesThatNobodyCanRegister() throws IOException {
    setClients("open");
    for (String host :
        List.of(
            "localhost:8010",
            "10.1.2.3:8000",
            "[fd00::1]:8000",
            "node-1:8000",
            "rhizome.ai.svc",
            "rhizome.ai.svc.cluster.local",
            "OWN.example:8000",
            "app.example")) {
      assertThat(call(host)).as(host).startsWith(OK);
      assertThat(call(host, "Origin: https://" + host)).as("the console at " + host).startsWith(OK);
    }
    assertThat(call("node-1", "Origin: https://app.example")).startsWith(OK);
  }

  @Test
  void leavesAPortThatRequiresKeysToThem() throws IOException {
    setClients("keys");
    assertThat(call("any.example")).startsWith(OK);
  }
}

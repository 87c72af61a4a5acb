// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.home;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.it.Checkout;
import io.rhizome.it.engine.MockEngine;
import io.rhizome.it.wan.WanBed;
import io.rhizome.it.wan.WanLink;
import io.rhizome.it.wan.WanSite;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A phone, a container and the manual's nginx reach a node that {@code rhizome up} has founded. */
final class DevicesIT {
  private static final Duration LIMIT = Duration.ofMinutes(3);
  private static final String BRIDGE = "172.17.0.1";

  @TempDir static Path dir;
  private static WanBed bed;
  private static MockEngine engine;
  private static HomeMachine desktop;
  private static HomeMachine phone;

  @BeforeAll
  static void start() throws IOException, InterruptedException {
    WanBed.missing().ifPresent(Assumptions::abort);
    bed = WanBed.open();
    WanSite network = bed.addNatSite("home", WanLink.UNSHAPED);
    Path installation = Checkout.find().distribution();
    desktop = new HomeMachine(network.addHost(), dir.resolve("desktop"), installation);
    phone = new HomeMachine(network.addHost(), dir.resolve("phone"), installation);
    // Slow tokens show whether a proxy collects them.
    engine = MockEngine.start("models=talk", "stepMillis=500");
    desktop.host().offer(11434, engine.port());
    shell(
        desktop,
        "ip link add docker0 type bridge; ip addr add "
            + BRIDGE
            + "/16 dev docker0; ip link set docker0 up");
    desktop.type("rhizome up --set http.containers=true").read("(rhizome join \\S+)");
    Awaitility.await()
        .atMost(LIMIT)
        .pollInterval(Duration.ofSeconds(1))
        .until(() -> shell(desktop, "curl -s http://127.0.0.1:8000/v1/models").contains("talk"));
  }

  @AfterAll
  static void stop() {
    if (desktop != null) {
      desktop.killPrograms();
      engine.close();
      bed.close();
    }
  }

  private static String shell(HomeMachine machine, String line)
      throws IOException, InterruptedException {
    return machine.run("PATH=" + System.getenv("PATH") + ":/usr/sbin", "sh", "-c", line).out();
  }

  private static String status(HomeMachine machine, String arguments)
      throws IOException, InterruptedException {
    return shell(machine, "curl -sk -o /dev/null -w '%{http_code} %{redirect_url}' " + arguments)
        .strip();
  }

  @Test
  void aContainerNeedsNeitherTlsNorAKeyButTheLanDoes() throws Exception {
    String fromBridge = "--interface " + BRIDGE + " http://" + BRIDGE + ":8000/v1/models";
    assertThat(status(desktop, fromBridge)).isEqualTo("200");
    assertThat(status(desktop, fromBridge + " -H 'Host: host.docker.internal:8000'"))
        .isEqualTo("200");
    assertThat(status(desktop, fromBridge + " -H 'Host: rebound.example'")).isEqualTo("403");
    assertThat(status(desktop, fromBridge + " -H 'X-Real-IP: 192.0.2.1'")).isEqualTo("401");

    String lan = desktop.host().address() + ":8000/";
    assertThat(status(phone, "http://" + lan + "v1/models")).isEqualTo("400");
    assertThat(status(phone, "https://" + lan + "v1/models")).isEqualTo("401");
    assertThat(status(phone, "-H 'Accept: text/html' http://" + lan))
        .isEqualTo("307 https://" + lan);
  }

  @Test
  void thePhonesKeyWorksAtTheNodeAndThroughTheManualsNginx() throws Exception {
    String printed = desktop.run("rhizome", "key", "create", "phone", "--qr").orThrow().out();
    Matcher link = Pattern.compile("(https://\\S+/)#/sign-in\\?key=(\\S+)").matcher(printed);
    assertThat(link.find()).as(printed).isTrue();
    assertThat(printed).contains("█▀▀▀▀▀█");
    String key = " -H 'Authorization: Bearer " + link.group(2) + "' ";
    assertThat(status(phone, key + link.group(1) + "v1/models")).isEqualTo("200");

    startNginx();
    String proxy = "https://" + desktop.host().address() + "/v1/";
    Awaitility.await().atMost(LIMIT).until(() -> status(phone, proxy + "models").equals("401"));
    String chat =
        "{\"model\":\"talk\",\"stream\":true,\"max_tokens\":1000,\"messages\":[{\"role\":\"user\",\"content\":\"Hi\"}]}";
    String stream = "curl -skN" + key + proxy + "chat/completions -d '" + chat + "'";
    // The first read of an unbuffered stream has one or two events. nginx would hold back 4 kB.
    assertThat(shell(phone, stream + " | dd bs=64k count=1"))
        .startsWith("data: ")
        .hasSizeLessThan(3_000);
  }

  /** Only its account tells a proxy without forwarding headers from a person's program. */
  @Test
  void theClientsOfNginxNeedKeysAtBothPortsWithOrWithoutHeaders() throws Exception {
    String printed = desktop.run("rhizome", "key", "create", "proxied").orThrow().out();
    Matcher created = Pattern.compile("rzk1\\S+").matcher(printed);
    assertThat(created.find()).as(printed).isTrue();
    String key = "-H 'Authorization: Bearer " + created.group() + "' ";
    String servers =
        """
        server { listen 127.0.0.1:%d; location / { proxy_pass http://127.0.0.1:8000; %s } }
        server { listen 127.0.0.1:%d http2; location / { grpc_pass 127.0.0.1:8001; %s } }
        """;
    String header = "_set_header X-Forwarded-For $remote_addr;";
    runNginx("bare", "user nobody nogroup;", servers.formatted(8100, "", 8101, ""));
    runNginx(
        "own",
        "master_process off;",
        servers.formatted(8200, "proxy" + header, 8201, "grpc" + header));

    for (int port : new int[] {8100, 8200}) {
      String models = "http://127.0.0.1:" + port + "/v1/models";
      Awaitility.await().atMost(LIMIT).until(() -> !status(desktop, models).equals("000"));
      assertThat(status(desktop, models)).isEqualTo("401");
      assertThat(status(desktop, key + models)).isEqualTo("200");
      assertThat(listByGrpc(port + 1, "")).contains("grpc-status: 16", "needs an API key");
      assertThat(listByGrpc(port + 1, key)).contains("grpc-status: 0");
    }
    assertThat(listByGrpc(8001, "")).contains("grpc-status: 0");
  }

  /** A refusal may end the stream before curl has sent its body, and curl then prints nothing. */
  private static String listByGrpc(int port, String arguments) {
    return Awaitility.await()
        .atMost(LIMIT)
        .until(() -> tryToListByGrpc(port, arguments), headers -> !headers.isEmpty());
  }

  private static String tryToListByGrpc(int port, String arguments) throws Exception {
    return shell(
        desktop,
        "head -c 5 /dev/zero | curl -s --http2-prior-knowledge -D - -o /dev/null --data-binary @- -H 'Content-Type: application/grpc' -H 'TE: trailers' %shttp://127.0.0.1:%d/inference.GRPCInferenceService/RepositoryIndex"
            .formatted(arguments, port));
  }

  @Test
  void aPersonNeedsNoKeyAndMayDeleteModelsButASystemServiceNeedsOne() throws Exception {
    String curl = " --clear-groups --regid 65534 curl -s -o /dev/null -w '%{http_code}' ";
    String delete = "-X DELETE http://127.0.0.1:8000/api/delete -d '{\"model\":\"none\"}'";

    assertThat(shell(desktop, "setpriv --reuid 33" + curl + "http://127.0.0.1:8000/api/tags"))
        .isEqualTo("401");
    assertThat(shell(desktop, "setpriv --reuid 33" + curl + delete)).isEqualTo("401");
    assertThat(shell(desktop, "setpriv --reuid 1000" + curl + delete)).isEqualTo("404");
  }

  private static void startNginx() throws IOException, InterruptedException {
    String manual = Files.readString(Checkout.find().root().resolve("docs/reference/access.md"));
    Matcher block = Pattern.compile("```nginx\n(.*?)```", Pattern.DOTALL).matcher(manual);
    assertThat(block.find()).isTrue();
    shell(
        desktop,
        "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=ai -keyout ai.key -out ai.pem");
    runNginx(
        "manual",
        "master_process off;",
        block.group(1).replace("/etc/ssl", desktop.home().toString()));
  }

  private static void runNginx(String name, String settings, String servers) throws IOException {
    Files.writeString(
        desktop.home().resolve(name + ".conf"),
        "daemon off; %s pid %s.pid; events {} http { access_log off; %s }"
            .formatted(settings, name, servers));
    desktop.type("/usr/sbin/nginx -e stderr -p %s -c %s.conf".formatted(desktop.home(), name));
  }
}

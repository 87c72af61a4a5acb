// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.Test;

/** Reports and events on real nodes: a site goes away, and the other one tells what happened. */
final class ReportsIT {
  private static final int HOLDER = 1;
  private static final int ENTRY = 2;

  private final HttpClient http = HttpClient.newHttpClient();

  @Test
  void tellsWhichSiteWasAwayAndWhichRequestsFailedEvenAfterARestart() throws Exception {
    try (LocalMesh mesh =
        LocalMesh.create(
            Checkout.find(), 2, List.of("ship:eu", "port:eu"), PortPlan.free(2, new Random()))) {
      mesh.useQuickJit();
      mesh.startAll();
      mesh.awaitMembers();
      mesh.pushImageDigits(HOLDER);
      mesh.awaitHolders("digits", 1);
      for (int i = 0; i < 3; i++) {
        assertThat(infer(mesh)).isEqualTo(200);
      }
      eventually(
          () ->
              assertThat(mesh.ask(HOLDER, "status", "--region", "eu").orThrow().out())
                  .contains("3 requests, 0 failed")
                  .containsPattern("digits +3 +0 +[0-9.]+ m?s")
                  .containsPattern("port -> ship +3 +0"));

      mesh.node(HOLDER).kill();
      eventually(() -> assertThat(get(mesh, "/admin/v1/events?kind=site")).contains("site-away"));
      assertThat(infer(mesh)).isNotEqualTo(200);
      mesh.node(ENTRY).terminate();
      mesh.node(ENTRY).awaitExit(Duration.ofMinutes(1));
      mesh.node(ENTRY).start();
      mesh.node(ENTRY).awaitReady(Duration.ofMinutes(2));

      assertThat(mesh.ask(ENTRY, "events").orThrow().out())
          .containsOnlyOnce("node node-1 at site ship stopped answering")
          .containsOnlyOnce("site ship is away");
      eventually(
          () ->
              assertThat(get(mesh, "/admin/v1/reports?live=true&from_millis=1"))
                  .containsPattern("\"succeeded\":3,\"failed\":\\{\"[a-z_]+\":1"));
      assertThat(mesh.ask(ENTRY, "status", "--mesh", "--since", "1h").orThrow().out())
          .contains("4 requests, 1 failed; some reports are missing")
          .containsPattern("port +digits +1 [a-z_]+\n")
          .containsPattern("ship +the site is away");
      assertThat(get(mesh, "/metrics/mesh"))
          .contains("rhizome_site_nodes{region=\"eu\",site=\"ship\",state=\"absent\"} 1.0");
      assertThat(get(mesh, "/admin/v1/reports?region=us")).contains("the mesh has eu");
    }
  }

  private static void eventually(ThrowingRunnable check) {
    await().atMost(Duration.ofMinutes(2)).pollInterval(Duration.ofMillis(500)).untilAsserted(check);
  }

  private static HttpRequest.Builder to(LocalMesh mesh, String path) {
    return HttpRequest.newBuilder(
        URI.create("http://127.0.0.1:" + mesh.node(ENTRY).httpPort() + path));
  }

  private String get(LocalMesh mesh, String path) throws Exception {
    return http.send(to(mesh, path).build(), HttpResponse.BodyHandlers.ofString()).body();
  }

  private int infer(LocalMesh mesh) throws Exception {
    HttpRequest request =
        to(mesh, "/v2/models/digits/infer")
            .POST(HttpRequest.BodyPublishers.ofFile(Checkout.find().sevenImage()))
            .build();
    return http.send(request, HttpResponse.BodyHandlers.discarding()).statusCode();
  }
}

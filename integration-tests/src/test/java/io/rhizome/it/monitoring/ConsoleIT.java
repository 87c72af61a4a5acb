// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.monitoring;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.rhizome.it.BrowserScripts;
import io.rhizome.it.Checkout;
import io.rhizome.it.LocalMesh;
import io.rhizome.it.PortPlan;
import io.rhizome.it.engine.MockEngine;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Runs {@code console.test.mjs} against three nodes. Node 1 serves the console, node 2 holds an
 * image, a text and a language model, and node 3 holds a slow model. The script attaches a spare
 * engine, and adds and removes a fourth node.
 */
@Isolated("Chromium takes so much CPU that nodes of other tests miss their time limits")
final class ConsoleIT {
  private static final Checkout CHECKOUT = Checkout.find();
  private static final List<String> SITES = List.of("office", "lab", "field");

  @Test
  void worksInABrowser(@TempDir Path scratch) throws Exception {
    if (!BrowserScripts.areAvailable()) {
      System.out.println("SKIPPED ConsoleIT: " + BrowserScripts.UNAVAILABLE);
      Assumptions.abort(BrowserScripts.UNAVAILABLE);
    }
    PortPlan ports = PortPlan.free(4, new Random());
    try (MockEngine spare = MockEngine.start("models=tiny:1b", "stepMillis=0");
        MockEngine engine = MockEngine.start("models=talk", "stepMillis=0");
        LocalMesh mesh = LocalMesh.create(CHECKOUT, 3, SITES, ports)) {
      mesh.useQuickJit();
      mesh.node(2).setEnvironment("RHIZOME_ENGINES", engine.url());
      mesh.startAll();
      mesh.awaitMembers();
      pushModels(mesh);
      String viewer = operateWhenReady(mesh, "key", "create", "viewer", "--role", "viewer");
      String client = operateWhenReady(mesh, "key", "create", "client");
      Map<String, Object> setup =
          Map.of(
              "viewerKey", viewer,
              "clientKey", client,
              "operatorKey", mesh.operatorKey().toString(),
              "launcher", CHECKOUT.launcher().toString(),
              "nodeAddress", mesh.node(1).address(),
              "spareEngine", spare.url(),
              "sparePorts",
                  Map.of("api", ports.api(4), "http", ports.http(4), "mesh", ports.mesh(4)),
              "scratch", scratch.toString());
      String json = new ObjectMapper().writeValueAsString(setup);
      System.out.print(BrowserScripts.run(CHECKOUT, "console.test.mjs", mesh.node(1), json).out());
    }
  }

  private static void pushModels(LocalMesh mesh) throws Exception {
    Path sentiment = CHECKOUT.root().resolve("node/executor/src/test/resources/tasks/sentiment");
    mesh.pushImageDigits(2);
    mesh.operate(2, "model", "push", sentiment.toString(), "--name", "sentiment", "--truncate");
    mesh.pushBuiltInAs(3, "slow", "timer", "service_millis=150");
    List.of("digits", "sentiment", "slow").forEach(model -> mesh.awaitHolders(model, 1));
  }

  /** Repeats a command until the mesh has elected a leader, and returns its output. */
  private static String operateWhenReady(LocalMesh mesh, String... arguments) {
    return Awaitility.await()
        .atMost(Duration.ofSeconds(60))
        .until(() -> mesh.tryToOperate(1, arguments), command -> command.exit() == 0)
        .out()
        .strip();
  }
}

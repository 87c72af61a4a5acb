// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.monitoring;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpServer;
import io.rhizome.it.BrowserScripts;
import io.rhizome.it.Checkout;
import io.rhizome.it.LocalMesh;
import io.rhizome.it.NodeProcess;
import io.rhizome.it.PortPlan;
import io.rhizome.it.engine.MockEngine;
import io.rhizome.it.engine.OllamaServer;
import io.rhizome.it.sources.ProgramHost;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** Runs the scripts that use the console in Chromium, each against a mesh of its own. */
@Isolated("Chromium takes so much CPU that nodes of other tests miss their time limits")
final class ConsoleIT {
  private static final Checkout CHECKOUT = Checkout.find();
  private static final List<String> SITES = List.of("office", "lab", "field");

  @TempDir Path scratch;

  @BeforeEach
  void requireBrowser() {
    skipUnless(BrowserScripts.areAvailable(), BrowserScripts.UNAVAILABLE);
  }

  /**
   * Node 1 serves the console, node 2 holds an image, a text and a language model, and node 3 holds
   * a slow model. The script attaches a spare engine, and adds and removes a fourth node.
   */
  @Test
  void worksInABrowser() throws Exception {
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
      run(
          mesh,
          "console.test.mjs",
          Map.of(
              "viewerKey",
              viewer,
              "clientKey",
              client,
              "python",
              System.getenv().getOrDefault("RHIZOME_OPENAI_PYTHON", ""),
              "spareEngine",
              spare.url(),
              "sparePorts",
              Map.of("api", ports.api(4), "http", ports.http(4), "mesh", ports.mesh(4))));
    }
  }

  /** Node 2 has a slow engine and a video. The script kills all nodes in turn, and starts them. */
  @Test
  void worksByKeyboardOnAPhoneWhileNodesDie() throws Exception {
    skipUnless(ProgramHost.missing("ffmpeg").isEmpty(), "it needs ffmpeg");
    try (MockEngine engine = MockEngine.start("models=talk", "stepMillis=300");
        LocalMesh mesh = LocalMesh.create(CHECKOUT, 3, SITES, PortPlan.free(3, new Random()))) {
      mesh.useQuickJit();
      mesh.node(2).setEnvironment("RHIZOME_ENGINES", engine.url());
      ProgramHost.loopback(Files.createDirectories(mesh.node(2).directory().resolve("videos")))
          .run("ffmpeg", "-v error -f lavfi -i testsrc=size=320x240:rate=5:duration=2 clip.mkv");
      mesh.startAll();
      mesh.awaitMembers();
      mesh.pushImageDigits(2);
      operateWhenReady(mesh, "key", "create", "client");
      HttpServer switches = startSwitches(mesh);
      try {
        String url = "http://127.0.0.1:" + switches.getAddress().getPort();
        run(mesh, "tour.test.mjs", Map.of("switches", url, "engine", engine.url()));
      } finally {
        switches.stop(0);
      }
    }
  }

  /** Node 1 has a real Ollama with one model. The script attaches an empty one to node 2. */
  @Test
  void managesTheModelsOfARealOllama() throws Exception {
    skipUnless(OllamaServer.isInstalled(), OllamaServer.UNAVAILABLE);
    try (LocalMesh mesh = LocalMesh.create(CHECKOUT, 2);
        OllamaServer full = OllamaServer.in(mesh.directory(), "full");
        OllamaServer empty = OllamaServer.in(mesh.directory(), "empty")) {
      full.addInstalledModels();
      full.start(OllamaServer.program());
      empty.start(OllamaServer.program());
      mesh.useQuickJit();
      mesh.node(1).setEnvironment("RHIZOME_ENGINES", full.url());
      mesh.startAll();
      mesh.awaitMembers();
      operateWhenReady(mesh, "key", "create", "client");
      run(
          mesh,
          "ollama.test.mjs",
          Map.of("ollamas", List.of(full.url(), empty.url()), "program", OllamaServer.program()));
    }
  }

  private static void skipUnless(boolean possible, String why) {
    if (!possible) {
      System.out.println("SKIPPED ConsoleIT: " + why);
      Assumptions.abort(why);
    }
  }

  private void run(LocalMesh mesh, String script, Map<String, Object> more) throws Exception {
    Map<String, Object> setup = new HashMap<>(more);
    setup.put("operatorKey", mesh.operatorKey().toString());
    setup.put("launcher", CHECKOUT.launcher().toString());
    setup.put("nodeAddress", mesh.node(1).address());
    setup.put("scratch", scratch.toString());
    String json = new ObjectMapper().writeValueAsString(setup);
    System.out.print(BrowserScripts.run(CHECKOUT, script, mesh.node(1), json).out());
  }

  /** Starts a server at which {@code /kill?2} kills node 2, and {@code /start} starts all nodes. */
  private static HttpServer startSwitches(LocalMesh mesh) throws IOException {
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          try (exchange) {
            if (exchange.getRequestURI().getPath().equals("/kill")) {
              mesh.node(Integer.parseInt(exchange.getRequestURI().getQuery())).kill();
            } else {
              for (NodeProcess node : mesh.nodes()) {
                node.start();
              }
            }
            exchange.sendResponseHeaders(204, -1);
          }
        });
    server.start();
    return server;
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

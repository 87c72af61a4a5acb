// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.rhizome.simulator.cli.SimTool;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs routers in a real Python. {@code RHIZOME_GYMNASIUM_PYTHON} names one with Gymnasium. */
@Tag("slow")
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs a Unix shell")
class PythonRouterTest {
  private static final Duration LIMIT = Duration.ofMinutes(3);

  private static final String MESH =
      """
      kind: mesh
      duration: 5s
      warmUp: 10s
      tiers: {edge: {}, cloud: {}}
      sites: [{name: a}, {name: b}, {name: far, tier: cloud}]
      workload: {rate: 20, warmUp: 0s}
      policy: |
        {kind: Route, name: edge, spec: {models: "*", tiers: [edge]}}
      """;

  @TempDir Path directory;

  private String write(String name, String text) throws IOException {
    return Files.writeString(directory.resolve(name), text).toString();
  }

  /** Writes a router that starts a helper process, and notes both process ids. */
  private String router(String route) throws IOException {
    assumeTrue(
        Stream.of(System.getenv("PATH").split(":", -1))
            .anyMatch(folder -> Files.isExecutable(Path.of(folder, "python3"))),
        "python3 is not on the PATH");
    return write(
        "mine.py",
        """
        import os, pathlib, random, subprocess, sys, threading
        helper = subprocess.Popen(["tail", "-f", "/dev/null"])
        with open(pathlib.Path(__file__).with_name("pids"), "a") as pids:
            pids.write(f"{os.getpid()}\\n{helper.pid}\\n")
        class Router:
            def __init__(self, index=0):
                self.index = index
            def route(self, request, nodes):
                %s
        """
            .formatted(route));
  }

  private SimOutput run(String scenario, String router, String... options) throws IOException {
    Stream<String> always =
        Stream.of(write("scenario.yaml", scenario), "--router", router, "--json");
    return SimOutput.of(Stream.concat(always, Stream.of(options)).toArray(String[]::new));
  }

  private static List<String> hashes(SimOutput output) throws IOException {
    assertThat(output.status()).as(output.err()).isZero();
    return output.json().stream()
        .filter(line -> line.has("hash"))
        .map(line -> line.get("hash").asText())
        .toList();
  }

  @AfterEach
  void noProcessIsLeft() throws IOException {
    Path pids = directory.resolve("pids");
    for (String pid : Files.exists(pids) ? Files.readAllLines(pids) : List.<String>of()) {
      // A dead process that nobody has reaped has no command.
      await()
          .atMost(LIMIT)
          .pollDelay(Duration.ZERO)
          .until(() ->
              ProcessHandle.of(Long.parseLong(pid))
                  .flatMap(left -> left.info().command())
                  .isEmpty());
    }
  }

  @Test
  void aSeedRepeatsARandomRouterOnAnyNumberOfThreads() throws IOException {
    String router = router("return nodes[hash(str(random.random())) % len(nodes)]");

    assertThat(hashes(run(MESH, router, "--seeds=1..2", "--threads=1")))
        .hasSize(2)
        .doesNotHaveDuplicates()
        .isEqualTo(hashes(run(MESH, router, "--seeds=1..2", "--threads=2")));
  }

  @Test
  void requestsRunWhereTheRouterChoosesAmongTheAllowedNodes() throws IOException {
    String router = router("return max(node.name for node in nodes)");

    assertThat(hashes(run(MESH, router, "--csv=" + directory))).hasSize(1);
    assertThat(Files.readAllLines(directory.resolve("requests.csv")).stream().skip(1))
        .isNotEmpty()
        .allMatch(row -> row.contains(",b-1,b,"));
  }

  @Test
  void aRoutingScenarioSweepsTheRoutersParameters() throws IOException {
    String scenario =
        "{kind: routing, name: small, servers: 3, workers: 2, service: 50ms, load: 20%, warmUp: 1s, requests: 100}";
    String router = router("return str(request.decision % self.index)");

    assertThat(hashes(run(scenario, router, "--sweep=router.index=2,3")))
        .hasSize(2)
        .doesNotHaveDuplicates();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "return 1 / 0 | line 9, in route | ZeroDivisionError",
        "return ( | failed at its start | SyntaxError",
        "helper.kill(); os._exit(3) | exited with status 3 | decision 0",
        "print(0); return nodes[0] | printed '0' | file=sys.stderr",
        "while True: print('x' * 99, end='') | printed 'xxx | file=sys.stderr",
        "return None | route returned None | return one of",
        "return 'far-1' | chose 'far-1', which may not run | tier",
        "return sys.modules['rhizome_sim'].Choice('a-1', 'far-1') | chose 'far-1' | tier",
        "return sys.modules['rhizome_sim'].Choice('a-1', 'a-1') | its own backup | another node",
        "return 'nowhere' | chose 'nowhere' | a-1"
      })
  void aFaultEndsTheRunWithItsCause(String route, String fault, String detail) throws IOException {
    SimOutput output = run(MESH, router(route));

    assertThat(output.status()).isOne();
    assertThat(output.err()).contains(fault, detail, "replay it with").doesNotContain("io.rhizome");
  }

  @Test
  void aRouterInquiresProbesHasABackupAndLearnsOfFirstTokens() throws IOException {
    String router =
        write(
            "all.py",
            """
            import pathlib
            from rhizome_sim import Choice, Inquiry

            def note(event):
                with open(pathlib.Path(__file__).with_name("events"), "a") as events:
                    print(event, file=events)

            class Router:
                def inquire(self, request, nodes):
                    return Inquiry(["a-3"]) if request.decision == 0 else None

                def route(self, request, nodes):
                    for node in nodes:
                        if node.answered:
                            note(f"answer of {node.name}")
                    return Choice("a-2") if request.retry else Choice("a-1", backup="a-2", probe=["a-4"])

                def on_load(self, report):
                    note(f"{report.model} load of {report.node}")

                def on_outcome(self, outcome):
                    if not outcome.request.retry:
                        streamed = outcome.first_token_ms and outcome.first_token_ms < outcome.latency_ms / 2
                        note(f"{outcome.request.model} at {outcome.node.name}, {streamed}")
            """);
    String scenario =
        "{kind: mesh, warmUp: 10s, duration: 30s, sites: [{name: a, nodes: 4}], models: [m, {name: chat, engine: {}}],"
            + " workload: {rate: 15, zipf: 4, warmUp: 0s, via: a-1}}";

    assertThat(hashes(run(scenario, router))).hasSize(1);
    assertThat(Files.readAllLines(directory.resolve("events")))
        .containsOnlyOnce("answer of a-3")
        .contains("m load of a-4", "m at a-1, None", "m at a-2, None", "chat at a-1, True");
  }

  @Test
  void aRouterThatHangsIsStopped() throws IOException {
    assertThat(run(MESH, router("threading.Event().wait()"), "--python-timeout=1").err())
        .contains("gave no answer within 1 s", "--python-timeout 1");
  }

  @Test
  void namesAMissingFileClassParameterOrPython() throws IOException {
    String router = router("return nodes[0]");

    assertThat(run(MESH, "absent.py").err()).contains("there is no file 'absent.py'");
    assertThat(run(MESH, write("empty.py", "")).err()).contains("has no class Router");
    assertThat(run(MESH, router + ":depth=1").err()).contains("argument 'depth'");
    assertThat(run(MESH, router, "--python=" + directory.resolve("absent")).err())
        .contains("name a Python 3.14 or newer with --python");
  }

  @Test
  void thePrintedModulePassesItsTestsWithGymnasium() throws IOException, InterruptedException {
    String python = System.getenv("RHIZOME_GYMNASIUM_PYTHON");
    assumeTrue(python != null, "RHIZOME_GYMNASIUM_PYTHON names no Python with Gymnasium");
    StringWriter module = new StringWriter();
    assertThat(new SimTool().run(new PrintWriter(module), new PrintWriter(module), "python"))
        .isZero();
    write("rhizome_sim.py", module.toString());
    String launcher =
        write(
            "rhizome",
            "#!/bin/sh\nexec \"$JAVA_HOME/bin/java\" -XX:TieredStopAtLevel=1 -XX:+UseSerialGC io.rhizome.node.cli.Main \"$@\"\n");
    assertThat(Path.of(launcher).toFile().setExecutable(true)).isTrue();
    String hash = hashes(run(MESH, router("return random.choice(nodes)"))).get(0);

    Path log = directory.resolve("log");
    ProcessBuilder tests =
        new ProcessBuilder(
            python, Path.of("src/test/python/test_rhizome_sim.py").toAbsolutePath().toString());
    tests
        .environment()
        .putAll(
            Map.of(
                "JAVA_HOME", System.getProperty("java.home"),
                "CLASSPATH", System.getProperty("java.class.path"),
                "PATH", directory + ":" + System.getenv("PATH"),
                "PYTHONPATH", directory.toString(),
                "RANDOM_ROUTER_HASH", hash));
    Process process =
        tests
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    try {
      assertThat(process.waitFor(LIMIT.toSeconds(), TimeUnit.SECONDS)).isTrue();
      assertThat(process.exitValue()).as(Files.readString(log)).isZero();
    } finally {
      process.destroyForcibly();
    }
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.it.Checkout;
import io.rhizome.it.Command;
import io.rhizome.it.LocalMesh;
import io.rhizome.it.NodeProcess;
import io.rhizome.it.PortPlan;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;

/**
 * Programs of others work with a mesh: a generated client, whisper.cpp, and Python's gRPC under
 * TLS. {@code RHIZOME_TRITON_PYTHON} names a Python with {@code tritonclient} and {@code
 * openapi-python-client}, and {@code RHIZOME_REAL_ENGINES} the directory of {@code
 * .ci/install-engines}.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class ApplicationsIT {
  private static final Duration LIMIT = Duration.ofMinutes(5);
  private static final Path ROOT = Checkout.find().root();
  private static final String PYTHON = System.getenv().getOrDefault("RHIZOME_TRITON_PYTHON", "");
  private static final String ENGINES = System.getenv().getOrDefault("RHIZOME_REAL_ENGINES", "");

  private LocalMesh mesh;

  @BeforeAll
  void start() throws Exception {
    Assumptions.assumeFalse(
        PYTHON.isEmpty() || ENGINES.isEmpty(),
        "RHIZOME_TRITON_PYTHON or RHIZOME_REAL_ENGINES is not set");
    mesh = LocalMesh.create(Checkout.find(), 2);
    mesh.useQuickJit();
    for (NodeProcess node : mesh.nodes()) {
      node.start();
    }
    mesh.awaitReady();
    mesh.awaitMembers();
  }

  @AfterAll
  void stop() {
    if (mesh != null) {
      mesh.close();
    }
  }

  private String url() {
    return "http://127.0.0.1:" + mesh.node(2).httpPort();
  }

  private String run(String... words) throws Exception {
    return Command.run(mesh.directory(), LIMIT, List.of(words)).orThrow().out();
  }

  private static String script(String name) {
    return ROOT.resolve("integration-tests/src/test/python/" + name).toString();
  }

  @Test
  void aGeneratedClientEmbedsRanksAndRunsAJob() throws Exception {
    for (String model : List.of("embedding", "ranking")) {
      mesh.operate(
          1,
          "model",
          "push",
          ROOT.resolve("node/executor/src/test/resources/tasks/" + model).toString());
      mesh.awaitHolders(model, 1);
    }
    Files.writeString(
        mesh.directory().resolve("generator.yaml"), "post_hooks: []\nhttp_timeout: 300");

    run(
        PYTHON,
        "-m",
        "openapi_python_client",
        "generate",
        "--url=" + url() + "/openapi.json",
        "--meta=none",
        "--config=generator.yaml",
        "--fail-on-warning");
    run("env", "PYTHONPATH=.", PYTHON, script("generated_client.py"), url());
  }

  @Test
  void whisperCppAttachesUnderAGivenNameAndTranscribes() throws Exception {
    String port = Integer.toString(PortPlan.freeTcpPort());
    String path = "/v1/audio/transcriptions";
    Process server =
        new ProcessBuilder(
                "env",
                "OPENBLAS_NUM_THREADS=1",
                "OMP_NUM_THREADS=1",
                ENGINES + "/whisper/bin/whisper-server",
                "--model",
                ENGINES + "/whisper-tiny.bin",
                "--host",
                "127.0.0.1",
                "--port",
                port,
                "--threads",
                "1",
                "--no-gpu",
                "--audio-ctx",
                "256",
                "--no-timestamps",
                "--inference-path",
                path)
            .redirectErrorStream(true)
            .redirectOutput(mesh.directory().resolve("whisper.log").toFile())
            .start();
    try {
      run(
          "ffmpeg",
          "-f",
          "lavfi",
          "-i",
          "flite=text=where is the water pump:voice=slt",
          "question.wav");
      Awaitility.await()
          .atMost(LIMIT)
          .until(() ->
              mesh.tryToOperate(
                          1,
                          "engine",
                          "add",
                          "http://127.0.0.1:" + port,
                          "--name=whisper-1=whisper-1")
                      .exit()
                  == 0);
      Awaitility.await()
          .atMost(LIMIT)
          .until(() -> run("curl", "-s", url() + "/v1/models").contains("whisper-1"));

      assertThat(run("curl", "-s", "-Fmodel=whisper-1", "-Ffile=@question.wav", url() + path))
          .containsIgnoringCase("water pump");
    } finally {
      server.destroyForcibly().waitFor();
    }
  }

  @Test
  @Order(Integer.MAX_VALUE)
  void pythonsGrpcFailsOverUnderTls() throws Exception {
    Path home = mesh.operatorKey().resolveSibling("");
    mesh.operate(1, "node", "certify", "--new-authority");
    for (NodeProcess node : mesh.nodes()) {
      Path issued = node.directory().resolve("identity/certificate.pem");
      Awaitility.await().atMost(LIMIT).until(() -> Files.exists(issued));
    }
    for (NodeProcess node : mesh.nodes()) {
      node.kill();
      node.start("--set", "api.plaintext=false");
    }
    mesh.awaitReady();

    run(
        PYTHON,
        script("grpc_failover.py"),
        mesh.node(1).address() + "," + mesh.node(2).address(),
        home.resolve("ca.pem").toString(),
        Long.toString(mesh.node(1).pid()));
  }
}

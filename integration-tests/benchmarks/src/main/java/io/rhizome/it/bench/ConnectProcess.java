// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench;

import io.rhizome.it.LocalMesh;
import io.rhizome.it.PortPlan;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.awaitility.Awaitility;

/** A running {@code rhizome connect} for a mesh on loopback, and the port of its endpoint. */
public record ConnectProcess(Process process, int port) implements AutoCloseable {
  private static final Duration START_LIMIT = Duration.ofMinutes(2);

  /** Starts the command with the address of node i, and waits until it is ready. */
  public static ConnectProcess start(LocalMesh mesh, int i) throws IOException {
    int port = PortPlan.freeTcpPort();
    Path log = mesh.directory().resolve("connect.log");
    ProcessBuilder builder =
        new ProcessBuilder(
            mesh.checkout().launcher().toString(),
            "connect",
            "plain://" + mesh.node(i).address(),
            "--listen=127.0.0.1:" + port,
            "--state=" + mesh.directory().resolve("connect.state"));
    Process process = builder.redirectErrorStream(true).redirectOutput(log.toFile()).start();
    try {
      Awaitility.await("`connect` to be ready")
          .atMost(START_LIMIT)
          .until(() -> !process.isAlive() || Files.readString(log).contains("ready:"));
      if (!process.isAlive()) {
        throw new IllegalStateException("`connect` has ended: " + Files.readString(log));
      }
      return new ConnectProcess(process, port);
    } catch (Throwable e) {
      process.destroyForcibly();
      throw e;
    }
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}

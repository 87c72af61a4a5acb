// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.hotpath;

import io.rhizome.gossip.NodeId;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A {@link Proxy} in a child process that does not outlive its parent. */
final class ProxyProcess implements AutoCloseable {
  /** The JVM flags, which the method text also prints. */
  static final List<String> JVM_FLAGS =
      List.of(
          "-Xms256m",
          "-Xmx1g",
          "-XX:+UseTransparentHugePages",
          "-Dio.netty.leakDetection.level=disabled");

  private static final String PORT = "port ";

  private final Process process;
  private final int port;

  /** Starts the proxy and waits until it listens. */
  ProxyProcess(int upstreamPort, NodeId upstreamId, int threads) throws IOException {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home", ""), "bin", "java").toString());
    command.addAll(JVM_FLAGS);
    command.addAll(List.of("-cp", System.getProperty("java.class.path", "")));
    command.add(Proxy.class.getName());
    command.addAll(List.of(String.valueOf(upstreamPort), upstreamId.toString()));
    command.add(String.valueOf(threads));
    process = new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
    BufferedReader output = process.inputReader();
    String line = output.readLine();
    if (line == null || !line.startsWith(PORT)) {
      close();
      throw new IOException("the proxy did not start: " + line);
    }
    port = Integer.parseInt(line.substring(PORT.length()));
  }

  int port() {
    return port;
  }

  long pid() {
    return process.pid();
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.rhizome.client.calls.Credentials;
import io.rhizome.client.calls.NodeAddress;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.cli.local.setup.JoinCommand;
import io.rhizome.node.cli.local.setup.NestedCommand;
import io.rhizome.node.cli.local.setup.NewMeshFiles;
import io.rhizome.node.daemon.Node;
import io.rhizome.store.FileTrees;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.Writer;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.Proxy;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * A short life of two temporary nodes on loopback, with the common commands. The build records the
 * classes that it loads, and the launcher makes the class archive of them. The nodes' warm-up adds
 * the classes of the request path.
 */
final class TrainingRun {
  private static final Duration DRAIN_LIMIT = Duration.ofSeconds(5);

  /** Allows for a small, busy machine, on which the first calls are slow. */
  private static final Duration CALL_LIMIT = Duration.ofSeconds(60);

  private static final long POLL_MILLIS = 20;

  private static final List<String> COMMANDS =
      List.of("node ls", "node ls --json", "status", "model ls", "engine ls", "policy ls");

  private TrainingRun() {}

  static void run() throws Exception {
    Path dir = Files.createTempDirectory("rhizome-training");
    try {
      List<Integer> free = freePorts(3);
      NewMeshFiles.Ports ports = new NewMeshFiles.Ports(free.get(0), free.get(1), free.get(2), 1);
      NewMeshFiles.onLoopback(dir, 1, List.of(), ports).write();
      try (Node node = start(dir.resolve(NewMeshFiles.nodeName(1)))) {
        useHttp(node);
        joinSecondNode(node, dir);
        node.drain(DRAIN_LIMIT);
      }
    } finally {
      FileTrees.delete(dir);
    }
  }

  private static Node start(Path dir) throws IOException, InterruptedException {
    SortedMap<String, String> none = new TreeMap<>();
    return Node.start(NodeConfig.load(dir.resolve(NodeConfig.FILE), none, none));
  }

  /** Joins a second node through the CLI and waits until it sees the first. */
  private static void joinSecondNode(Node node, Path dir) throws Exception {
    String token = eventually(arguments("token create", node, dir)).trim();
    Path joiner = dir.resolve("joiner");
    List<Integer> ports = freePorts(3);
    NestedCommand.run(
        JoinCommand.unrecorded(),
        List.of(
            token,
            joiner.toString(),
            "--api-port=" + ports.get(0),
            "--http-port=" + ports.get(1),
            "--mesh-port=" + ports.get(2)),
        new PrintWriter(new StringWriter()));
    try (Node joined = start(joiner);
        NodeClient client =
            new NodeClient(NodeAddress.of(joined.apiEndpoint()), Credentials.NONE)) {
      long end = System.nanoTime() + CALL_LIMIT.toNanos();
      while (countNodes(client) < 2) {
        if (System.nanoTime() - end > 0) {
          throw new IOException("two nodes on this machine did not find each other");
        }
        TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
      }
      for (String command : COMMANDS) {
        // Only the loaded classes matter, and `status` fails if the machine has a problem.
        PrintWriter ignored = new PrintWriter(Writer.nullWriter());
        Main.run(ignored, ignored, arguments(command, node, dir));
      }
      joined.drain(DRAIN_LIMIT);
    }
  }

  private static String[] arguments(String command, Node node, Path dir) {
    List<String> words = new ArrayList<>(List.of(command.split(" ")));
    words.add("--node=" + node.apiEndpoint());
    words.add("--operator-key=" + dir.resolve(NewMeshFiles.OPERATOR_KEY));
    return words.toArray(String[]::new);
  }

  /** Returns 0 while the node is waiting for policy. */
  private static int countNodes(NodeClient client) {
    try {
      return client.nodes().size();
    } catch (StatusRuntimeException e) {
      if (e.getStatus().getCode() != Status.Code.UNAVAILABLE) {
        throw e;
      }
      return 0;
    }
  }

  /** Retries a command until it succeeds, because the mesh may still be bootstrapping. */
  private static String eventually(String... args) throws IOException, InterruptedException {
    long end = System.nanoTime() + CALL_LIMIT.toNanos();
    while (true) {
      try {
        return command(args);
      } catch (IOException e) {
        if (System.nanoTime() - end > 0) {
          throw e;
        }
        TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
      }
    }
  }

  private static String command(String... args) throws IOException {
    StringWriter out = new StringWriter();
    StringWriter err = new StringWriter();
    if (Main.run(new PrintWriter(out, true), new PrintWriter(err, true), args) != 0) {
      throw new IOException("rhizome " + args[0] + " failed: " + err);
    }
    return out.toString();
  }

  /** Loads the classes of the REST path's errors with a request for a missing model. */
  private static void useHttp(Node node) throws IOException {
    URI infer = URI.create("http://" + node.httpEndpoint() + "/v2/models/none/infer");
    String body =
        "{\"inputs\":[{\"name\":\"x\",\"datatype\":\"FP32\",\"shape\":[1],\"data\":[1]}]}";
    HttpURLConnection call = (HttpURLConnection) infer.toURL().openConnection(Proxy.NO_PROXY);
    call.setReadTimeout((int) CALL_LIMIT.toMillis());
    call.setRequestProperty("Content-Type", "application/json");
    call.setRequestProperty("Connection", "close");
    call.setDoOutput(true);
    call.getOutputStream().write(body.getBytes(StandardCharsets.UTF_8));
    int status = call.getResponseCode();
    call.disconnect();
    if (status != HttpURLConnection.HTTP_NOT_FOUND) {
      throw new IOException(infer + " answered " + status);
    }
  }

  /** Returns distinct free ports, by keeping each bound until all are found. */
  private static List<Integer> freePorts(int count) throws IOException {
    List<ServerSocket> held = new ArrayList<>();
    try {
      for (int i = 0; i < count; i++) {
        held.add(new ServerSocket(0, 1, InetAddress.getLoopbackAddress()));
      }
      return held.stream().map(ServerSocket::getLocalPort).toList();
    } finally {
      for (ServerSocket socket : held) {
        socket.close();
      }
    }
  }
}

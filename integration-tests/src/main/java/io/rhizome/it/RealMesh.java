// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.stream.Collectors;
import org.awaitility.Awaitility;

/**
 * The fixture of all tests and benchmarks that run node processes. It owns the nodes, their files,
 * and whatever else a test hands to {@link #own}. Closing it removes all of them; if the JVM exits
 * first, the nodes and the files go.
 *
 * <p>A subclass says where the nodes are: {@link LocalMesh} on loopback, and {@link
 * io.rhizome.it.wan.WanMesh} at the sites of a test bed. Nodes are numbered from 1, like their
 * names. A benchmark adds only its workload:
 *
 * <pre>{@code
 * LocalMesh mesh = LocalMesh.create(checkout, 3);
 * return mesh.setUp(() -> {
 *   MockEngine engine = mesh.own(MockEngine.start("kind=ollama"));
 *   mesh.startAll("--set", "engines=" + engine.url());
 *   mesh.awaitMembers();
 *   return new Workload(mesh, engine);
 * });
 * }</pre>
 */
public abstract class RealMesh implements AutoCloseable {
  /** Under Wine and load, a node needs over three minutes. */
  protected static final Duration READY_LIMIT = Duration.ofMinutes(10);

  private static final Duration RETRY_INTERVAL = Duration.ofMillis(500);

  private final Checkout checkout;
  private final Path directory;
  private final Deque<AutoCloseable> parts = new ConcurrentLinkedDeque<>();
  private final Thread atExit;

  /** Steps that prepare a mesh for a test. */
  public interface SetUp<T> {
    T run() throws IOException, InterruptedException;
  }

  @SuppressWarnings("this-escape") // The hook runs only when the JVM exits.
  protected RealMesh(Checkout checkout) throws IOException {
    this.checkout = checkout;
    this.directory = Files.createTempDirectory("rhizome-mesh-");
    this.atExit = new Thread(this::destroy, "mesh-at-exit");
    Runtime.getRuntime().addShutdownHook(atExit);
  }

  /** The processes of all nodes, in order, running or not. */
  public abstract List<NodeProcess> processes();

  /** Like {@link #operate}, but does not check the exit status. */
  public abstract Command tryToOperate(int i, String... arguments)
      throws IOException, InterruptedException;

  /** The clients of the nodes whose views must agree. */
  protected abstract List<PublicPortClient> clientsToAsk();

  /** Closes the clients. May stop the nodes; those that still run are killed afterwards. */
  protected abstract void stopNodes() throws InterruptedException;

  /** Returns the result of the steps. If they fail, prints the nodes' logs and closes the mesh. */
  public <T> T setUp(SetUp<T> steps) throws IOException, InterruptedException {
    try {
      return steps.run();
    } catch (Throwable e) {
      System.out.println(logTails());
      close();
      throw e;
    }
  }

  /** Closes a part after the nodes have ended and before their files go, the newest part first. */
  public <T extends AutoCloseable> T own(T part) {
    parts.push(part);
    return part;
  }

  /** Starts the nodes that are not running, with further arguments of {@code up}, and waits. */
  public void startAll(String... arguments) throws IOException, InterruptedException {
    for (NodeProcess node : processes()) {
      if (!node.isAlive()) {
        node.start(arguments);
      }
    }
    awaitReady();
  }

  /** Waits until all nodes are ready. They must have been started. */
  public void awaitReady() throws InterruptedException {
    for (NodeProcess node : processes()) {
      node.awaitReady(READY_LIMIT);
    }
  }

  /** Sets an environment variable for the subsequent starts of all present nodes. */
  public void setEnvironment(String variable, String value) {
    processes().forEach(node -> node.setEnvironment(variable, value));
  }

  /** Sends SIGKILL to all nodes. */
  public void killAll() {
    processes().forEach(NodeProcess::kill);
  }

  /** Waits until the nodes consider each other usable. */
  public void awaitMembers() {
    MeshConvergence.awaitMembers(clientsToAsk());
  }

  /** Waits until every node knows of exactly {@code holders} nodes that serve the model. */
  public void awaitHolders(String model, int holders) {
    MeshConvergence.awaitHolders(clientsToAsk(), model, holders);
  }

  /** Repeats a command until it succeeds, since a mesh may be electing a leader. */
  public static Command repeatUntilDone(Callable<Command> command) {
    return Awaitility.await("a command to succeed")
        .pollInSameThread()
        .dontCatchUncaughtExceptions()
        .pollDelay(Duration.ZERO)
        .pollInterval(RETRY_INTERVAL)
        .atMost(READY_LIMIT)
        .until(command, done -> done.exit() == 0);
  }

  /** Runs {@code rhizome} as this mesh's operator against node i; it must succeed. */
  public Command operate(int i, String... arguments) throws IOException, InterruptedException {
    return tryToOperate(i, arguments).orThrow();
  }

  /** Pushes the digits model to node i, which holds and serves it from then on. */
  public void pushDigits(int i) throws IOException, InterruptedException {
    pushDigits(i, checkout.digitsModel(), Digits.MODEL);
  }

  /** Pushes the digits model to node i with preprocessing for images. */
  public void pushImageDigits(int i) throws IOException, InterruptedException {
    pushDigits(i, checkout.digitsModel(), Digits.MODEL, Digits.steps());
  }

  /**
   * Pushes a digits model file to node i under the given name.
   *
   * @param options additional options for {@code model push}
   */
  public void pushDigits(int i, Path file, String name, String... options)
      throws IOException, InterruptedException {
    List<String> words = new ArrayList<>(Digits.pushArguments(file, name));
    words.addAll(List.of(options));
    operate(i, words.toArray(String[]::new));
  }

  /**
   * Pushes a model without a file to node i: x FP32[-1] in, y FP32[-1] out.
   *
   * @param engine {@code echo} or {@code timer}; the model has its name
   * @param parameters {@code key=value} each
   */
  public void pushBuiltIn(int i, String engine, String... parameters)
      throws IOException, InterruptedException {
    pushBuiltInAs(i, engine, engine, parameters);
  }

  /** Like {@link #pushBuiltIn}, with a custom model name. */
  public void pushBuiltInAs(int i, String name, String engine, String... parameters)
      throws IOException, InterruptedException {
    List<String> words = new ArrayList<>(List.of("model", "push"));
    words.addAll(List.of("--engine", engine, "--name", name));
    words.addAll(List.of("--input", "x:FP32[-1]", "--output", "y:FP32[-1]"));
    for (String parameter : parameters) {
      words.addAll(List.of("--param", parameter));
    }
    operate(i, words.toArray(String[]::new));
  }

  /** Makes node i fetch and load a model that other nodes hold. */
  public void load(int i, String model) throws IOException, InterruptedException {
    operate(i, "model", "load", model, "--on", processes().get(i - 1).name());
  }

  /** Creates a join token through node i. */
  public String token(int i, String... options) throws IOException, InterruptedException {
    List<String> words = new ArrayList<>(List.of("token", "create"));
    words.addAll(List.of(options));
    return operate(i, words.toArray(String[]::new)).out().trim();
  }

  public Checkout checkout() {
    return checkout;
  }

  /** The directory that holds the roster, the keys and the nodes' own directories. */
  public Path directory() {
    return directory;
  }

  /** The key that admin calls of this mesh are signed with. */
  public Path operatorKey() {
    return directory.resolve("operator.key");
  }

  /** The names of all nodes, in order. */
  public List<String> names() {
    return processes().stream().map(NodeProcess::name).toList();
  }

  /** The process ids of all nodes, in order. They must have been started. */
  public List<Long> pids() {
    return processes().stream().map(NodeProcess::pid).toList();
  }

  /** Returns the last log lines of all nodes, for failure reports. */
  public String logTails() {
    return processes().stream().map(NodeProcess::logTail).collect(Collectors.joining("\n"));
  }

  @Override
  public final void close() {
    Runtime.getRuntime().removeShutdownHook(atExit);
    try {
      stopNodes();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      killAll();
      closeParts();
      Directories.delete(directory);
    }
  }

  private void closeParts() {
    for (AutoCloseable part = parts.poll(); part != null; part = parts.poll()) {
      try {
        part.close();
      } catch (Exception e) {
        System.out.println("  a part of the mesh did not close: " + e);
      }
    }
  }

  private void destroy() {
    killAll();
    Directories.delete(directory);
  }
}

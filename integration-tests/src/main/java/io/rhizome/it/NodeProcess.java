// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * A node process that can be started, killed and restarted. All runs append to one log file next to
 * the node's directory.
 *
 * <p>Not thread-safe, except for {@link #kill}.
 */
public final class NodeProcess {
  /** Spares a test's node the second that the warm-up of its request path takes. */
  public static final String NO_WARM_UP = "-Drhizome.warmUp=false";

  private static final String JAVA_OPTS = "RHIZOME_JAVA_OPTS";

  /** The environment for {@link LocalMesh#useQuickJit}. */
  public static final Map<String, String> QUICK_JIT =
      Map.of(JAVA_OPTS, "-XX:TieredStopAtLevel=1 " + NO_WARM_UP);

  private static final Duration SIGNAL_LIMIT = Duration.ofSeconds(5);
  private static final int TAIL_LINES = 40;

  private final String name;
  private final Path directory;
  private final Path log;
  private final int apiPort;
  private final int httpPort;
  private Path launcher;
  private volatile @Nullable Process process;
  private CompletableFuture<String> readyLine = new CompletableFuture<>();
  private long startedNanos;
  private boolean quickJit;

  /** {@code deploy/bench} sets the property, so that benchmarks run nodes as they are shipped. */
  private boolean warmUp = Boolean.getBoolean("rhizome.warmUp");

  private List<String> within = List.of();
  private final SortedMap<String, String> environment = new TreeMap<>();

  /** Describes a node without starting it. */
  public NodeProcess(Path launcher, Path directory, int apiPort, int httpPort) {
    this.name = String.valueOf(directory.getFileName());
    this.directory = directory;
    this.log = directory.resolveSibling(name + ".log");
    this.apiPort = apiPort;
    this.httpPort = httpPort;
    this.launcher = launcher;
  }

  /** Returns the node's name in the roster. */
  public String name() {
    return name;
  }

  /** Returns the directory with the node's configuration, identity and models. */
  public Path directory() {
    return directory;
  }

  /** Returns the public gRPC address as {@code host:port}. */
  public String address() {
    return "127.0.0.1:" + apiPort;
  }

  /** Reads the node's identity key, which exists after {@code init} or the first start. */
  public KeyFile key() throws IOException {
    return KeyFile.read(directory.resolve("identity/node.key"));
  }

  /** Returns the public gRPC port. */
  public int apiPort() {
    return apiPort;
  }

  /** Returns the public HTTP port. */
  public int httpPort() {
    return httpPort;
  }

  /** Sets an environment variable for subsequent starts. */
  public void setEnvironment(String variable, String value) {
    environment.put(variable, value);
  }

  /** Sets the launcher for subsequent starts, to run another release. */
  public void useLauncher(Path launcher) {
    this.launcher = launcher;
  }

  /**
   * Sets a command prefix, such as {@code nsenter --net=FILE}, for subsequent starts. The prefix
   * command must {@code exec} its arguments.
   */
  public void runWithin(List<String> command) {
    within = List.copyOf(command);
  }

  /** Limits the node to the C1 compiler from its next start. */
  public void useQuickJit() {
    quickJit = true;
  }

  /** Like {@link #useQuickJit}, but leaves the warm-up as it is for other nodes. */
  public void useQuickJitAndWarmUp() {
    quickJit = false;
    environment.put(JAVA_OPTS, "-XX:TieredStopAtLevel=1");
  }

  /** Undoes {@link #useQuickJit} from the node's next start. */
  public void useShippedJit() {
    quickJit = false;
  }

  /** Lets the node warm up its request path from its next start, as a user's node does. */
  public void useWarmUp() {
    warmUp = true;
  }

  /** Starts the process with further arguments of {@code up}; does not wait. */
  public void start(String... arguments) throws IOException {
    launch("up", List.of(directory.toString()), arguments);
  }

  /** Creates and starts the node with a join token, in one process. Does not wait. */
  public void join(String token, String... arguments) throws IOException {
    launch("join", List.of(token, directory.toString(), "--name", name, "--up"), arguments);
  }

  private void launch(String verb, List<String> what, String... arguments) throws IOException {
    if (isAlive()) {
      throw new IllegalStateException(name + " is already running");
    }
    List<String> words = new ArrayList<>(within);
    words.addAll(List.of(launcher.toString(), verb));
    words.addAll(what);
    words.addAll(List.of(arguments));
    CompletableFuture<String> ready = new CompletableFuture<>();
    startedNanos = System.nanoTime();
    ProcessBuilder builder =
        new ProcessBuilder(words).redirectError(ProcessBuilder.Redirect.appendTo(log.toFile()));
    Command.clearRhizomeEnvironment(builder);
    // A join leaves a record there, by which the user's own `rhizome up` would start this node.
    builder
        .environment()
        .put("XDG_DATA_HOME", log.toAbsolutePath().resolveSibling("user-data").toString());
    builder.environment().putAll(environment);
    if (quickJit) {
      builder.environment().putAll(QUICK_JIT);
    } else if (!warmUp) {
      builder.environment().merge(JAVA_OPTS, NO_WARM_UP, (given, off) -> given + " " + off);
    }
    Process started = builder.start();
    process = started;
    readyLine = ready;
    Thread reader = new Thread(() -> readOutput(started, ready), name + "-stdout");
    reader.setDaemon(true);
    reader.start();
  }

  private static void readOutput(Process process, CompletableFuture<String> ready) {
    try (BufferedReader lines = process.inputReader()) {
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        if (line.startsWith("ready: node ")) {
          ready.complete(line);
        }
      }
      ready.completeExceptionally(new IOException("ended before it was ready"));
    } catch (IOException e) {
      ready.completeExceptionally(e);
    }
  }

  /**
   * Waits until the node is ready and returns the time since {@link #start}.
   *
   * @throws IllegalStateException with the last log lines, if the node exits or the wait times out
   */
  public Duration awaitReady(Duration limit) throws InterruptedException {
    try {
      readyLine.get(limit.toMillis(), TimeUnit.MILLISECONDS);
      return Duration.ofNanos(System.nanoTime() - startedNanos);
    } catch (ExecutionException | TimeoutException e) {
      throw new IllegalStateException(
          name + " was not ready within " + limit + ": " + e.getMessage() + "\n" + logTail(), e);
    }
  }

  /** Returns true if the process is running. */
  public boolean isAlive() {
    Process current = process;
    return current != null && current.isAlive();
  }

  /**
   * Returns the process id of the node's JVM. Throws {@link IllegalStateException} if the node
   * never started.
   */
  public long pid() {
    return current().pid();
  }

  /**
   * Sends SIGKILL to the process and its descendants and waits for the exit. Does nothing if the
   * node never started.
   */
  public void kill() {
    Process current = process;
    if (current != null) {
      List<ProcessHandle> descendants = current.descendants().toList();
      descendants.forEach(ProcessHandle::destroyForcibly);
      current.destroyForcibly().onExit().join();
      if (Checkout.WINDOWS) {
        // The JVM is a child of the launcher there, and its files stay locked until it has ended.
        descendants.forEach(child -> child.onExit().join());
      }
    }
  }

  /** Sends SIGSTOP. Connections stay open, but the node does not respond until {@link #resume}. */
  public void suspend() throws IOException, InterruptedException {
    signal("STOP");
  }

  /** Sends SIGCONT. */
  public void resume() throws IOException, InterruptedException {
    signal("CONT");
  }

  private void signal(String name) throws IOException, InterruptedException {
    List<String> words = List.of("kill", "-" + name, Long.toString(pid()));
    Command.run(directory, SIGNAL_LIMIT, words).orThrow();
  }

  /** Sends SIGTERM without waiting. Kills the node on Windows, which has no such signal. */
  public void terminate() {
    if (Checkout.WINDOWS) {
      kill();
    } else {
      current().destroy();
    }
  }

  /**
   * Waits for the exit status. On timeout, kills the node and throws an {@link
   * IllegalStateException} with the last log lines.
   */
  public int awaitExit(Duration limit) throws InterruptedException {
    if (!current().waitFor(limit.toMillis(), TimeUnit.MILLISECONDS)) {
      kill();
      throw new IllegalStateException(name + " did not stop within " + limit + "\n" + logTail());
    }
    return current().exitValue();
  }

  /** Returns the log file. */
  public Path log() {
    return log;
  }

  /** Returns the last log lines under a heading with the node's name. */
  public String logTail() {
    try {
      List<String> lines = Files.exists(log) ? Files.readAllLines(log) : List.of();
      List<String> tail = lines.subList(Math.max(0, lines.size() - TAIL_LINES), lines.size());
      return "--- " + name + ": end of its log\n" + String.join("\n", tail);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read the log of " + name, e);
    }
  }

  private Process current() {
    Process current = process;
    if (current == null) {
      throw new IllegalStateException(name + " was never started");
    }
    return current;
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.household;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.it.Checkout;
import io.rhizome.it.Command;
import io.rhizome.it.Directories;
import io.rhizome.it.PortPlan;
import io.rhizome.it.RealMesh;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;

/**
 * A desktop and a laptop with nodes, and a third computer with {@code connect}. They are paired by
 * codes as in the guide, on loopback, and each has a home of its own. Not thread-safe.
 */
public final class Household implements AutoCloseable {
  /** The limit of each step. */
  public static final Duration LIMIT = Duration.ofMinutes(2);

  private static final Pattern CODE = Pattern.compile("rhizome join (\\S+) (\\S+)");

  private final Checkout checkout;
  private final Path directory;
  private final PortPlan ports = PortPlan.free(Computer.values().length, new Random());
  private final Map<Computer, Process> running = new ConcurrentHashMap<>();
  private final Map<Computer, String> engines = new EnumMap<>(Computer.class);
  private final Thread atExit = new Thread(this::killAll, "household-at-exit");
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  /** The computers, whose nodes have these names in lower case. */
  public enum Computer {
    DESKTOP,
    LAPTOP,
    THIRD;

    int number() {
      return List.of(values()).indexOf(this) + 1;
    }

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** Creates a household in which nothing runs yet. */
  public Household(Checkout checkout) throws IOException {
    this.checkout = checkout;
    directory = Files.createTempDirectory("rhizome-household-");
    Runtime.getRuntime().addShutdownHook(atExit);
  }

  /** Founds the mesh on the desktop, beside this engine. */
  public void found(String engineUrl) throws IOException {
    engines.put(Computer.DESKTOP, engineUrl);
    start(
        Computer.DESKTOP,
        List.of(
            "up",
            "--name",
            "desktop",
            "--set",
            "mesh.bind=127.0.0.1",
            "--set",
            "http.port=" + ports.http(1),
            "--api-port",
            "" + ports.api(1),
            "--mesh-port",
            "" + ports.mesh(1)));
  }

  /** Lets the laptop join, beside this engine. */
  public void join(String engineUrl) throws IOException {
    engines.put(Computer.LAPTOP, engineUrl);
    start(
        Computer.LAPTOP,
        withCode(
            "join",
            "--name",
            "laptop",
            "--http-port",
            "" + ports.http(2),
            "--api-port",
            "" + ports.api(2),
            "--mesh-port",
            "" + ports.mesh(2)));
  }

  /** Pairs the third computer. */
  public void connect() throws IOException {
    start(Computer.THIRD, withCode("connect", "--listen", "127.0.0.1:" + ports.http(3)));
  }

  private List<String> withCode(String command, String... options) {
    Matcher code =
        CODE.matcher(RealMesh.repeatUntilDone(() -> type(Computer.DESKTOP, "pair")).out());
    if (!code.find()) {
      throw new IllegalStateException("`rhizome pair` printed no code with an address");
    }
    List<String> words = new ArrayList<>(List.of(command, code.group(1), code.group(2)));
    words.addAll(List.of(options));
    return words;
  }

  private void start(Computer computer, List<String> arguments) throws IOException {
    Path log = directory.resolve(computer + ".log");
    ProcessBuilder builder =
        new ProcessBuilder(commandLine(computer, arguments))
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile());
    Command.clearRhizomeEnvironment(builder);
    Process process = builder.start();
    running.put(computer, process);
    await(
        computer + " to start",
        () -> !process.isAlive() || Files.readString(log).contains("ready: "));
    if (!process.isAlive()) {
      throw new IllegalStateException(computer + " has ended: " + Files.readString(log));
    }
  }

  private List<String> commandLine(Computer computer, List<String> arguments) {
    Path home = directory.resolve(computer.toString());
    List<String> words =
        new ArrayList<>(
            List.of(
                "env",
                "XDG_DATA_HOME=" + home.resolve("data"),
                "XDG_STATE_HOME=" + home.resolve("state"),
                // Without -Xshare, the making of a class archive could outlast the household.
                "RHIZOME_JAVA_OPTS=-XX:TieredStopAtLevel=1 -Xshare:auto -Drhizome.warmUp=false"));
    if (engines.containsKey(computer)) {
      words.add("RHIZOME_ENGINES=" + engines.get(computer));
    }
    words.add(checkout.launcher().toString());
    words.addAll(arguments);
    return words;
  }

  /** Runs {@code rhizome} as the user of a computer, without checking the exit status. */
  public Command type(Computer computer, String... arguments)
      throws IOException, InterruptedException {
    return Command.run(directory, LIMIT, commandLine(computer, List.of(arguments)));
  }

  /** The address that the programs of a computer use. */
  public String url(Computer computer) {
    return "http://127.0.0.1:" + ports.http(computer.number());
  }

  /** Returns the body of a page at a computer's port, whatever its status. */
  public String get(Computer computer, String path) throws IOException, InterruptedException {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(url(computer) + path)).timeout(LIMIT).build();
    return http.send(request, HttpResponse.BodyHandlers.ofString()).body();
  }

  /** Sends one turn of a chat in Ollama's API to any address, and reads the whole stream. */
  public HttpResponse<String> chat(String url, String model, String text)
      throws IOException, InterruptedException {
    ObjectNode body = JsonNodeFactory.instance.objectNode().put("model", model);
    body.putArray("messages").addObject().put("role", "user").put("content", text);
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(url + "/api/chat"))
            .timeout(LIMIT)
            .POST(HttpRequest.BodyPublishers.ofString(body.toString()))
            .build();
    return http.send(request, HttpResponse.BodyHandlers.ofString());
  }

  /** Waits until both nodes know that both have an engine with a model of this mesh name. */
  public void awaitOnBoth(String model) {
    for (Computer computer : List.of(Computer.DESKTOP, Computer.LAPTOP)) {
      await(
          computer + " to see both engines",
          () ->
              new ObjectMapper()
                      .readTree(get(computer, "/admin/v1/mesh"))
                      .path("nodes")
                      .valueStream()
                      .filter(
                          node -> node.at("/info/models").findValuesAsText("name").contains(model))
                      .count()
                  == 2);
    }
  }

  /** Waits until a condition holds. It may throw meanwhile. */
  public static void await(String what, Callable<Boolean> condition) {
    Awaitility.await(what)
        .pollInSameThread()
        .ignoreExceptions()
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(250))
        .atMost(LIMIT)
        .until(condition);
  }

  /** Ends a computer's program without a notice to the others. */
  public void switchOff(Computer computer) {
    Process process = running.remove(computer);
    if (process != null) {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly().onExit().join();
    }
  }

  private void killAll() {
    List.of(Computer.values()).forEach(this::switchOff);
    Directories.delete(directory);
  }

  @Override
  public void close() {
    Runtime.getRuntime().removeShutdownHook(atExit);
    killAll();
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.rhizome.storm.jvm.Host;
import io.rhizome.storm.world.Http;
import io.rhizome.storm.world.Mesh;
import io.rhizome.storm.world.MeshNode;
import io.rhizome.storm.world.Program;
import io.rhizome.storm.world.World;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * A mesh as a scenario's script uses it. Nodes are numbered from 1, like their names. Closing it
 * turns all hosts off, so that the world can found the next mesh.
 */
final class ScriptedMesh implements AutoCloseable {
  static final Duration LIMIT = Duration.ofMinutes(2);
  private static final Duration REQUEST_LIMIT = Duration.ofSeconds(30);
  private static final Pattern JOINED = Pattern.compile("joined as \\S+ \\((\\w+)\\)");
  private static final long FIRST_PAUSE_MILLIS = 250;

  /** Balances the processor time of a check against that of idle nodes. */
  private static final long MAX_PAUSE_MILLIS = 3_000;

  private final World world;
  private final Mesh mesh;
  private final Map<Host, List<String>> logs = new HashMap<>();
  private final List<Watch> watches = new ArrayList<>();

  /**
   * The ids of the nodes that joined. Commands pin them, because the mesh's CA has not signed them.
   */
  private final Map<Integer, String> joinedIds = new HashMap<>();

  private record Watch(Host host, Pattern line, CompletableFuture<String> group) {}

  private ScriptedMesh(World world, Mesh mesh) {
    this.world = world;
    this.mesh = mesh;
    world.journal().onLog(event -> onLog(Host.current(), event.getFormattedMessage()));
  }

  /** Founds a mesh without the default Placement, so that models stay where a script puts them. */
  static ScriptedMesh found(World world, String... sites) throws IOException {
    return new ScriptedMesh(world, new Mesh(world, List.of(sites), "--no-default-placement"));
  }

  static ScriptedMesh foundWithDefaultPlacement(World world, String... sites) throws IOException {
    return new ScriptedMesh(world, new Mesh(world, List.of(sites)));
  }

  /** Starts all nodes, and waits until each knows the others and up to three of them vote. */
  void start() throws Exception {
    mesh.start();
    awaitMembers();
    awaitVoters(all().size() < 3 ? 1 : 3);
  }

  World world() {
    return world;
  }

  Mesh mesh() {
    return mesh;
  }

  MeshNode node(int i) {
    return mesh.nodes().get(i - 1);
  }

  static int number(String nodeName) {
    return Integer.parseInt(nodeName.substring("node-".length()));
  }

  List<Integer> all() {
    return IntStream.rangeClosed(1, mesh.nodes().size()).boxed().toList();
  }

  List<Integer> running() {
    return all().stream().filter(i -> node(i).isRunning()).toList();
  }

  void kill(int i) {
    world.journal().note("kills " + node(i));
    node(i).program().process().kill();
  }

  /** Sends SIGTERM, and waits for the exit. */
  void stop(int i) {
    node(i).program().process().terminate();
    assertThat(world.await(LIMIT, () -> !node(i).isRunning())).as("%s ends", node(i)).isTrue();
  }

  void restart(int i) {
    restart(List.of(i));
  }

  /** Starts stopped nodes together, and waits until they are ready. */
  void restart(Collection<Integer> nodes) {
    nodes.forEach(i -> node(i).start());
    for (int i : nodes) {
      assertThat(node(i).awaitReady(LIMIT)).as("%s", node(i).program()).isTrue();
    }
  }

  /** Joins a further node on a site's network, starts it, and returns its number. */
  int join(String site, String token, String... options) throws Exception {
    return startJoined(enroll(site, token, options));
  }

  /** Like {@link #join}, but does not start the node. */
  int enroll(String site, String token, String... options) throws Exception {
    int i = all().size() + 1;
    MeshNode node = mesh.add(mesh.host("node-" + i, site), site);
    List<String> words =
        new ArrayList<>(List.of("join", token, node.directory().toString(), "--name", node.name()));
    words.addAll(List.of(options));
    String out = new Program(world, node.host(), words).await(LIMIT).orThrow().out();
    joinedIds.put(i, JOINED.matcher(out).results().findFirst().orElseThrow().group(1));
    return i;
  }

  int startJoined(int i) throws Exception {
    restart(i);
    eventually(() -> admin(i, "policy/status"));
    return i;
  }

  /** Runs a command that names no node, or names it itself. */
  Program run(String... words) {
    return new Program(world, Host.current(), List.of(words)).await(LIMIT);
  }

  /** Runs an operator's command through a node. It must succeed. */
  Program operate(int i, String... words) {
    return tryToOperate(i, words).orThrow();
  }

  Program tryToOperate(int i, String... words) {
    if (!joinedIds.containsKey(i)) {
      return mesh.operate(node(i), words);
    }
    List<String> all = new ArrayList<>(List.of(words));
    all.addAll(List.of("--node", "tls://" + node(i).address() + ":8001#" + joinedIds.get(i)));
    all.addAll(List.of("--operator-key", mesh.operatorKey().toString()));
    return run(all.toArray(String[]::new));
  }

  /** Returns what an operator's command prints with {@code --json}. */
  JsonNode json(int i, String... words) throws IOException {
    List<String> all = new ArrayList<>(List.of(words));
    all.add("--json");
    return new ObjectMapper().readTree(operate(i, all.toArray(String[]::new)).out());
  }

  void apply(int i, String yaml) throws IOException {
    mesh.apply(node(i), yaml).orThrow();
  }

  /** Pushes a model of the engine {@code echo} or {@code timer}, with input x and output y. */
  Program pushBuiltIn(int i, String engine, String name, String... options) {
    List<String> words = new ArrayList<>(List.of("model", "push", "--engine", engine));
    words.addAll(List.of("--name", name, "--input", "x:FP32[-1]", "--output", "y:FP32[-1]"));
    words.addAll(List.of(options));
    return operate(i, words.toArray(String[]::new));
  }

  /** Reads a path with the viewer's key, or with the client's if it is below {@code /v2/}. */
  Http.Answer get(int i, String path) {
    String key = mesh.key(path.startsWith("/v2/") ? "client" : "viewer");
    return mesh.http().get(mesh.url(node(i), path), key, REQUEST_LIMIT);
  }

  /** Reads a path below {@code /admin/v1/}. It must succeed. */
  JsonNode admin(int i, String path) {
    return succeeded(get(i, "/admin/v1/" + path));
  }

  Http.Answer infer(int i, String model, String json, Duration limit) {
    String url = mesh.url(node(i), "/v2/models/" + model + "/infer");
    return mesh.http().post(url, mesh.key("client"), json, limit);
  }

  /** Asserts that a command ended with status 1: not by wrong usage, and not at its time limit. */
  static void assertFailed(Program command) {
    assertThat(command.toString()).contains(" ended with 1: ");
  }

  static JsonNode succeeded(Http.Answer answer) {
    assertThat(answer.status()).as("%s", answer.text()).isEqualTo(200);
    return answer.json();
  }

  /** Returns the sum of a metric's series that have all these labels, each as NAME="VALUE". */
  double metric(int i, String name, String... labels) {
    return get(i, "/metrics")
        .text()
        .lines()
        .filter(line -> line.startsWith(name + "{") || line.startsWith(name + " "))
        .filter(line -> List.of(labels).stream().allMatch(line::contains))
        .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1)))
        .sum();
  }

  /** Repeats a check until it passes, and throws its last failure if the limit passes first. */
  void eventually(World.Work check) throws Exception {
    Duration end = world.now().plus(LIMIT);
    for (long pause = FIRST_PAUSE_MILLIS; ; pause = Math.min(2 * pause, MAX_PAUSE_MILLIS)) {
      try {
        check.run();
        return;
      } catch (AssertionError | IllegalStateException e) {
        if (world.now().compareTo(end) >= 0) {
          throw e;
        }
      }
      world.pass(Duration.ofMillis(pause));
    }
  }

  void awaitOutput(int i, String pattern, String... command) throws Exception {
    eventually(() -> assertThat(tryToOperate(i, command).out()).containsPattern(pattern));
  }

  /** Waits until each node sees all nodes alive. */
  void awaitMembers() throws Exception {
    for (int i : all()) {
      eventually(() ->
          assertThat(metric(i, "rhizome_members", "status=\"alive\"")).isEqualTo(all().size()));
    }
  }

  /** Returns the running nodes that report one of these roles in the policy's quorum. */
  List<Integer> withRole(String... roles) {
    return running().stream()
        .filter(i -> List.of(roles).contains(admin(i, "policy/status").get("role").asText()))
        .toList();
  }

  List<Integer> voters() {
    return withRole("LEADER", "VOTER");
  }

  int leader() {
    List<Integer> leaders = withRole("LEADER");
    assertThat(leaders).as("leaders").hasSize(1);
    return leaders.get(0);
  }

  /** Waits until exactly so many running nodes vote, each reports that count, and one leads. */
  void awaitVoters(int count) throws Exception {
    eventually(() -> {
      List<Integer> voters = voters();
      assertThat(voters).hasSize(count).contains(leader());
      voters.forEach(i -> assertThat(admin(i, "policy/status").get("voters")).hasSize(count));
    });
  }

  /** Returns the living nodes that have a model in a state, as one node knows them. */
  List<Integer> copies(int asked, String model, long version, String state) {
    List<Integer> nodes = new ArrayList<>();
    for (JsonNode node : admin(asked, "mesh").get("nodes")) {
      for (JsonNode copy : node.at("/info/models")) {
        if (node.at("/info/status").asText().equals("ALIVE")
            && copy.path("name").asText().equals(model)
            && copy.path("version").asLong() == version
            && copy.path("state").asText().equals(state)) {
          nodes.add(number(node.get("name").asText()));
        }
      }
    }
    return nodes.stream().sorted().toList();
  }

  /** Waits until each running node knows exactly so many nodes that serve a model's version 1. */
  void awaitHolders(String model, int count) throws Exception {
    for (int i : running()) {
      eventually(() -> assertThat(copies(i, model, 1, "READY")).hasSize(count));
    }
  }

  /** Returns the messages that a node has logged in all its runs. */
  List<String> log(int i) {
    return logs.getOrDefault(node(i).host(), List.of());
  }

  /** Waits until a node next logs a matching message, and returns the pattern's first group. */
  String awaitLog(int i, Pattern line) throws Exception {
    Watch watch = new Watch(node(i).host(), line, new CompletableFuture<>());
    watches.add(watch);
    return watch.group().get(LIMIT.toSeconds(), TimeUnit.SECONDS);
  }

  private void onLog(Host host, String message) {
    logs.computeIfAbsent(host, _ -> new ArrayList<>()).add(message);
    for (Watch watch : watches) {
      Matcher found = watch.line().matcher(message);
      if (watch.host().equals(host) && found.find()) {
        watch.group().complete(found.group(1));
      }
    }
  }

  @Override
  public void close() {
    mesh.nodes().forEach(node -> node.host().powerOff());
    world.network().links().heal();
    // Packets under way must not reach the next mesh, which gets the same addresses.
    world.pass(Duration.ofSeconds(1));
  }
}

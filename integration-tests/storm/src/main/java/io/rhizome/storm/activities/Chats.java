// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.activities;

import io.rhizome.node.protocol.AnsweringModel;
import io.rhizome.simulator.invariants.Invariant;
import io.rhizome.storm.edges.Engine;
import io.rhizome.storm.edges.StandIn;
import io.rhizome.storm.stage.Activity;
import io.rhizome.storm.stage.Fault;
import io.rhizome.storm.stage.Reach;
import io.rhizome.storm.stage.Stage;
import io.rhizome.storm.world.Http;
import io.rhizome.storm.world.Mesh;
import io.rhizome.storm.world.MeshNode;
import io.rhizome.storm.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;

/**
 * Asks a language model at all nodes, in all APIs. Up to two nodes have an engine for it. No answer
 * is wrong, none is cut without an error, and none fails while its entry reaches a live engine,
 * also if its stream has begun at the other. Each answer names the weights that first served the
 * name, whatever engine {@link Replacements} adds.
 */
public final class Chats implements Activity {
  private static final Duration PAUSE = Duration.ofMillis(1500);

  /** A node takes a silent engine for a busy one during 20 s. */
  private static final Duration LIMIT = Duration.ofMinutes(1);

  private static final List<String> LISTS = List.of("/v1/models", "/api/tags", "/api/ps");

  private final Stage stage;
  private final World world;
  private final Mesh mesh;
  private final List<Attached> engines = new ArrayList<>();

  /** The weights that each form has named first. */
  private final Map<ChatForm, String> weights = new EnumMap<>(ChatForm.class);

  private int prompts;

  private record Attached(Engine engine, StandIn server, MeshNode node) {}

  public Chats(Stage stage) {
    this.stage = stage;
    world = stage.world();
    mesh = stage.mesh();
  }

  @Override
  public void setUp() {
    List<MeshNode> nodes = stage.permanent();
    String owner = owner(world);
    nodes.forEach(node -> attach(owner, owner + "-" + (engines.size() + 1), node));
    if (!world.await(LIMIT, () -> unmet().isEmpty())) {
      throw new IllegalStateException("the engines' model is not offered: " + unmet());
    }
  }

  /** Returns the kind of all engines. Only engines of one kind can compare their weights. */
  static String owner(World world) {
    return world.random("engines").nextBoolean() ? "llamacpp" : "vllm";
  }

  private void attach(String owner, String name, MeshNode node) {
    Engine engine = new Engine(owner, false);
    StandIn server = new StandIn(stage, "engine", name, node.site(), engine::listen);
    engines.add(new Attached(engine, server, node));
    String url = "http://" + server.address() + ":" + Engine.PORT;
    mesh.operate(node, "engine", "add", url, "--site", node.site()).orThrow();
    mesh.operate(node, "engine", "ls").orThrow();
    stage.noteEngine(node);
  }

  @Override
  public Map<String, Fault> faults() {
    List<StandIn> servers = engines.stream().map(Attached::server).toList();
    return StandIn.faults("engine", servers, server -> engines.get(servers.indexOf(server)).node());
  }

  @Override
  public void run() throws Exception {
    Random random = world.random("chats");
    List<CompletableFuture<Void>> chats = new ArrayList<>();
    stage.repeat(
        PAUSE,
        random,
        () -> {
          ChatForm form = Stage.pick(List.of(ChatForm.values()), random).orElseThrow();
          chats.removeIf(CompletableFuture::isDone);
          Stage.pick(stage.running(), random)
              .ifPresent(entry -> chats.add(world.spawn("chat", () -> chat(entry, form))));
        });
    chats.forEach(CompletableFuture::join);
  }

  private void chat(MeshNode entry, ChatForm form) {
    String prompt = "p" + ++prompts;
    Duration start = world.now();
    Http.Answer answer =
        mesh.http()
            .post(mesh.url(entry, form.path()), mesh.key("client"), form.request(prompt), LIMIT);
    ChatForm.Reply reply = form.read(answer);
    String right = form.rightText(prompt);
    String evidence =
        "%s %s at %s, sent at %d s: %d %s"
            .formatted(form, prompt, entry, start.toSeconds(), answer.status(), answer.text());
    if (reply.failed() ? !right.startsWith(reply.text()) : !right.equals(reply.text())) {
      world.violation("no chat is wrong, or cut without an error", evidence);
    } else if (!reply.failed()) {
      judgeModel(form, form.modelOf(answer), evidence);
      boolean faulty = engines.stream().anyMatch(engine -> !served(engine, entry, start));
      world.reached(faulty ? "a chat is answered beside a faulty engine" : "a chat is answered");
      if (engines.stream().anyMatch(engine -> engine.engine().wasAskedToContinue(prompt))) {
        world.reached("a stream continues on another engine");
      }
    } else if (engines.stream().anyMatch(engine -> served(engine, entry, start))) {
      world.violation("no chat fails while its entry can reach a live engine", evidence);
    }
  }

  /** The text was right, so the name's own weights gave it. */
  private void judgeModel(ChatForm form, AnsweringModel named, String evidence) {
    if (!named.name().equals(Engine.MODEL)
        || named.weights().isEmpty()
        || !weights.computeIfAbsent(form, first -> named.weights()).equals(named.weights())) {
      world.violation(Invariant.NAMED_MODEL.text(), evidence + " names " + named);
    }
  }

  private boolean served(Attached engine, MeshNode entry, Duration since) {
    Reach reach = new Reach(stage, since);
    return engine.server().wasWell(since)
        && (reach.wasDirect(entry, engine.node())
            || reach.wasRelayed(entry, engine.node(), relay -> true));
  }

  @Override
  public List<String> unmet() {
    List<String> unmet = new ArrayList<>();
    for (MeshNode node : stage.members()) {
      for (String path : LISTS) {
        Http.Answer list = mesh.http().get(mesh.url(node, path), mesh.key("client"), LIMIT);
        if (list.status() != 200 || !list.text().contains(Engine.MODEL)) {
          unmet.add(node + " does not list the engines' model at " + path + ": " + list.text());
        }
      }
    }
    for (Attached engine : engines) {
      String url = mesh.url(engine.node(), "/metrics");
      String metrics = mesh.http().get(url, mesh.key("viewer"), LIMIT).text();
      if (!metrics.contains(
          "rhizome_engines{state=\"ready\"} " + stage.countEngines(engine.node()))) {
        unmet.add("an engine of " + engine.node() + " is not ready");
      }
    }
    return unmet;
  }
}

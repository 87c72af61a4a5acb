// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.activities;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.rhizome.storm.edges.Broker;
import io.rhizome.storm.edges.StandIn;
import io.rhizome.storm.edges.Webhook;
import io.rhizome.storm.models.PlainModel;
import io.rhizome.storm.stage.Activity;
import io.rhizome.storm.stage.Fault;
import io.rhizome.storm.stage.Stage;
import io.rhizome.storm.world.Mesh;
import io.rhizome.storm.world.MeshNode;
import io.rhizome.storm.world.World;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Publishes numbers to two pipelines, which double them. The one at site b posts to a webhook, and
 * the one at the last site runs a cascade and publishes to the broker. {@link MessageLedger} checks
 * them. A third one watches the {@link Sensors}.
 */
public final class Pipelines implements Activity {
  private static final Duration PAUSE = Duration.ofSeconds(2);

  /** The webhook is slower than the publisher during the storm, so faults meet queued results. */
  private static final Duration WEBHOOK_DELAY = Duration.ofSeconds(3);

  private static final Duration START_LIMIT = Duration.ofMinutes(1);
  private static final Duration COMMAND_PAUSE = Duration.ofSeconds(90);
  private static final int MESSAGES_OF_A_VALUE = 2;
  private static final List<String> NAMES = List.of("posted", "published");
  private static final int PIPELINES = NAMES.size() + 1;
  private static final String SESSION_LOST = "pipeline-session-lost";
  private static final ObjectMapper JSON = new ObjectMapper();

  /** A pipeline's name is also its topic. */
  private static final String DOCUMENTS =
      """
      kind: Pipeline
      name: posted
      spec:
        site: b
        source: {mqtt: "mqtt://%1$s", topic: posted, fields: [reading]}
        steps: [{model: plain}]
        sinks: [{webhook: "http://%2$s:%3$d/"}]
      ---
      kind: Pipeline
      name: cascade
      spec:
        steps: [{model: plain, escalate: {model: plain, when: {scoreBelow: 40}}}]
      ---
      kind: Pipeline
      name: published
      spec:
        site: %4$s
        source: {mqtt: "mqtt://%1$s", topic: published, fields: [reading], protocol: 3.1.1}
        steps: [{model: cascade, keep: {scoreAtLeast: 0}}]
        sinks:
          - {name: all, mqtt: "mqtt://%1$s", topic: results}
          - {name: changes, mqtt: "mqtt://%1$s", topic: changes, changes: true}
      """;

  private final Stage stage;
  private final World world;
  private final Mesh mesh;
  private final Broker broker = new Broker(new BrokerObserver());
  private final SortedMap<String, MessageLedger> ledgers = new TreeMap<>();
  private final Map<Broker.Message, MessageTrail> trails = new HashMap<>();
  private final Map<String, Fault> faults = new HashMap<>();
  private final List<StandIn> brokers = new ArrayList<>();
  private final Sensors sensors;

  /** The latest delivery of each topic. */
  private final Map<String, Delivery> deliveries = new HashMap<>();

  private int rounds;

  private record Delivery(MeshNode node, Duration time) {}

  public Pipelines(Stage stage) {
    this.stage = stage;
    world = stage.world();
    mesh = stage.mesh();
    sensors = new Sensors(stage, broker, () -> brokers.get(0).isWell());
    NAMES.forEach(name -> ledgers.put(name, new MessageLedger(stage, name)));
  }

  @Override
  public void setUp() throws IOException {
    PlainModel.provide(stage);
    Webhook webhook =
        new Webhook(this::onResult, () -> stage.isStormy() ? WEBHOOK_DELAY : Duration.ZERO);
    StandIn source = new StandIn(stage, "broker", "broker", "b", broker::listen);
    StandIn sink = new StandIn(stage, "sink", "sink", "a", webhook::listen);
    brokers.add(source);
    faults.putAll(StandIn.faults("broker", brokers, source.address()));
    faults.put("broker-blip", source.blip());
    faults.put("stalled-gossip", new StalledGossip(() -> recentReader("posted")));
    faults.putAll(StandIn.faults("sink", List.of(sink), "posted/sink"));
    String documents =
        (DOCUMENTS + "---\n" + Sensors.DOCUMENT)
            .formatted(source.address(), sink.address(), Webhook.PORT, mesh.sites().last());
    mesh.apply(mesh.nodes().get(0), documents).orThrow();
    if (!world.await(START_LIMIT, () -> broker.subscriptions() == PIPELINES)) {
      throw new IllegalStateException("the pipelines do not subscribe: " + unmet());
    }
  }

  @Override
  public Map<String, Fault> faults() {
    return faults;
  }

  @Override
  public void run() throws Exception {
    var watching = world.spawn("pipeline commands", this::watch);
    var _ = world.spawn("sensors", sensors::publish);
    var breaking = world.spawn("sensor faults", sensors::run);
    stage.repeat(PAUSE, world.random("publisher"), this::publish);
    watching.join();
    breaking.join();
  }

  private Optional<MeshNode> recentReader(String topic) {
    return Optional.ofNullable(deliveries.get(topic))
        .filter(last -> world.now().minus(last.time()).compareTo(PAUSE.multipliedBy(2)) < 0)
        .map(Delivery::node);
  }

  private void publish() {
    if (brokers.get(0).isWell()) {
      String payload = "{\"reading\":%d}".formatted(1 + rounds++ / MESSAGES_OF_A_VALUE);
      NAMES.forEach(topic -> broker.publish(new Broker.Message(topic, payload)));
    }
  }

  /** Looks at the pipelines as an operator does. Faults may make these commands fail. */
  private void watch() {
    Random random = world.random("pipeline commands");
    while (!world.await(Stage.around(COMMAND_PAUSE, random), () -> !stage.isStormy())) {
      String[] words =
          random.nextBoolean()
              ? new String[] {"pipeline", "status"}
              : new String[] {"pipeline", "tail", "posted", "--count", "1"};
      Stage.pick(stage.running(), random)
          .ifPresent(via -> mesh.startCommand(via, words).await(START_LIMIT));
    }
  }

  private void onResult(JsonNode result) {
    Objects.requireNonNull(ledgers.get(result.path("pipeline").asText())).onResult(result);
  }

  @Override
  public List<String> unmet() {
    List<String> unmet = new ArrayList<>();
    ledgers.values().forEach(ledger -> unmet.addAll(ledger.unmet()));
    JsonNode listed = mesh.admin(stage.members().get(0), "pipelines").orElse(JSON.missingNode());
    if (listed.findValuesAsText("state").stream().filter("running"::equals).count() != PIPELINES) {
      unmet.add("not all pipelines run: " + listed);
    }
    if (listed.findValues("queued_messages").stream().anyMatch(count -> count.asLong() > 0)) {
      unmet.add("messages still wait on a disk: " + listed);
    }
    if (listed.findValues("inputs").stream()
        .anyMatch(inputs -> inputs.path("dropped").asLong() > 0)) {
      world.violation("no message overflows a queue that has room", listed.toString());
    }
    checkNoSessionIsReportedLost();
    return unmet;
  }

  /** The broker keeps its sessions through every fault, so each report is a false alarm. */
  private void checkNoSessionIsReportedLost() {
    mesh.admin(stage.members().get(0), "events?kind=" + SESSION_LOST)
        .filter(events -> events.findValuesAsText("kind").contains(SESSION_LOST))
        .ifPresent(events ->
            world.violation("a session is reported lost only if it was", events.toString()));
  }

  /** Returns whether the broker may be reading what was sent to it while it was silent. */
  private boolean readsBacklog() {
    Duration since = world.now().minusSeconds(1);
    return stage.outagesSince(since).stream()
        .filter(outage -> outage.toString().equals("broker is silent"))
        .anyMatch(outage -> outage.overlaps(since, world.now()));
  }

  private final class BrokerObserver implements Broker.Observer {
    @Override
    public void onAccepted(Broker.Message message) {
      if (message.topic().startsWith(Sensors.PIPELINE)) {
        trails.put(message, new MessageTrail());
        return;
      }
      JsonNode payload;
      try {
        payload = JSON.readTree(message.payload());
      } catch (IOException e) {
        world.violation("each result is JSON", message.payload());
        return;
      }
      MessageLedger ledger = ledgers.get(message.topic());
      if (ledger != null) {
        MessageTrail trail = new MessageTrail();
        trails.put(message, trail);
        ledger.onAccepted(payload.path("reading").asLong(), trail);
      } else if (message.topic().equals("results")) {
        onResult(payload);
      } else if (message.topic().equals(Sensors.SINK_TOPIC)) {
        sensors.onResult(payload);
      }
    }

    @Override
    public Broker.Client onConnected(InetSocketAddress from) {
      MeshNode node =
          mesh.nodes().stream()
              .filter(one -> one.address().equals(from.getAddress().getHostAddress()))
              .findFirst()
              .orElseThrow();
      MessageTrail.Connection connection = new MessageTrail.Connection(node, world.now());
      return new Broker.Client() {
        @Override
        public void onHeard() {
          connection.onHeard(world.now());
          if (stage.isDismissed(node) && !readsBacklog()) {
            world.violation("a revoked node stops working", node + " still calls the broker");
          }
        }

        @Override
        public void onSent(Broker.Message message) {
          Delivery last = deliveries.put(message.topic(), new Delivery(node, world.now()));
          if (last != null && !last.node().equals(node)) {
            Optional.ofNullable(ledgers.get(message.topic()))
                .ifPresent(ledger -> ledger.onNewOwner(node));
          }
          Objects.requireNonNull(trails.get(message)).onSent(connection, world.now());
        }
      };
    }
  }
}

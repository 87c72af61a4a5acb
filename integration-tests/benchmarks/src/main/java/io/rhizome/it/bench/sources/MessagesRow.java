// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.sources;

import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import io.rhizome.it.bench.wan.ThreeSites;
import io.rhizome.it.sources.Mosquitto;
import io.rhizome.it.wan.WanNode;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.IntStream;

/**
 * MQTT messages through the death of the pipeline's node, a broker's restart and an absent sink.
 */
final class MessagesRow implements SourcesRow {
  private static final String TOPIC = "readings";
  private static final int MESSAGES = 10_000;
  private static final Duration DELIVERY_LIMIT = Duration.ofMinutes(3);

  @Override
  public String name() {
    return "messages";
  }

  @Override
  public List<String> method(Scale scale) {
    return """
    %d numbered messages at QoS 1 pass an echo model, to a broker in the cloud. The pipeline's
    node is killed amid the first half. Once the other has taken over, the sink stops for %d s.
    Meanwhile the second half is published, the source's broker restarts, and the node returns.
    """
        .formatted(MESSAGES, sinkAbsence(scale).toSeconds())
        .lines()
        .toList();
  }

  private static Duration sinkAbsence(Scale scale) {
    return scale.seconds(60, 15);
  }

  @Override
  public boolean mostlyWaits() {
    return true;
  }

  @Override
  public int plantNodes() {
    return 2;
  }

  @Override
  public Readings run(PlantAndCloud sites, Scale scale) throws IOException, InterruptedException {
    Mosquitto source = sites.addBroker(sites.plant());
    Mosquitto sink = sites.addBroker(sites.cloudNode().host().site());
    ArrivedResults results = new ArrivedResults(sink);
    sites.push("echo", "--engine", "echo", "--input", "x:FP32[-1]", "--output", "y:FP32[-1]");
    sites.applyPipeline(
        "{mqtt: '%s', topic: %s}".formatted(source.url(), TOPIC),
        "echo",
        PlantAndCloud.sink("cloud", sink, false));
    source.awaitSubscriber(TOPIC);

    source.publish(TOPIC, numbers(0, MESSAGES / 2));
    ThreeSites.require("a result", () -> !results.all().isEmpty());
    WanNode owner = sites.node(results.all().get(0).node());
    owner.process().kill();
    int beforeKill = results.all().size();
    ThreeSites.require(
        "a result of the other node",
        () -> results.all().stream().anyMatch(one -> !one.node().equals(owner.name())));

    sink.stop();
    Instant sinkReturns = Instant.now().plus(sinkAbsence(scale));
    source.publish(TOPIC, numbers(MESSAGES / 2, MESSAGES));
    source.restart();
    owner.start();
    Thread.sleep(Math.max(0, Duration.between(Instant.now(), sinkReturns).toMillis()));
    sink.start();

    double deliverySeconds =
        ThreeSites.secondsUntil(DELIVERY_LIMIT, () -> answered(results.all()) == MESSAGES);
    // Duplicates may follow the last new result.
    ThreeSites.require(
        "5 s without a result", () -> results.since(System.currentTimeMillis() - 5_000).isEmpty());
    List<ArrivedResults.Arrival> all = results.all();
    return new Readings()
        .with("lost", (double) MESSAGES - answered(all))
        .with("duplicate_share", (double) (all.size() - answered(all)) / MESSAGES)
        .with("distinct_ids", results.ids().size())
        .with("results_before_kill", beforeKill)
        .with("delivery_s", deliverySeconds);
  }

  private static List<String> numbers(int from, int to) {
    return IntStream.range(from, to).mapToObj(Integer::toString).toList();
  }

  private static long answered(List<ArrivedResults.Arrival> arrivals) {
    return arrivals.stream()
        .mapToInt(one -> one.result().at("/outputs/y/0").asInt(-1))
        .filter(number -> number >= 0)
        .distinct()
        .count();
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.storm;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.it.sources.Mosquitto;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/** Publishes numbers to the pipeline's broker, and looks for their results. Thread-safe. */
final class PipelineWork {
  static final String TOPIC = "numbers";

  private static final int BATCH = 4;
  private static final String MODEL = Layout.PINNED_MODEL + ":1";

  private final StormMesh mesh;
  private final History history;

  /** The right results of all messages that were sent, and of those that the broker confirmed. */
  private final Set<Double> possible = ConcurrentHashMap.newKeySet();

  private final Set<Double> owed = ConcurrentHashMap.newKeySet();

  PipelineWork(StormMesh mesh, History history) {
    this.mesh = mesh;
    this.history = history;
  }

  void publish(int number) throws InterruptedException {
    List<Integer> inputs =
        IntStream.range(0, BATCH).mapToObj(i -> Answers.input(number * BATCH + i)).toList();
    List<Double> outputs = inputs.stream().map(input -> Answers.output(input, 1)).toList();
    possible.addAll(outputs);
    Mosquitto broker = mesh.broker();
    try {
      synchronized (broker) {
        broker.publish(TOPIC, inputs.stream().map(String::valueOf).toList());
      }
      owed.addAll(outputs);
      history.note("published " + inputs);
    } catch (IOException e) {
      history.note("the broker did not take " + inputs);
    }
  }

  int confirmedMessages() {
    return owed.size();
  }

  /** Returns the results that are missing or wrong, or that share an id with another message's. */
  List<String> findFlaws() {
    List<String> flaws = new ArrayList<>();
    Set<Double> missing = new TreeSet<>(owed);
    Map<String, Double> outputsById = new HashMap<>();
    for (JsonNode result : mesh.webhook().results()) {
      double output = result.at("/findings/0/score").asDouble();
      missing.remove(output);
      Double earlier = outputsById.putIfAbsent(result.path("id").asText(), output);
      if (!possible.contains(output)) {
        flaws.add("no message has the result " + result);
      } else if (!namesItsModel(result, mesh::runsLastRelease)) {
        flaws.add("another model than " + MODEL + " is named by " + result);
      } else if (earlier != null && earlier != output) {
        flaws.add("another message has the id of " + result);
      }
    }
    missing.forEach(output -> flaws.add("the webhook lacks the result " + output));
    return flaws;
  }

  /** The pipeline's model has one version. Only a node of release 0.6 may fail to name it. */
  static boolean namesItsModel(JsonNode result, Predicate<String> runsLastRelease) {
    JsonNode models = result.path("models");
    return models.isMissingNode()
        ? runsLastRelease.test(result.path("node").asText())
        : models.size() == 1 && models.path(0).asText().equals(MODEL);
  }
}

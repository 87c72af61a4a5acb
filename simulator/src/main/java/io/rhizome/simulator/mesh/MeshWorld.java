// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.mesh;

import io.rhizome.simulator.data.RecordedRequest;
import io.rhizome.simulator.data.RunTimes;
import io.rhizome.simulator.graph.Graph;
import io.rhizome.simulator.routing.RandomStreams;
import io.rhizome.simulator.scenario.GraphSetup;
import io.rhizome.simulator.scenario.MeshScenario;
import io.rhizome.simulator.scenario.ModelSetup;
import io.rhizome.simulator.scenario.WorkloadSetup;
import java.time.Duration;
import java.time.LocalTime;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** A mesh scenario with its files, checked against each other. Immutable, so runs may share it. */
public final class MeshWorld {
  private static final Duration DEFAULT_DURATION = Duration.ofMinutes(5);
  private static final Duration DEFAULT_DEADLINE = Duration.ofSeconds(10);
  private static final Duration DEFAULT_ENGINE_DEADLINE = Duration.ofMinutes(2);
  private static final long DAY_NANOS = Duration.ofDays(1).toNanos();

  private final MeshScenario scenario;
  private final MeshInputs inputs;
  private final MeshLayout layout;
  private final Map<String, ModelSetup> models = new LinkedHashMap<>();

  /**
   * Resolves all names.
   *
   * @throws IllegalArgumentException with a message that starts with the field
   */
  public MeshWorld(MeshScenario scenario, MeshInputs inputs) {
    this(scenario, inputs, ModelSetup.MAX_MODELS);
  }

  /** Allows more models than one node stores, for an experiment that spreads them itself. */
  public MeshWorld(MeshScenario scenario, MeshInputs inputs, int maxModels) {
    this.scenario = scenario;
    this.inputs = inputs;
    GraphChecks.check(scenario, inputs);
    this.layout = new MeshLayout(scenario, inputs, graph(0).names());
    Set<String> withTokens =
        inputs.trace().stream()
            .filter(RecordedRequest::hasTokens)
            .map(RecordedRequest::model)
            .collect(Collectors.toCollection(TreeSet::new));
    List<ModelSetup> setups = scenario.models().isEmpty() ? modelsOfTrace() : scenario.models();
    for (int i = 0; i < setups.size(); i++) {
      ModelSetup model = setups.get(i);
      boolean traced =
          withTokens.contains("") || model.names().stream().anyMatch(withTokens::contains);
      add("models[" + i + "]", traced && model.lacksTimes() ? model.withEngine() : model);
    }
    if (models.size() > maxModels) {
      throw new IllegalArgumentException(
          "models: there are more than %d; use fewer".formatted(maxModels));
    }
    Arrivals.check(this);
    GraphSetup graph = scenario.graph();
    // Each run checks the faults on its own graph, if the seed draws that.
    new MeshTimeline(this, graph == null || graph.isRandom() ? null : graph(0)).check();
    inputs.policy().checkNames(layout.siteNames(), modelNames());
  }

  private List<ModelSetup> modelsOfTrace() {
    List<ModelSetup> found =
        inputs.trace().stream()
            .map(request -> request.model().isEmpty() ? "model" : request.model())
            .distinct()
            .limit(ModelSetup.MAX_MODELS + 1)
            .map(ModelSetup::named)
            .toList();
    return found.isEmpty() ? List.of(ModelSetup.named("model")) : found;
  }

  private void add(String field, ModelSetup model) {
    var _ = layout.selectWorkers(field + ".holders", model.holders());
    for (String name : model.names()) {
      if (models.put(name, model) != null) {
        throw new IllegalArgumentException(field + ": '" + name + "' appears twice; rename one");
      }
    }
  }

  /** Returns the scenario as it was written. */
  public MeshScenario scenario() {
    return scenario;
  }

  /** Returns the contents of the scenario's files. */
  public MeshInputs inputs() {
    return inputs;
  }

  /**
   * Returns the graph of a run, whose sites are those of the layout; empty if all sites reach each
   * other.
   */
  public Graph graph(long seed) {
    GraphSetup setup = scenario.graph();
    try {
      return setup == null
          ? Graph.EMPTY
          : setup.draw(inputs.graph(), duration(), new RandomStreams(seed).of("graph", 0));
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException("graph: " + e.getMessage(), e);
    }
  }

  /** Returns the sites and machines. */
  public MeshLayout layout() {
    return layout;
  }

  /** Returns the time before 0: first without requests, and then with those that do not count. */
  public Duration warmUp() {
    return scenario.warmUp().plus(scenario.workload().warmUp());
  }

  /** Returns the time for which the measured requests arrive. */
  public Duration duration() {
    if (scenario.duration() != null) {
      return scenario.duration();
    }
    List<RecordedRequest> trace = inputs.trace();
    return trace.isEmpty()
        ? DEFAULT_DURATION
        : Duration.ofNanos(tracedNanos(trace.get(trace.size() - 1))).plusSeconds(1);
  }

  /** Returns the time of a request since the warm-up, which is negative if it is part of that. */
  long tracedNanos(RecordedRequest request) {
    return Math.round(request.nanos() / scenario.workload().speed())
        - scenario.workload().warmUp().toNanos();
  }

  RunTimes runTimes(ModelSetup model) {
    return inputs.runTimes().getOrDefault(model.name(), RunTimes.EXPONENTIAL);
  }

  long serviceNanos(ModelSetup model) {
    return model.serviceNanos(runTimes(model));
  }

  List<String> modelNames() {
    return List.copyOf(models.keySet());
  }

  ModelSetup model(String name) {
    return model("models", name);
  }

  /** Returns the model of this name; {@code field} starts the message if there is none. */
  ModelSetup model(String field, String name) {
    ModelSetup model = models.get(name);
    if (model == null) {
      throw MeshLayout.unknown(field, "model", name, modelNames());
    }
    return model;
  }

  /** Returns the nodes to which the clients of a site send their requests. */
  List<MeshLayout.Machine> entries(MeshLayout.Location site) {
    String via = scenario.workload().via();
    String name = via.isEmpty() ? layout.nearestWithNodes(site).name() : via;
    return layout.selectMachines("workload.via", List.of(name));
  }

  /** True if any model is a language model. */
  public boolean hasEngine() {
    return modelNames().stream().anyMatch(name -> model(name).engine() != null);
  }

  /** Returns the time for which the clients of a model wait. */
  public long deadlineNanos(String name) {
    ModelSetup model = model(name);
    Duration usual = model.engine() == null ? DEFAULT_DEADLINE : DEFAULT_ENGINE_DEADLINE;
    return Objects.requireNonNullElse(scenario.workload().deadline(), usual).toNanos();
  }

  /** Returns the time of day in UTC, this long after the warm-up. A short day runs faster. */
  LocalTime timeOfDay(long nanos) {
    WorkloadSetup.Day day = scenario.workload().day();
    long length = day == null ? DAY_NANOS : day.lasts().toNanos();
    double share = (double) Math.floorMod(nanos, length) / length;
    return LocalTime.ofNanoOfDay(Math.min(DAY_NANOS - 1, (long) (share * DAY_NANOS)));
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.compare;

import io.rhizome.simulator.agent.Agent;
import io.rhizome.simulator.agent.AgentRun;
import io.rhizome.simulator.cli.input.FileSummary;
import io.rhizome.simulator.cli.input.MeshFiles;
import io.rhizome.simulator.hop.NextHopSource;
import io.rhizome.simulator.mesh.MeshChoices;
import io.rhizome.simulator.mesh.MeshInputs;
import io.rhizome.simulator.mesh.MeshResult;
import io.rhizome.simulator.mesh.MeshRun;
import io.rhizome.simulator.mesh.MeshWorld;
import io.rhizome.simulator.mesh.SimulatedPolicy;
import io.rhizome.simulator.scenario.MeshScenario;
import io.rhizome.text.InputException;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.DoubleConsumer;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Runs a scenario of kind mesh with one router and one placement rule. */
final class MeshRunner implements Variant.Runner {
  private final MeshScenario scenario;
  private final MeshInputs inputs;
  private final Supplier<MeshChoices> choices;
  private final Agent.@Nullable Source agent;
  private final @Nullable LongFunction<NextHopSource> nextHops;
  private final Consumer<String> warn;

  /** A world is large, so each run builds its own from the parts of one that was checked. */
  MeshRunner(
      MeshWorld checked,
      Supplier<MeshChoices> choices,
      Agent.@Nullable Source agent,
      @Nullable LongFunction<NextHopSource> nextHops,
      Consumer<String> warn) {
    this.warn = warn;
    this.scenario = checked.scenario();
    this.inputs = checked.inputs();
    this.choices = choices;
    this.agent = agent;
    this.nextHops = nextHops;
    var _ = choices.get();
  }

  /**
   * Returns the scenario's policy documents.
   *
   * @param fields the values that the command line sets, of which those of documents apply here
   */
  static List<SimulatedPolicy.Text> documents(
      String file, MeshScenario scenario, String placement, Map<String, String> fields)
      throws IOException {
    List<SimulatedPolicy.Text> documents = MeshFiles.documents(file, scenario);
    for (Map.Entry<String, String> field : fields.entrySet()) {
      if (FieldEdits.isOfDocument(field.getKey())) {
        documents = FieldEdits.setInDocument(documents, field.getKey(), field.getValue());
      }
    }
    if (!placement.isEmpty()
        && FieldEdits.keys(documents).stream().noneMatch(key -> key.startsWith("Placement/"))) {
      throw new InputException(
          file + ": --placement has no effect, because the policy has no Placement; add one");
    }
    return documents;
  }

  @Override
  public Variant.Result run(Variant variant, long seed, DoubleConsumer progress) {
    MeshWorld world = new MeshWorld(scenario, inputs);
    try (NextHopSource hops = nextHops == null ? null : nextHops.apply(seed)) {
      MeshResult result =
          agent == null
              ? MeshRun.run(world, seed, choices.get(), hops, progress)
              : AgentRun.execute(
                  agent,
                  seed,
                  run ->
                      MeshRun.run(
                          world,
                          seed,
                          run.replaceRouter(choices.get(), world::deadlineNanos),
                          hops,
                          progress));
      if (hops != null) {
        hops.finish();
      }
      if (result.history().omitted() > 0) {
        warn.accept(
            "warning: %s with seed %d leaves %d rows out of queues.csv and drops.csv, which end after a million each; shorten the run to get all"
                .formatted(variant.name(), seed, result.history().omitted()));
      }
      if (result.history().warmUpTooShort()) {
        warn.accept(
            "warning: %s: after the warmUp of %s, some nodes knew no holder or no path to one; lengthen warmUp, or check that each site has a permitted path of at most eight links to a holder"
                .formatted(variant.name(), FileSummary.time((double) scenario.warmUp().toNanos())));
      }
      return new Variant.Result(MeshFigures.of(variant, seed, result, world.duration()), result);
    }
  }

  @Override
  public WarmUp warmUp() {
    return new WarmUp(scenario.warmUp(), scenario.workload().warmUp());
  }
}

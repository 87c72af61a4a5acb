// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.mesh;

import io.rhizome.simulator.graph.Graph;
import io.rhizome.simulator.graph.Link;
import io.rhizome.simulator.mesh.MeshLayout.Machine;
import io.rhizome.simulator.scenario.MeshEvent;
import io.rhizome.text.Excerpt;
import java.util.BitSet;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Resolves the steps of a timeline, and schedules them in a run. */
final class MeshTimeline {
  private final MeshWorld world;
  private final MeshLayout layout;

  /**
   * The graph on which faults must have a link; null if it is not known yet, or if there is none.
   */
  private final @Nullable Graph graph;

  /** The start and the end of a step. */
  private record Effect(Consumer<MeshRun> begin, Consumer<MeshRun> end) {}

  MeshTimeline(MeshWorld world, @Nullable Graph graph) {
    this.world = world;
    this.layout = world.layout();
    this.graph = graph;
  }

  /**
   * Throws {@link IllegalArgumentException} for a step that is too late, has unknown names, or
   * would have no effect.
   */
  void check() {
    for (int i = 0; i < world.scenario().timeline().size(); i++) {
      var _ = effect(i);
    }
  }

  /** Schedules all steps, from now. */
  void schedule(MeshRun run) {
    List<MeshEvent> steps = world.scenario().timeline();
    for (int i = 0; i < steps.size(); i++) {
      MeshEvent step = steps.get(i);
      Effect effect = effect(i);
      run.simulation.after(step.at(), () -> effect.begin().accept(run));
      if (step.lasts() != null) {
        run.simulation.after(step.at().plus(step.lasts()), () -> effect.end().accept(run));
      }
    }
  }

  private Effect effect(int number) {
    MeshEvent step = world.scenario().timeline().get(number);
    String field = "timeline[" + number + "]";
    if (step.at().compareTo(world.duration()) > 0) {
      throw new IllegalArgumentException(
          field + ".at: the scenario ends before this step; raise duration, or lower at");
    }
    if (!step.crash().isEmpty()) {
      List<Machine> machines = layout.selectMachines(field + ".crash", step.crash());
      return new Effect(run -> machines.forEach(run::crash), run -> machines.forEach(run::restart));
    }
    MeshEvent.ModelLoad load = step.load();
    if (load != null) {
      var _ = world.model(field + ".load.model", load.model());
      List<Machine> machines = layout.selectWorkers(field + ".load.on", load.on());
      return new Effect(
          run -> machines.forEach(machine -> run.node(machine).loadByHand(load.model())),
          run -> {});
    }
    MeshEvent.Delay slowed = step.delay();
    if (slowed != null) {
      String at = field + ".delay";
      MeshWiring.Delay delay =
          new MeshWiring.Delay(
              sites(at + ".from", slowed.from()),
              sites(at + ".to", slowed.to()),
              slowed.by().toNanos());
      requireLinks(at, step, slowed.from(), slowed.to());
      return new Effect(run -> run.wiring.begin(delay), run -> run.wiring.end(delay));
    }
    MeshWiring.Fault fault = fault(field, step);
    return new Effect(run -> run.begin(fault), run -> run.end(fault));
  }

  private MeshWiring.Fault fault(String field, MeshEvent step) {
    MeshEvent.PacketLoss loss = step.loss();
    boolean cut = !step.cut().isEmpty();
    String at = field + (cut ? ".cut" : loss == null ? ".isolate" : ".loss.sites");
    List<String> ends =
        cut ? step.cut().subList(0, 1) : loss == null ? step.isolate() : loss.sites();
    List<String> others = cut ? step.cut().subList(1, 2) : List.of();
    MeshWiring.Fault fault =
        new MeshWiring.Fault(
            sites(at, ends), sites(at, others), loss == null ? 1 : loss.share().value());
    requireLinks(at, step, ends, others);
    return fault;
  }

  /** Returns the numbers of the sites that names stand for. No name stands for all. */
  private BitSet sites(String field, List<String> names) {
    BitSet numbers = new BitSet();
    (names.isEmpty() ? layout.sites() : layout.selectSites(field, names))
        .forEach(site -> numbers.set(site.number()));
    return numbers;
  }

  /** Checks that each name at either end has a link to the other end while the step lasts. */
  private void requireLinks(String field, MeshEvent step, List<String> ends, List<String> others) {
    ends.forEach(name -> requireLink(field, step, name, others));
    others.forEach(name -> requireLink(field, step, name, ends));
  }

  private void requireLink(String field, MeshEvent step, String name, List<String> others) {
    BitSet own = sites(field, List.of(name));
    BitSet far = sites(field, others);
    String ends =
        "%s has no link to %s"
            .formatted(
                Excerpt.of(name),
                others.isEmpty()
                    ? "another site"
                    : others.stream().map(Excerpt::of).collect(Collectors.joining(" or ")));
    if (own.cardinality() == 1 && own.equals(far)) {
      throw new IllegalArgumentException(
          "%s: %s; faults apply between sites, so name two, or use crash".formatted(field, ends));
    }
    if (graph == null) {
      return;
    }
    MeshWiring.Fault pairs = new MeshWiring.Fault(own, far, 1);
    List<Link> links =
        graph.links().stream().filter(link -> pairs.affects(link.one(), link.other())).toList();
    if (links.isEmpty()) {
      throw new IllegalArgumentException(
          "%s: %s; name two neighbours, or add the link to the graph".formatted(field, ends));
    }
    long fromNanos = step.at().toNanos();
    long untilNanos = step.lasts() == null ? Long.MAX_VALUE : fromNanos + step.lasts().toNanos();
    if (links.stream()
        .noneMatch(link -> link.fromNanos() < untilNanos && fromNanos < link.untilNanos())) {
      throw new IllegalArgumentException(
          "%s: %s while this step lasts; change at or lasts, or remove the step"
              .formatted(field, ends));
    }
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.scenario;

import com.fasterxml.jackson.annotation.JsonCreator;
import io.rhizome.simulator.graph.Graph;
import io.rhizome.simulator.graph.Link;
import io.rhizome.simulator.graph.Shapes;
import java.time.Duration;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The links of a mesh scenario in which not all sites reach each other. Its sources add up.
 *
 * @param shape a generator; null for none
 * @param sites the number of sites of the shape
 * @param neighbours their mean number in a random or geometric shape
 * @param linksLast the mean life of a link of a geometric shape; zero if its sites rest
 * @param file an edge list or GraphML; empty for none, as are the next two
 * @param contacts a table of links with their start and end
 * @param positions a table of positions over time
 * @param range the distance up to which two positions have a link
 */
public record GraphSetup(
    @Nullable Shape shape,
    Integer sites,
    Double neighbours,
    Duration linksLast,
    String file,
    String contacts,
    String positions,
    Double range,
    List<LinkSetup> links) {

  /** The generators of {@link Shapes}. */
  public enum Shape {
    LINE,
    RING,
    GRID,
    IRREGULAR_GRID,
    RANDOM,
    GEOMETRIC
  }

  /**
   * A link that the scenario lists. With an {@code rtt} of zero, the scenario's latencies apply.
   */
  public record LinkSetup(
      List<String> between, Duration rtt, @Nullable Bandwidth bandwidth, Share loss) {
    public LinkSetup {
      between = SetupFields.list(between);
      SetupFields.require(
          between.size() == 2 && !between.get(0).equals(between.get(1)),
          "between needs two sites, such as [a, b], not " + between);
      rtt = rtt == null ? Duration.ZERO : SetupFields.period("rtt", rtt, rtt);
      loss = SetupFields.or(loss, new Share(0));
    }

    private Link.Quality quality() {
      return new Link.Quality(
          rtt.toNanos(), bandwidth == null ? 0 : bandwidth.bitsPerSecond(), loss.value());
    }
  }

  public GraphSetup {
    file = SetupFields.or(file, "");
    contacts = SetupFields.or(contacts, "");
    positions = SetupFields.or(positions, "");
    links = SetupFields.list(links);
    SetupFields.require(
        shape != null || !links.isEmpty() || !(file + contacts + positions).isEmpty(),
        "a graph needs shape, file, contacts, positions or links; add one");
    SetupFields.require(
        sites == null || (shape != null && shape != Shape.IRREGULAR_GRID),
        "sites needs a shape other than irregular_grid; remove it");
    SetupFields.require(
        neighbours == null || shape == Shape.RANDOM || shape == Shape.GEOMETRIC,
        "neighbours needs the shape random or geometric; remove it");
    SetupFields.require(
        linksLast == null || shape == Shape.GEOMETRIC,
        "linksLast needs the shape geometric; remove it");
    SetupFields.require(
        positions.isEmpty() == (range == null),
        "range and positions need each other; write for example {positions: walk.csv, range: 250}");
    sites = SetupFields.whole("sites", sites, 9, 2, TierSetup.MAX_NODES);
    neighbours = SetupFields.number("neighbours", neighbours, Math.min(8, sites - 1), 0, sites - 1);
    linksLast = SetupFields.pause("linksLast", linksLast, Duration.ZERO);
    range = SetupFields.number("range", range, 0, 0, 1e15);
  }

  @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
  static GraphSetup inFile(String file) {
    return ScenarioTypes.withField(GraphSetup.class, "file", file);
  }

  /** True if each seed draws its own links. */
  public boolean isRandom() {
    return shape == Shape.RANDOM || shape == Shape.GEOMETRIC;
  }

  /** Returns the names of the shape's sites; none if there is no shape. */
  public List<String> sitesOfShape() {
    return shape == null
        ? List.of()
        : (shape == Shape.IRREGULAR_GRID ? Shapes.irregularGrid() : Shapes.line(sites)).names();
  }

  /**
   * Joins the shape, the files' contents and the listed links. The sites and their order are the
   * same for all draws.
   */
  public Graph draw(Graph ofFiles, Duration duration, RandomGenerator random) {
    Graph.Builder graph = new Graph.Builder();
    if (shape != null) {
      graph.addAll(
          switch (shape) {
            case LINE -> Shapes.line(sites);
            case RING -> Shapes.ring(sites);
            case GRID -> Shapes.grid(sites);
            case IRREGULAR_GRID -> Shapes.irregularGrid();
            case RANDOM -> Shapes.random(sites, neighbours, random);
            case GEOMETRIC ->
                Shapes.geometric(
                    sites, neighbours, linksLast.toNanos(), duration.toNanos(), random);
          });
    }
    graph.addAll(ofFiles);
    links.forEach(
        link -> graph.addLink(link.between().get(0), link.between().get(1), link.quality()));
    return graph.build();
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.graph;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Sites and their links. If two links of a pair exist at once, the later in the list counts. */
public record Graph(List<String> names, List<Link> links) {
  public static final Graph EMPTY = new Graph(List.of(), List.of());

  /**
   * Collects links by the names of their sites. Throws {@link IllegalArgumentException} if they are
   * too many.
   */
  public static final class Builder {
    /** As many as a mesh may have. */
    private static final int MAX_SITES = 2_000;

    /** Bounds the memory of a run's graph to about 200 MB. */
    private static final int MAX_LINKS = 1_000_000;

    private final Map<String, Integer> numbers = new LinkedHashMap<>();
    private final List<Link> links = new ArrayList<>();

    /** Adds a site unless it is known, and returns its number. */
    public int addSite(String name) {
      if (name.isBlank()) {
        throw new IllegalArgumentException("a site has no name; name both ends of each link");
      }
      numbers.putIfAbsent(name, numbers.size());
      if (numbers.size() > MAX_SITES) {
        throw new IllegalArgumentException(
            "there are more than %d sites; use fewer".formatted(MAX_SITES));
      }
      return Objects.requireNonNull(numbers.get(name));
    }

    /** Adds a link that always exists. */
    public void addLink(String one, String other, Link.Quality quality) {
      addLink(one, other, 0, Link.FOR_EVER, quality);
    }

    /** Adds a link for a period. A link from a site to itself only adds the site. */
    public void addLink(
        String one, String other, long fromNanos, long untilNanos, Link.Quality quality) {
      if (links.size() == MAX_LINKS) {
        throw new IllegalArgumentException(
            "there are more than %d links and contacts; use fewer sites or a shorter time"
                .formatted(MAX_LINKS));
      }
      Link link = new Link(addSite(one), addSite(other), fromNanos, untilNanos, quality);
      if (link.one() != link.other()) {
        links.add(link);
      }
    }

    /** Adds the sites and links of a graph. */
    public void addAll(Graph graph) {
      List<String> names = graph.names();
      names.forEach(this::addSite);
      for (Link link : graph.links()) {
        addLink(
            names.get(link.one()),
            names.get(link.other()),
            link.fromNanos(),
            link.untilNanos(),
            link.quality());
      }
    }

    public Graph build() {
      return new Graph(List.copyOf(numbers.keySet()), List.copyOf(links));
    }
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.graph;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.scheduler.time.EventQueue;
import io.rhizome.scheduler.time.VirtualTime;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class ShapesTest {
  private static final long MINUTE = 60_000_000_000L;

  @Test
  void eachShapeHasItsNumberOfLinks() {
    assertThat(Shapes.line(6).links()).hasSize(5);
    assertThat(Shapes.ring(6).links()).hasSize(6);
    assertThat(Shapes.grid(9).links()).hasSize(12);
    assertThat(Shapes.irregularGrid().links()).hasSize(50);
    assertThat(Shapes.random(200, 8, new SplittableRandom(1)).links()).hasSizeBetween(720, 880);
  }

  @Test
  void movingSitesHaveTheStatedNeighboursAndLifeOfLinks() {
    long endNanos = 20 * MINUTE;
    List<Link> links =
        Shapes.geometric(200, 8, 2 * MINUTE, endNanos, new SplittableRandom(1)).links();

    double linkNanos =
        links.stream()
            .mapToDouble(
                link -> (double) (Math.min(endNanos, link.untilNanos()) - link.fromNanos()))
            .sum();
    long ended = links.stream().filter(link -> link.untilNanos() <= endNanos).count();
    assertThat(2 * linkNanos / endNanos / 200).isBetween(7.5, 8.5);
    assertThat(linkNanos / ended / MINUTE).isBetween(1.8, 2.2);
  }

  @Test
  void aPairStaysLinkedWhileOneOfTwoContactsLasts() {
    Graph.Builder graph = new Graph.Builder();
    graph.addLink("a", "b", 0, 20, Link.Quality.DEFAULT);
    graph.addLink("b", "a", 10, 30, Link.Quality.DEFAULT);
    EventQueue queue = new EventQueue(new VirtualTime());
    CurrentLinks links = new CurrentLinks(graph.build(), queue, 100, () -> {});

    queue.runUntil(125);
    assertThat(links.neighbours(0)).containsExactly(1);
    queue.runUntil(131);
    assertThat(links.between(1, 0)).isNull();
  }
}

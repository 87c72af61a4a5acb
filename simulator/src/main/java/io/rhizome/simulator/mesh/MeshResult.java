// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.mesh;

import java.util.List;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/**
 * The result of one run.
 *
 * @param requests the requests after the warm-up, in the order of their arrival
 * @param links the directions between sites that carried traffic
 * @param computeCost the price of the sites, and of the machines while they had a model loaded
 * @param events the number of events that the simulation executed
 */
public record MeshResult(
    List<RequestResult> requests,
    List<LinkTotal> links,
    double computeCost,
    long events,
    MeshHistory history) {
  /** Returns a result of only some requests, for their figures. */
  public static MeshResult of(List<RequestResult> requests) {
    return new MeshResult(
        requests, List.of(), 0, 0, new MeshHistory(1, List.of(), List.of(), 0, false));
  }

  /** Returns the bytes between all sites. */
  public long bytes() {
    return links.stream().mapToLong(LinkTotal::bytes).sum();
  }

  /** Returns the price of compute and traffic. */
  public double cost() {
    return computeCost + links.stream().mapToDouble(LinkTotal::cost).sum();
  }

  /** Returns the share of the selected requests that were answered; NaN if there are none. */
  public double answeredShare(Predicate<RequestResult> which) {
    return requests.stream()
        .filter(which)
        .mapToInt(request -> request.isAnswered() ? 1 : 0)
        .average()
        .orElse(Double.NaN);
  }

  /** Returns a quantile of a time of the answered requests; NaN if there are none. */
  public double millis(ToLongFunction<RequestResult> nanos, double quantile) {
    long[] sorted =
        requests.stream().filter(RequestResult::isAnswered).mapToLong(nanos).sorted().toArray();
    return sorted.length == 0
        ? Double.NaN
        : sorted[Math.max(0, (int) Math.ceil(quantile * sorted.length) - 1)] / 1e6;
  }
}

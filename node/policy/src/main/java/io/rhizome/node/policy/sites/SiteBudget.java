// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.sites;

import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.BackgroundRate;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.mesh.link.BackgroundTraffic.Kind;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Compares the background traffic on a site's priced links with its budget: 1 GB a month, or half a
 * GB for each node if that is more. Each node counts with its quietest ten minutes of the last half
 * hour, so that a join or a rollout raises no alarm. Thread-safe.
 */
final class SiteBudget {
  private static final long PERIOD_NANOS = TimeUnit.MINUTES.toNanos(10);
  private static final int PERIODS = 3;
  private static final double PERIODS_PER_MONTH = 30 * 24 * 6;
  private static final double GB_PER_NODE = 0.5;
  private static final int MAX_NAMED_KINDS = 3;

  /** Bounds the rates that are kept of the site's other nodes. */
  private static final int MAX_RATES = 4_096;

  private final String self;
  private final Deque<Map<Kind, Long>> periods = new ArrayDeque<>();
  private final Map<Key, Heard> others = new HashMap<>();
  private Map<Kind, Long> current = new EnumMap<>(Kind.class);
  private long nowNanos;
  private long periodEndNanos = PERIOD_NANOS;

  private record Key(String node, String kind) {}

  private record Heard(BackgroundRate rate, long atNanos) {}

  SiteBudget(NodeId self) {
    this.self = self.toString();
  }

  /** Counts bytes of this node. Those that requests and jobs cause are not part of the budget. */
  synchronized void add(Map<Kind, Long> bytes) {
    bytes.forEach((kind, added) -> {
      if (kind != Kind.LOAD && kind != Kind.JOBS && added > 0) {
        current.merge(kind, added, Long::sum);
      }
    });
  }

  /** Lets time pass. */
  synchronized void pass(long elapsedNanos) {
    nowNanos += elapsedNanos;
    if (nowNanos >= periodEndNanos) {
      periodEndNanos = nowNanos + PERIOD_NANOS;
      periods.addLast(current);
      current = new EnumMap<>(Kind.class);
      if (periods.size() > PERIODS) {
        periods.removeFirst();
      }
      others.values().removeIf(heard -> nowNanos - heard.atNanos() > PERIOD_NANOS);
    }
  }

  /** The rates of this node; empty during its first half hour. */
  synchronized List<BackgroundRate> ownRates() {
    if (periods.size() < PERIODS) {
      return List.of();
    }
    Map<Kind, Long> quietest =
        Collections.min(
            periods,
            Comparator.comparingLong(
                period -> period.values().stream().mapToLong(bytes -> bytes).sum()));
    return Arrays.stream(Kind.values())
        .map(kind ->
            BackgroundRate.newBuilder()
                .setNode(self)
                .setKind(kind.text())
                .setGbPerMonth(quietest.getOrDefault(kind, 0L) * PERIODS_PER_MONTH / 1e9)
                .build())
        .toList();
  }

  /** Takes a rate of another node of the site. */
  synchronized void merge(BackgroundRate rate) {
    Key key = new Key(rate.getNode(), rate.getKind());
    boolean valid =
        rate.getKind().matches("[a-z]{1,32}")
            && rate.getNode().length() == self.length()
            && Double.isFinite(rate.getGbPerMonth())
            && rate.getGbPerMonth() >= 0;
    if (valid
        && !rate.getNode().equals(self)
        && (others.size() < MAX_RATES || others.containsKey(key))) {
      others.put(key, new Heard(rate, nowNanos));
    }
  }

  /** Returns the problem if the site exceeds its budget. It names the largest kinds of traffic. */
  synchronized Optional<Problem> problem(String site) {
    List<BackgroundRate> rates =
        Stream.concat(ownRates().stream(), others.values().stream().map(Heard::rate)).toList();
    double budgetGb =
        Math.max(1, GB_PER_NODE * rates.stream().map(BackgroundRate::getNode).distinct().count());
    double usedGb = rates.stream().mapToDouble(BackgroundRate::getGbPerMonth).sum();
    if (usedGb <= budgetGb) {
      return Optional.empty();
    }
    Map<String, Double> byKind = new TreeMap<>();
    rates.forEach(rate -> byKind.merge(rate.getKind(), rate.getGbPerMonth(), Double::sum));
    List<Map.Entry<String, Double>> largest =
        byKind.entrySet().stream()
            .filter(kind -> kind.getValue() > 0)
            .sorted(Map.Entry.<String, Double>comparingByValue().reversed())
            .limit(MAX_NAMED_KINDS)
            .toList();
    return Optional.of(
        ProblemKind.LINK_BUDGET.of(
            site,
            site,
            String.format(
                Locale.ROOT,
                "site %s sends %.1f GB a month that no client asked for, above its budget of %.1f: %s",
                site,
                usedGb,
                budgetGb,
                largest.stream()
                    .map(kind ->
                        String.format(Locale.ROOT, "%s %.2f", kind.getKey(), kind.getValue()))
                    .collect(Collectors.joining(", "))),
            remedy(largest.get(0).getKey())));
  }

  private static String remedy(String kind) {
    return switch (kind) {
      case "votes" ->
          "add nodes at a site without a price, or lower the Mesh's voters, so that no node of this site votes";
      case "policy" -> "raise the limit on the age of policy, or change policy less often";
      case "overview", "reports" ->
          "close the consoles and scripts that watch this site, or let them ask less often";
      case "connections", "keepalive" -> "check whether the link or its NAT drops connections";
      default -> "`rhizome node ls --links` shows the traffic of each node";
    };
  }
}

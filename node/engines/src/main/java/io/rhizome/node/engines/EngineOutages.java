// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import io.rhizome.node.base.events.EventSink;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.base.problem.Severity;
import io.rhizome.node.engines.probe.EngineState;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Turns the outages of a node's engines into a problem, events and log lines. Not thread-safe. */
final class EngineOutages {
  private static final Logger log = LoggerFactory.getLogger(EngineOutages.class);

  /** A restart of an engine, or its start beside the node's, is no outage. */
  private static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** vLLM and llama.cpp take minutes to load a large model. */
  private static final long LOADING_GRACE_NANOS = TimeUnit.MINUTES.toNanos(15);

  private static final int MAX_NAMED = 3;

  private final String node;
  private final String site;
  private final EventSink events;

  /** The time since which each engine has been faulty, by its URL. */
  private final Map<String, Long> faultySince = new HashMap<>();

  private final Set<String> reported = new TreeSet<>();

  /**
   * An engine that does not serve all that it should.
   *
   * @param lost the models that no other engine serves
   * @param configured true if the engine is in the node's settings
   */
  record Fault(
      String url, EngineState state, String reason, List<String> lost, boolean configured) {}

  EngineOutages(String node, String site, EventSink events) {
    this.node = node;
    this.site = site;
    this.events = events;
  }

  /**
   * Takes the state of the engines, and returns the node's problem if it has one.
   *
   * @param attached the URLs of all engines
   */
  List<Problem> update(long nowNanos, List<Fault> faults, List<String> attached) {
    List<String> faulty = faults.stream().map(Fault::url).toList();
    faultySince.keySet().retainAll(faulty);
    for (String url : List.copyOf(reported)) {
      if (!faulty.contains(url) && reported.remove(url) && attached.contains(url)) {
        String text = "the engine %s of %s answers again".formatted(url, node);
        log.info("{}", text);
        events.record("engine-returned", node, site, text, url + nowNanos);
      }
    }
    List<Fault> lasting = new ArrayList<>();
    for (Fault fault : faults) {
      long nanos = nowNanos - faultySince.computeIfAbsent(fault.url(), url -> nowNanos);
      long graceNanos = fault.state() == EngineState.LOADING ? LOADING_GRACE_NANOS : GRACE_NANOS;
      if (nanos >= graceNanos && reported.add(fault.url())) {
        log.warn("{}", summary(fault));
        events.record("engine-down", node, site, summary(fault), fault.url() + nowNanos);
      }
      if (reported.contains(fault.url())) {
        lasting.add(fault);
      }
    }
    return lasting.isEmpty() ? List.of() : List.of(problem(lasting));
  }

  private Problem problem(List<Fault> faults) {
    Fault first = faults.get(0);
    Problem problem =
        ProblemKind.ENGINE_DOWN.ofThisNode(
            faults.stream().limit(MAX_NAMED).map(this::summary).collect(Collectors.joining("; ")),
            "start or restart the engine, or if it is gone for good, "
                + (first.configured()
                    ? "remove it from the setting 'engines' of " + Problem.THIS_NODE
                    : "run `rhizome engine rm %s --on %s`"
                        .formatted(first.url(), Problem.THIS_NODE)));
    return faults.stream().allMatch(fault -> fault.lost().isEmpty())
        ? problem
        : problem.withSeverity(Severity.CRITICAL);
  }

  private String summary(Fault fault) {
    String down = "the engine %s of %s is down: %s".formatted(fault.url(), node, fault.reason());
    return fault.lost().isEmpty() ? down : down + ", and no other serves " + join(fault.lost());
  }

  /** Lists a few names, and counts the rest. */
  static String join(List<String> names) {
    String first = names.stream().limit(MAX_NAMED).collect(Collectors.joining(", "));
    return names.size() > MAX_NAMED
        ? first + " and " + (names.size() - MAX_NAMED) + " more"
        : first;
  }
}

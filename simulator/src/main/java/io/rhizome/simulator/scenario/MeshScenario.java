// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.scenario;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A scenario of kind {@code mesh}, as it is written. Every field has a default, which {@code
 * docs/reference/scenarios.md} lists. The files that it names have not been read.
 *
 * @param duration the time for which requests arrive; null for the trace's length or five minutes
 * @param warmUp the time before the first request, in which nodes meet and models are placed
 * @param loadAge the period in which a node renews the load that it reports; 0 for always current
 * @param retransmit false if a lost message is dropped, and not sent again
 * @param graph null if all sites reach each other
 * @param places a table of further sites; empty for none
 * @param tiers the machines and uplinks of each tier
 * @param policy files of policy documents; an entry of several lines is such a file's text
 */
@JsonIgnoreProperties("kind")
public record MeshScenario(
    String name,
    String about,
    @Nullable Duration duration,
    Duration warmUp,
    Duration loadAge,
    Latencies latencies,
    Boolean retransmit,
    @Nullable GraphSetup graph,
    List<SiteSetup> sites,
    String places,
    SortedMap<String, TierSetup> tiers,
    List<ModelSetup> models,
    List<String> policy,
    WorkloadSetup workload,
    List<MeshEvent> timeline)
    implements AnyScenario {

  public MeshScenario {
    name = SetupFields.or(name, "mesh");
    about = SetupFields.or(about, "");
    duration = duration == null ? null : SetupFields.period("duration", duration, duration);
    warmUp = SetupFields.pause("warmUp", warmUp, Duration.ofMinutes(1));
    loadAge = SetupFields.loadAge(loadAge);
    latencies = SetupFields.or(latencies, Latencies.inFile(""));
    retransmit = SetupFields.or(retransmit, true);
    sites = SetupFields.list(sites);
    places = SetupFields.or(places, "");
    tiers = Collections.unmodifiableSortedMap(SetupFields.or(tiers, new TreeMap<>()));
    models = SetupFields.list(models);
    policy = SetupFields.list(policy);
    workload = SetupFields.or(workload, ScenarioTypes.defaults(WorkloadSetup.class));
    timeline = SetupFields.list(timeline);
  }

  /** Returns the setup of a tier, which has the defaults if the scenario does not describe it. */
  public TierSetup tier(String tier) {
    return tiers.getOrDefault(tier, TierSetup.DEFAULT);
  }

  /**
   * The source of the round trips between sites.
   *
   * @param file a matrix; empty to estimate from positions. With a {@code *} for a number, the
   *     matrices of successive times.
   * @param every the time for which each of several matrices holds; null for a single one
   * @param directed true if a message takes half of the value for its own direction
   * @param unit the unit of the file's numbers; empty if the file states it
   * @param rtt the round trip of sites with neither a matrix nor positions
   * @param scale multiplies all round trips between sites
   * @param jitter the maximum extra delay of a message, as a share of its latency
   */
  public record Latencies(
      String file,
      @Nullable Duration every,
      boolean directed,
      String unit,
      Duration rtt,
      Double scale,
      Share jitter) {
    public Latencies {
      file = SetupFields.or(file, "");
      every = every == null ? null : SetupFields.period("every", every, every);
      SetupFields.require(
          file.contains("*") == (every != null),
          "every and a * in file need each other; write for example {file: rtt-*.csv, every: 10s}");
      SetupFields.require(
          !directed || !file.isEmpty(),
          "directed needs a file; add one, or use a delay in the timeline");
      unit = SetupFields.or(unit, "");
      rtt = SetupFields.pause("rtt", rtt, Duration.ofMillis(50));
      scale = SetupFields.number("scale", scale, 1, 0, 1000);
      jitter = SetupFields.or(jitter, new Share(0.05));
    }

    @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
    static Latencies inFile(String file) {
      return ScenarioTypes.withField(Latencies.class, "file", file);
    }
  }
}

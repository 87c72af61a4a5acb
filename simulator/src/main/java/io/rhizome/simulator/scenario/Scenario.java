// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.scenario;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import io.rhizome.gossip.swim.port.GossipConfig;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A gossip scenario: a mesh, a timeline of faults, and expectations. All nodes start at once, with
 * the first two as seeds. Durations are written as {@code 500ms}, {@code 30s}, {@code 5m}, {@code
 * 1h}; shares as {@code 30%} or {@code 0.3}.
 *
 * @param name a short name
 * @param about a one-sentence description
 * @param nodes the initial mesh size, 2 to 5,000; 20 nodes are named {@code n00} to {@code n19}
 * @param network the link properties
 * @param gossip overrides of {@link GossipConfig#defaults()}
 * @param sealed true to encrypt packets, which slows the run but does not change packet sizes
 * @param timeline the steps, in any order
 * @param duration the length of the timeline
 * @param mode the properties to check
 * @param convergeWithin the time allowed for convergence in liveness mode
 * @param expect the expectations for the whole run
 */
@JsonIgnoreProperties("kind")
public record Scenario(
    String name,
    String about,
    Integer nodes,
    Network network,
    GossipConfig gossip,
    boolean sealed,
    List<ScenarioStep> timeline,
    Duration duration,
    Mode mode,
    Duration convergeWithin,
    Expect expect)
    implements AnyScenario {
  private static final int MAX_NODES = 5_000;

  /** The properties that a run checks. */
  public enum Mode {
    /** Checks the invariants only. */
    SAFETY,
    /** Also clears all faults at the end and requires the mesh to converge. */
    LIVENESS
  }

  /**
   * Applies defaults and validates the fields.
   *
   * @throws IllegalArgumentException naming the field and the remedy
   */
  public Scenario(
      @Nullable String name,
      @Nullable String about,
      @Nullable Integer nodes,
      @Nullable Network network,
      @Nullable GossipConfig gossip,
      boolean sealed,
      @Nullable List<ScenarioStep> timeline,
      @Nullable Duration duration,
      @Nullable Mode mode,
      @Nullable Duration convergeWithin,
      @Nullable Expect expect) {
    this.nodes = SetupFields.required("nodes", nodes, "nodes: 20");
    if (this.nodes < 2 || this.nodes > MAX_NODES) {
      throw new IllegalArgumentException(
          "nodes must be 2 to " + MAX_NODES + ", not " + nodes + "; write for example nodes: 20");
    }
    if (duration == null) {
      throw new IllegalArgumentException("duration is missing; write for example duration: 3m");
    }
    this.name = Objects.requireNonNullElse(name, "scenario");
    this.about = Objects.requireNonNullElse(about, "");
    this.network = Objects.requireNonNullElse(network, Network.DEFAULT);
    this.gossip = Objects.requireNonNullElse(gossip, GossipConfig.defaults());
    this.sealed = sealed;
    this.timeline = timeline == null ? List.of() : List.copyOf(timeline);
    this.duration = duration;
    this.mode = Objects.requireNonNullElse(mode, Mode.LIVENESS);
    this.convergeWithin = Objects.requireNonNullElse(convergeWithin, Duration.ofMinutes(1));
    this.expect = Objects.requireNonNullElse(expect, new Expect(null));
  }

  /** The name of a host by number. */
  public String host(int number) {
    int digits = Math.max(2, String.valueOf(nodes - 1).length());
    return "n" + "0".repeat(Math.max(0, digits - String.valueOf(number).length())) + number;
  }

  /**
   * The expectations for the whole run.
   *
   * @param falseDeaths the maximum number of times that a running node is declared dead; unlimited
   *     by default
   */
  public record Expect(@Nullable Integer falseDeaths) {}

  /**
   * The link properties.
   *
   * @param topology the latency range
   * @param jitter the maximum extra delay of a packet, as a share of the latency; default 0.2
   * @param loss the share of packets lost on all links
   * @param duplication the share of datagrams that arrive twice
   * @param reordering the share of datagrams delayed by up to 50 ms
   * @param dialOutOnly hosts that accept no connections
   * @param udpBlocked hosts whose datagrams are blocked
   * @param slowLinks hosts with limited bandwidth
   */
  public record Network(
      @Nullable Place topology,
      @Nullable Share jitter,
      @Nullable Share loss,
      @Nullable Share duplication,
      @Nullable Share reordering,
      @Nullable HostSelector dialOutOnly,
      @Nullable HostSelector udpBlocked,
      @Nullable SlowLinks slowLinks) {
    static final Network DEFAULT = new Network(null, null, null, null, null, null, null, null);

    /** The range of one-way latencies between hosts. */
    public enum Place {
      /** 0.1 to 1 ms. */
      LAN,
      /** 0.5 to 20 ms. */
      WIDE
    }

    /**
     * A bandwidth limit.
     *
     * @param hosts the affected hosts
     * @param kilobits the kilobits per second in each direction
     * @param queueBytes the queue size, beyond which packets are dropped; default 64 KiB
     */
    public record SlowLinks(HostSelector hosts, Long kilobits, @Nullable Long queueBytes) {
      public SlowLinks {
        ScenarioStep.require("hosts", hosts, "n05");
        ScenarioStep.require("kilobits", kilobits, "256");
        if (kilobits < 1) {
          throw new IllegalArgumentException("kilobits must be at least 1, not " + kilobits);
        }
      }
    }
  }
}

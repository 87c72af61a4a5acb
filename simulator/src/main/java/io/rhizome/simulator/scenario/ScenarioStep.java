// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.scenario;

import io.rhizome.gossip.Member;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A single or repeated action on the timeline. Exactly one of the fields after {@code until} must
 * be set.
 *
 * @param at the time from the start
 * @param every the optional repeat interval
 * @param until the end of the repetition; by default the end of the scenario
 * @param crash hosts that stop without notice
 * @param restart hosts that stop, if running, and start again
 * @param replace hosts that are replaced by new identities
 * @param leave hosts that leave gracefully
 * @param join the number of new hosts to start
 * @param partition groups of hosts to disconnect from each other
 * @param cut links to cut in one direction
 * @param heal ends all partitions and cuts
 * @param loss the new packet loss
 * @param starve hosts that get no CPU time
 * @param deaf hosts whose inbound packets are dropped
 * @param mute hosts whose outbound packets are dropped
 * @param slow hosts whose packets are delayed in both directions
 * @param service hosts that need processing time for each packet
 * @param clock hosts whose clock is changed
 * @param publish hosts that publish a new state
 * @param expect an assertion on the nodes' views
 */
public record ScenarioStep(
    Duration at,
    @Nullable Duration every,
    @Nullable Duration until,
    @Nullable HostSelector crash,
    @Nullable Restart restart,
    @Nullable HostSelector replace,
    @Nullable HostSelector leave,
    @Nullable Integer join,
    @Nullable List<HostSelector> partition,
    @Nullable OneWayCut cut,
    @Nullable Boolean heal,
    @Nullable Loss loss,
    @Nullable TemporaryFault starve,
    @Nullable TemporaryFault deaf,
    @Nullable TemporaryFault mute,
    @Nullable Delay slow,
    @Nullable Delay service,
    @Nullable Clock clock,
    @Nullable HostSelector publish,
    @Nullable ViewExpectation expect) {
  private static final String ACTIONS =
      "crash, restart, replace, leave, join, partition, cut, heal, loss, starve, deaf, mute, slow,"
          + " service, clock, publish, expect";

  public ScenarioStep {
    if (at == null) {
      throw new IllegalArgumentException("at is missing; write for example at: 30s");
    }
    if (every != null && every.isZero()) {
      throw new IllegalArgumentException("every must be above 0; write for example every: 10s");
    }
    long given =
        Stream.of(
                crash, restart, replace, leave, join, partition, cut, heal, loss, starve, deaf,
                mute, slow, service, clock, publish, expect)
            .filter(Objects::nonNull)
            .count();
    if (given != 1) {
      throw new IllegalArgumentException(
          "a step needs exactly one action, but has " + given + "; choose one of " + ACTIONS);
    }
    partition = partition == null ? null : List.copyOf(partition);
    if (until != null && (every == null || until.compareTo(at) < 0)) {
      throw new IllegalArgumentException("until requires 'every' and must not be before 'at'");
    }
    if (join != null && join < 1) {
      throw new IllegalArgumentException("join must be at least 1, not " + join);
    }
    if (partition != null && partition.size() < 2) {
      throw new IllegalArgumentException(
          "partition needs two sides or more; write for example partition: [n00..n04, n05..n09]");
    }
    if (Boolean.FALSE.equals(heal)) {
      throw new IllegalArgumentException("heal can only be true; remove the step");
    }
  }

  /** Refuses a record that lacks a field, naming the field and the remedy. */
  static void require(String field, @Nullable Object value, String example) {
    SetupFields.required(field, value, field + ": " + example);
  }

  /** Returns all host selectors of this step. */
  List<HostSelector> hosts() {
    Stream<@Nullable HostSelector> plain =
        Stream.of(
            crash,
            restart == null ? null : restart.hosts(),
            replace,
            leave,
            cut == null ? null : cut.from(),
            cut == null ? null : cut.to(),
            loss == null ? null : loss.hosts(),
            starve == null ? null : starve.hosts(),
            deaf == null ? null : deaf.hosts(),
            mute == null ? null : mute.hosts(),
            slow == null ? null : slow.hosts(),
            service == null ? null : service.hosts(),
            clock == null ? null : clock.hosts(),
            publish,
            expect == null ? null : expect.by(),
            expect == null ? null : expect.of());
    Stream<HostSelector> sides = partition == null ? Stream.empty() : partition.stream();
    return Stream.concat(plain.filter(Objects::nonNull), sides).toList();
  }

  /**
   * A restart.
   *
   * @param hosts the affected hosts
   * @param disk the state of their disks; kept by default
   */
  public record Restart(HostSelector hosts, @Nullable Disk disk) {
    public Restart {
      require("hosts", hosts, "n05");
    }
  }

  /** The state of the disk, which stores the boot epoch, after a restart. */
  public enum Disk {
    /** The disk is unchanged. */
    KEPT,
    /** The disk is restored to its state at the node's first start. */
    OLD,
    /** The disk is empty. */
    LOST
  }

  /** The links from one group of hosts to another, in that direction only. */
  public record OneWayCut(HostSelector from, HostSelector to) {
    public OneWayCut {
      require("from", from, "n05");
      require("to", to, "n06");
    }
  }

  /**
   * Packet loss.
   *
   * @param share the share of packets lost
   * @param hosts the hosts whose inbound and outbound packets are affected; by default all links
   */
  public record Loss(Share share, @Nullable HostSelector hosts) {
    public Loss {
      require("share", share, "5%");
    }
  }

  /**
   * A temporary fault.
   *
   * @param hosts the affected hosts
   * @param lasts the duration
   */
  public record TemporaryFault(HostSelector hosts, Duration lasts) {
    public TemporaryFault {
      require("hosts", hosts, "n05");
      require("lasts", lasts, "10s");
    }
  }

  /**
   * An added delay.
   *
   * @param hosts the affected hosts
   * @param by the delay; zero removes it
   */
  public record Delay(HostSelector hosts, Duration by) {
    public Delay {
      require("hosts", hosts, "n05");
      require("by", by, "50ms");
    }
  }

  /**
   * A clock change.
   *
   * @param hosts the affected hosts
   * @param ahead an optional step forward, as after a suspend
   * @param driftPpm the drift in parts per million; negative for a slow clock
   */
  public record Clock(HostSelector hosts, @Nullable Duration ahead, long driftPpm) {
    public Clock {
      require("hosts", hosts, "n05");
    }
  }

  /**
   * An assertion on membership views. Stopped observers and a node's view of itself are skipped.
   *
   * @param by the observers; all by default
   * @param of the observed hosts
   * @param as the accepted statuses; an unknown member never matches
   * @param reachable {@code direct}, {@code via} or {@code none}; any by default
   */
  public record ViewExpectation(
      @Nullable HostSelector by,
      HostSelector of,
      @Nullable List<Member.Status> as,
      @Nullable Reach reachable) {
    public ViewExpectation {
      require("of", of, "n05");
      as = as == null ? null : List.copyOf(as);
    }
  }

  /** Kinds of {@link io.rhizome.gossip.Reachability}. */
  public enum Reach {
    /** The member is directly reachable. */
    DIRECT,
    /** The member is reachable through a relay. */
    VIA,
    /** The member is unreachable. */
    NONE
  }
}

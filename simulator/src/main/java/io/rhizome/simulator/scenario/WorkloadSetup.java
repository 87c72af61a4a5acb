// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.scenario;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The requests of a mesh scenario: those of a trace, or else Poisson arrivals.
 *
 * @param rate the requests per second of all sites together, at noon and between bursts
 * @param zipf the exponent of the models' popularity, in their order; 0 for equal shares
 * @param trace a file of requests; empty to generate them
 * @param unit the unit of the trace's times; empty if the file states it
 * @param speed divides the times of the trace
 * @param via the node, site or tier to which all clients send; empty for the nearest nodes
 * @param deadline the time for which a client waits for the whole answer
 */
public record WorkloadSetup(
    Double rate,
    @Nullable Bursts bursts,
    @Nullable Day day,
    Double zipf,
    Chats chats,
    String trace,
    String unit,
    Double speed,
    String via,
    @Nullable Duration deadline) {

  public WorkloadSetup {
    trace = SetupFields.or(trace, "");
    SetupFields.require(
        trace.isEmpty() || (rate == null && bursts == null && day == null),
        "trace gives the times of all requests; remove rate, bursts and day, or set speed");
    rate = SetupFields.number("rate", rate, 10, 0, 1e6);
    zipf = SetupFields.number("zipf", zipf, 0, 0, 10);
    chats = SetupFields.or(chats, ScenarioTypes.defaults(Chats.class));
    unit = SetupFields.or(unit, "");
    speed = SetupFields.number("speed", speed, 1, 0.001, 1e6);
    via = SetupFields.or(via, "");
    deadline = deadline == null ? null : SetupFields.period("deadline", deadline, deadline);
  }

  /** Multiplies the rate by {@code times} at the end of each period {@code every}. */
  public record Bursts(Duration every, Duration lasts, Double times) {
    public Bursts {
      every = SetupFields.period("every", every, Duration.ofMinutes(1));
      lasts = SetupFields.period("lasts", lasts, every.dividedBy(10));
      SetupFields.require(lasts.compareTo(every) <= 0, "lasts must not be longer than every");
      times = SetupFields.number("times", times, 5, 1, 1_000);
    }
  }

  /**
   * A rate that follows the sun at each site. The scenario starts at midnight in Greenwich.
   *
   * @param lasts the length of a day
   * @param night the rate at midnight, as a share of that at noon
   */
  public record Day(Duration lasts, Share night) {
    public Day {
      lasts = SetupFields.period("lasts", lasts, Duration.ofDays(1));
      night = SetupFields.or(night, new Share(0.1));
    }
  }

  /**
   * The conversations with language models. Each turn repeats all earlier ones.
   *
   * @param input the new tokens of a turn's prompt
   * @param output the tokens of an answer
   * @param pause the mean time between two turns
   */
  public record Chats(Integer turns, Integer input, Integer output, Duration pause) {
    public Chats {
      turns = SetupFields.whole("turns", turns, 4, 1, 100);
      input = SetupFields.whole("input", input, 1_000, 1, 100_000);
      output = SetupFields.whole("output", output, 200, 1, 100_000);
      pause = SetupFields.period("pause", pause, Duration.ofSeconds(15));
    }
  }
}

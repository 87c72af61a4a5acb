// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.conversation;

import io.rhizome.scheduler.time.EventQueue;
import io.rhizome.scheduler.time.VirtualTime;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.PriorityQueue;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The answers of a real engine, which a simulated one can repeat. The recording is split wherever
 * the engine was idle, so that the error of one busy period does not carry over to the next.
 */
public final class Recording {
  private final List<List<TimedAnswer>> periods = new ArrayList<>();

  /**
   * The medians of the busy periods with the same number of parallel requests, in milliseconds.
   *
   * @param streams the most requests at once
   */
  public record Comparison(
      int streams,
      int answers,
      double firstToken,
      double simulatedFirstToken,
      double latency,
      double simulatedLatency) {
    /** Returns the error of the median time for an answer, as a share of the recorded one. */
    public double error() {
      return simulatedLatency / latency - 1;
    }
  }

  /** Takes answers in the order of their requests. */
  public Recording(List<TimedAnswer> answers) {
    long idleNanos = Long.MIN_VALUE;
    for (TimedAnswer answer : answers) {
      if (answer.sentNanos() >= idleNanos) {
        periods.add(new ArrayList<>());
      }
      periods.get(periods.size() - 1).add(answer);
      idleNanos = Math.max(idleNanos, answer.sentNanos() + answer.latencyNanos());
    }
  }

  List<List<TimedAnswer>> periods() {
    return periods;
  }

  /** Sends the requests of each busy period to an idle engine, and returns its answers. */
  List<List<TimedAnswer>> replay(EngineModel model) {
    VirtualTime time = new VirtualTime();
    EventQueue events = new EventQueue(time);
    BatchingEngine engine = new BatchingEngine(time, events, model);
    List<List<TimedAnswer>> replayed = new ArrayList<>();
    for (List<TimedAnswer> period : periods) {
      List<TimedAnswer> answers = new ArrayList<>();
      long shiftNanos = time.nowNanos() - period.get(0).sentNanos();
      period.forEach(real ->
          events.at(real.sentNanos() + shiftNanos, () -> send(real, engine, time, answers::add)));
      while (events.runNext(Long.MAX_VALUE)) {
        // The engine schedules steps until it is idle.
      }
      replayed.add(answers);
    }
    return replayed;
  }

  private static void send(
      TimedAnswer real, BatchingEngine engine, VirtualTime time, Consumer<TimedAnswer> ended) {
    long sentNanos = time.nowNanos();
    long[] firstTokenNanos = {0};
    List<Integer> blocks =
        Collections.nCopies(real.inputTokens() / TraceRequest.BLOCK_TOKENS + 1, 0);
    var _ =
        engine.run(
            new TraceRequest(0, real.inputTokens(), real.outputTokens(), blocks),
            () -> firstTokenNanos[0] = time.nowNanos() - sentNanos,
            cached ->
                ended.accept(
                    new TimedAnswer(
                        real.sentNanos(),
                        real.inputTokens(),
                        real.outputTokens(),
                        firstTokenNanos[0],
                        time.nowNanos() - sentNanos)));
  }

  /** Compares the recording with an engine without a prefix cache. */
  public List<Comparison> compare(EngineModel model) {
    List<List<TimedAnswer>> replayed = replay(model);
    SortedMap<Integer, List<Integer>> byStreams =
        IntStream.range(0, periods.size())
            .boxed()
            .collect(
                Collectors.groupingBy(
                    i -> streams(periods.get(i)), TreeMap::new, Collectors.toList()));
    List<Comparison> comparisons = new ArrayList<>();
    byStreams.forEach((streams, numbers) -> {
      List<TimedAnswer> real = numbers.stream().flatMap(i -> periods.get(i).stream()).toList();
      List<TimedAnswer> simulated =
          numbers.stream().flatMap(i -> replayed.get(i).stream()).toList();
      comparisons.add(
          new Comparison(
              streams,
              real.size(),
              medianMillis(real, TimedAnswer::firstTokenNanos),
              medianMillis(simulated, TimedAnswer::firstTokenNanos),
              medianMillis(real, TimedAnswer::latencyNanos),
              medianMillis(simulated, TimedAnswer::latencyNanos)));
    });
    return comparisons;
  }

  private static int streams(List<TimedAnswer> period) {
    PriorityQueue<Long> ends = new PriorityQueue<>();
    int most = 0;
    for (TimedAnswer answer : period) {
      while (!ends.isEmpty() && ends.element() <= answer.sentNanos()) {
        ends.remove();
      }
      ends.add(answer.sentNanos() + answer.latencyNanos());
      most = Math.max(most, ends.size());
    }
    return most;
  }

  private static double medianMillis(List<TimedAnswer> answers, ToLongFunction<TimedAnswer> nanos) {
    long[] sorted = sorted(answers, nanos);
    return (sorted[(sorted.length - 1) / 2] + sorted[sorted.length / 2]) / 2e6;
  }

  static long[] sorted(List<TimedAnswer> answers, ToLongFunction<TimedAnswer> nanos) {
    return answers.stream().mapToLong(nanos).sorted().toArray();
  }
}

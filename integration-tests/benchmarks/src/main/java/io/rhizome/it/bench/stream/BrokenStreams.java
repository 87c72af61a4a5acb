// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.stream;

import io.rhizome.it.bench.Readings;
import io.rhizome.it.engine.CountingChat;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;

/** Opens many streams, lets a fault strike in the middle of them, and checks each answer. */
final class BrokenStreams {
  static final String MODEL = "lasting";
  static final int STREAMS = 200;

  /** The settings of the engines. An answer takes 15 s, so all streams run at once. */
  static final List<String> ENGINE = List.of("models=" + MODEL, "slots=256", "stepMillis=250");

  static final Duration LIMIT = Duration.ofMinutes(2);
  private static final int TOKENS = 60;
  private static final int GROUP = 25;
  private static final int MAX_SENT = 10 * STREAMS;

  /** Strikes while the streams run. */
  interface Fault {
    /** Returns the number of streams that it hits. */
    long strike(List<CountingChat> streams) throws IOException, InterruptedException;
  }

  private BrokenStreams() {}

  /** Adds the readings NAME_hit and NAME_pause_s, and returns the number of failed streams. */
  static int run(
      String name,
      HttpClient http,
      Supplier<HttpRequest.Builder> entry,
      Readings readings,
      Fault fault)
      throws IOException, InterruptedException {
    List<CountingChat> streams =
        open(i -> CountingChat.start(http, entry.get(), MODEL, i + name, TOKENS));
    long hit = fault.strike(streams);
    if (hit == 0) {
      throw new IllegalStateException("the fault '" + name + "' hit no stream");
    }
    Awaitility.await("the ends")
        .atMost(LIMIT)
        .until(() -> streams.stream().allMatch(CountingChat::hasEnded));
    List<String> defects = streams.stream().flatMap(chat -> chat.defect().stream()).toList();
    defects.stream().limit(3).forEach(defect -> System.out.println("  " + name + ": " + defect));
    long pauseMillis =
        streams.stream().mapToLong(chat -> chat.longestPause().toMillis()).max().orElse(0);
    var _ = readings.with(name + "_hit", (double) hit).with(name + "_pause_s", pauseMillis / 1e3);
    return defects.size();
  }

  /**
   * Opens the streams in groups, and returns when all have text. A node that is behind with its
   * work refuses new requests. Those are replaced, since no fault has struck yet.
   */
  private static List<CountingChat> open(IntFunction<CountingChat> start) {
    List<CountingChat> streams = new ArrayList<>();
    int sent = 0;
    while (streams.size() < STREAMS) {
      int size = Math.min(GROUP, STREAMS - streams.size());
      List<CountingChat> group = IntStream.range(sent, sent + size).mapToObj(start).toList();
      sent += size;
      Awaitility.await("the first tokens")
          .atMost(LIMIT)
          .until(() -> group.stream().allMatch(chat -> !chat.text().isEmpty() || chat.hasEnded()));
      for (CountingChat chat : group) {
        if (!chat.text().isEmpty()) {
          streams.add(chat);
        } else if (sent > MAX_SENT) {
          throw new IllegalStateException("streams do not begin: " + chat.defect().orElseThrow());
        }
      }
    }
    if (sent > STREAMS) {
      System.out.printf("  %d streams were refused and sent again%n", sent - STREAMS);
    }
    return streams;
  }
}

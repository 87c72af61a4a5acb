// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.storm;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * All that happened in one run. Each event is also appended to {@code history.jsonl} at once, so
 * the file outlasts an aborted run. Thread-safe.
 */
final class History implements AutoCloseable {
  private static final ObjectMapper JSON = new ObjectMapper();

  private final long beganNanos = System.nanoTime();
  private final List<Event> events = new ArrayList<>();
  private final Writer file;

  History(Path directory) throws IOException {
    file = Files.newBufferedWriter(directory.resolve("history.jsonl"));
  }

  long nowMillis() {
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beganNanos);
  }

  synchronized void add(Event event) {
    events.add(event);
    // The time of day leads to the same moment in the nodes' logs.
    ObjectNode line =
        JSON.createObjectNode()
            .put("millis", nowMillis())
            .put("time", Instant.now().toString())
            .put("event", event.getClass().getSimpleName());
    line.setAll(JSON.<ObjectNode>valueToTree(event));
    try {
      file.write(line + "\n");
      file.flush();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot write the history", e);
    }
  }

  void note(String text) {
    add(new Event.Note(text));
  }

  /** Adds a note, and prints it as progress. */
  void announce(String text) {
    note(text);
    System.out.printf("  %4d s  %s%n", nowMillis() / 1000, text);
  }

  void violate(String invariant, String evidence) {
    add(new Event.Violation(invariant, evidence));
  }

  synchronized List<Event> events() {
    return List.copyOf(events);
  }

  /** Returns the events of one type, in their order. */
  static <T extends Event> List<T> select(List<Event> events, Class<T> type) {
    return events.stream().filter(type::isInstance).map(type::cast).toList();
  }

  @Override
  public synchronized void close() throws IOException {
    file.close();
  }
}

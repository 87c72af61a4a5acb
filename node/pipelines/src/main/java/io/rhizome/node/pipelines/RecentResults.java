// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines;

import io.rhizome.mesh.v1.PipelineFrame;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.pipelines.sources.SourceInput;
import io.rhizome.v1.TailPipelineResponse;
import java.lang.ref.SoftReference;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The latest results and the latest frame of one run, for people who watch it. Thread-safe. */
final class RecentResults {
  static final int MAX_RESULTS = 256;
  private static final int MAX_CHARS = 512 << 10;
  private static final int MAX_FRAME_BYTES = 2 << 20;

  static final int MAX_KEPT_FRAMES = 8;

  /** The results that a first call gets. */
  private static final int FIRST_RESULTS = 10;

  /** Begins each cursor, so that the cursor of another run is not misread. */
  private final String prefix;

  private final Deque<String> results = new ArrayDeque<>();
  private long added;
  private long chars;

  /** No budget covers the latest frame, so it yields if memory is short. */
  private volatile SoftReference<@Nullable Shown> latest = new SoftReference<>(null);

  /** The latest frames with findings, by number. They yield to memory too. */
  private final NavigableMap<Long, SoftReference<Shown>> kept = new TreeMap<>();

  private record Shown(SourceInput input, String result) {}

  RecentResults(NodeRuntime runtime) {
    prefix = runtime.newId() + ":";
  }

  synchronized void add(String result) {
    results.add(result);
    added++;
    chars += result.length();
    while (results.size() > MAX_RESULTS || (chars > MAX_CHARS && results.size() > 1)) {
      chars -= results.remove().length();
    }
  }

  /**
   * Takes an input that has an image.
   *
   * @param keep true if the frame should stay available after later ones
   */
  synchronized void setFrame(SourceInput input, String result, boolean keep) {
    if (input.content().size() <= MAX_FRAME_BYTES) {
      Shown shown = new Shown(input, result);
      latest = new SoftReference<>(shown);
      if (keep && result.length() <= MAX_CHARS / MAX_KEPT_FRAMES) {
        kept.put(kept.isEmpty() ? 1 : kept.lastKey() + 1, new SoftReference<>(shown));
        kept.headMap(kept.lastKey() - MAX_KEPT_FRAMES, true).clear();
      }
    }
  }

  /**
   * Returns a kept image, or the latest for 0, if it is small enough. Blocks while it encodes a
   * frame.
   */
  PipelineFrame frame(long number) {
    Map<Long, Shown> available = listKept();
    PipelineFrame.Builder frame = PipelineFrame.newBuilder();
    available.forEach((each, shown) -> frame.putKept(each, shown.result()));
    Shown shown = number == 0 ? latest.get() : available.get(number);
    if (shown != null) {
      shown
          .input()
          .image()
          .filter(image -> image.size() <= MAX_FRAME_BYTES)
          .ifPresent(image -> frame.setImage(image).setResult(shown.result()));
    }
    return frame.build();
  }

  private synchronized Map<Long, Shown> listKept() {
    Map<Long, Shown> available = new TreeMap<>();
    kept.forEach((number, reference) ->
        Optional.ofNullable(reference.get()).ifPresent(shown -> available.put(number, shown)));
    return available;
  }

  synchronized TailPipelineResponse after(String cursor) {
    long seen = 0;
    if (cursor.isEmpty()) {
      seen = added - Math.min(results.size(), FIRST_RESULTS);
    } else if (cursor.matches(prefix + "\\d{1,18}")) {
      seen = Long.parseLong(cursor.substring(prefix.length()));
    }
    long oldest = added - results.size();
    return TailPipelineResponse.newBuilder()
        .addAllResults(results.stream().skip(Math.max(0, seen - oldest)).toList())
        .setMissed(Math.max(0, oldest - seen))
        .setCursor(prefix + added)
        .build();
  }
}

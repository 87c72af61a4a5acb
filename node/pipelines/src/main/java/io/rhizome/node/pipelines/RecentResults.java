// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines;

import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.v1.TailPipelineResponse;
import java.util.ArrayDeque;
import java.util.Deque;

/** The latest results and frames of one run, for people who watch it. Thread-safe. */
final class RecentResults {
  static final int MAX_RESULTS = 256;
  private static final int MAX_CHARS = 512 << 10;

  /** The results that a first call gets. */
  private static final int FIRST_RESULTS = 10;

  /** Begins each cursor, so that the cursor of another run is not misread. */
  private final String prefix;

  private final Deque<String> results = new ArrayDeque<>();
  private long added;
  private long chars;

  private final FrameStore.Run frames;

  RecentResults(NodeRuntime runtime, FrameStore store) {
    prefix = runtime.newId() + ":";
    frames = store.openRun();
  }

  FrameStore.Run frames() {
    return frames;
  }

  synchronized void add(String result) {
    results.add(result);
    added++;
    chars += result.length();
    while (results.size() > MAX_RESULTS || (chars > MAX_CHARS && results.size() > 1)) {
      chars -= results.remove().length();
    }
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

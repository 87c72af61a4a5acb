// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.storm;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/** Copies new errors and stack traces from the nodes' logs into the history. Thread-safe. */
final class LogWatch {
  private static final Pattern ERROR = Pattern.compile("^[\\d:.]+ ERROR ");

  private final StormMesh mesh;
  private final History history;
  private final Map<String, Integer> linesSeen = new HashMap<>();

  LogWatch(StormMesh mesh, History history) {
    this.mesh = mesh;
    this.history = history;
  }

  synchronized void scan() throws IOException {
    for (String host : Layout.HOSTS) {
      byte[] log = Files.readAllBytes(mesh.node(host).process().log());
      String text = new String(log, StandardCharsets.UTF_8);
      List<String> lines = text.substring(0, text.lastIndexOf('\n') + 1).lines().toList();
      for (String line : findErrors(lines, linesSeen.getOrDefault(host, 0))) {
        history.add(new Event.LoggedError(host, history.nowMillis(), line));
      }
      linesSeen.put(host, lines.size());
    }
  }

  /** Returns the errors and the first lines of stack traces, from the given index on. */
  static List<String> findErrors(List<String> lines, int from) {
    List<String> found = new ArrayList<>();
    for (int i = from; i < lines.size(); i++) {
      String before = i == 0 ? "" : lines.get(i - 1);
      if (ERROR.matcher(lines.get(i)).find()) {
        found.add(lines.get(i));
      } else if (lines.get(i).startsWith("\tat ")
          && !before.startsWith("\t")
          && !before.startsWith("Caused by")) {
        found.add(before);
      }
    }
    return found;
  }
}

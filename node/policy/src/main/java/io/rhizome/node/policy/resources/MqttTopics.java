// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.resources;

import java.nio.charset.StandardCharsets;
import java.util.List;

/** The rules of MQTT for topics and topic filters. */
final class MqttTopics {
  private static final int MAX_BYTES = 65_535;

  private MqttTopics() {}

  /** Tests a topic to publish to, which has no wildcards. */
  static boolean isTopic(String text) {
    return isFilter(text) && !text.contains("+") && !text.contains("#");
  }

  /** Tests a filter, in which {@code +} may stand for any level, and {@code #} for the last. */
  static boolean isFilter(String text) {
    List<String> levels = levels(text);
    return !text.isEmpty()
        && text.indexOf(0) < 0
        && StandardCharsets.UTF_8.newEncoder().canEncode(text)
        && text.getBytes(StandardCharsets.UTF_8).length <= MAX_BYTES
        && !levels.subList(0, levels.size() - 1).contains("#")
        && levels.stream()
            .allMatch(
                level -> level.length() == 1 || !(level.contains("+") || level.contains("#")));
  }

  /** Tests whether a filter can match a topic, in which {@code +} stands for any level. */
  static boolean matches(String filter, String topic) {
    List<String> wanted = levels(filter);
    List<String> given = levels(topic);
    for (int i = 0; i < wanted.size(); i++) {
      if (wanted.get(i).equals("#")) {
        return true;
      }
      if (i == given.size()
          || !(wanted.get(i).equals("+")
              || given.get(i).equals("+")
              || wanted.get(i).equals(given.get(i)))) {
        return false;
      }
    }
    return wanted.size() == given.size();
  }

  static List<String> levels(String text) {
    return List.of(text.split("/", -1));
  }
}

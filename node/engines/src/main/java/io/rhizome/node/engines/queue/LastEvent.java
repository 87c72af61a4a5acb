// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.queue;

import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * Recognises the last event of an engine's stream. Many clients disconnect as soon as they have it,
 * before the response ends. Such a client has not given up.
 */
final class LastEvent {
  private static final List<String> MARKS =
      List.of("[DONE]", "message_stop", "response.completed", "\"done\":true", "\"stop\":true");

  private LastEvent() {}

  static boolean isIn(byte[] chunk) {
    return MARKS.stream().anyMatch(new String(chunk, StandardCharsets.ISO_8859_1)::contains);
  }
}

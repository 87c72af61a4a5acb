// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.engine;

import io.rhizome.node.base.error.ServingError;
import java.util.Map;
import java.util.Optional;

/**
 * Watches a streamed answer on its way to the client, so that another engine can continue it. It
 * knows the formats, which serving does not. Calls come one at a time, and do not block.
 */
public interface Continuation {
  /** What became of a stream that broke off. The names are labels of a metric. */
  enum Outcome {
    CONTINUED,
    TURNED_OFF,
    NOT_PLAIN_TEXT,
    UNKNOWN_WEIGHTS,
    TOO_LONG,
    TOO_OFTEN,
    NO_ENGINE
  }

  /** The reason why a stream is not continued. */
  record Obstacle(Outcome outcome, String why) {}

  /** The error of a stream that lacks its last event. */
  String ENDED_EARLY = "the engine ended its answer too early";

  /** Turns continuing off, before the answer begins. */
  void forbid(String why);

  /** Takes the head of the first engine's answer, and returns the headers for the client. */
  Map<String, String> begin(int status, Map<String, String> headers);

  /** Takes the next bytes, and returns those for the client; possibly none. */
  byte[] pass(byte[] chunk);

  /** Returns how the answer is broken, if its bytes end here. */
  Optional<ServingError> breakAtEnd();

  /** The weights of the engine that began the answer; empty if unknown. */
  String weights();

  /** Returns what keeps the answer from being continued now. It parses the kept bytes. */
  Optional<Obstacle> obstacle();

  /** Returns the request for the rest of the answer. Requires that there is no obstacle. */
  EngineRequest next();

  /** Forgets the bytes that were held back, since the answer to {@link #next} begins. */
  void resume();

  /** Returns the bytes that the client still gets if no other engine goes on. */
  byte[] remainder();

  /** Returns whether the engine has sent the last event, or an error of its own. */
  boolean hasOwnEnd();

  /** Frees what is kept. Idempotent. */
  void close();
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.mesh;

import io.rhizome.scheduler.DispatchError;
import io.rhizome.simulator.link.DropReason;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The fate of one request, at the time when it ended for its client.
 *
 * @param arrivedNanos the time at which the client sent it
 * @param entrySite the site of the client
 * @param node the node that answered; empty if none did
 * @param site the site of that node
 * @param hops the times that the answered attempt was forwarded
 * @param relays the sites that the answered attempt passed between its entry and its node
 * @param path the sites from that of the client to that of the node. If the request failed, those
 *     that its last attempt reached.
 * @param answerPath the sites that the answer or a peer's error reached; empty if none was sent
 * @param bytes the bytes that crossed between sites for all its attempts until it ended, with
 *     headers
 * @param lateBytes the bytes that its attempts carried after it had ended
 * @param latencyNanos the time to the end of the answer, or to the error
 * @param firstTokenNanos the time to the start of the answer; -1 if there was none
 * @param inputTokens the length of the prompt; 0 unless the model is a language model
 * @param cachedTokens the part of the prompt that the engine had cached
 * @param cold true if it waited for its model to be loaded
 * @param drop the reason why the latest of its lost messages was dropped; null if none was
 */
public record RequestResult(
    long arrivedNanos,
    String entrySite,
    String model,
    String node,
    String site,
    int hops,
    List<String> relays,
    List<String> path,
    List<String> answerPath,
    long bytes,
    long lateBytes,
    long latencyNanos,
    long firstTokenNanos,
    int inputTokens,
    int cachedTokens,
    boolean cold,
    @Nullable DropReason drop,
    Ending outcome) {

  /** The ways in which a request ends. */
  public enum Ending {
    ANSWERED,
    /** All holders were full. */
    OVERLOADED,
    /** No holder was known or reachable, or the entry node was down. */
    UNAVAILABLE,
    /** Policy allowed no holder. */
    FORBIDDEN,
    /** The deadline passed. */
    EXPIRED,
    /** A connection broke, and the request could not be repeated. */
    BROKEN;

    static Ending of(DispatchError error) {
      return switch (error.kind()) {
        case OVERLOADED -> OVERLOADED;
        case NO_HOLDER, UNAVAILABLE -> UNAVAILABLE;
        case FORBIDDEN -> FORBIDDEN;
        case DEADLINE_EXCEEDED -> EXPIRED;
        case FINAL, CANCELLED, MAY_HAVE_RUN -> BROKEN;
      };
    }
  }

  /** Returns true if the client got its whole answer in time. */
  public boolean isAnswered() {
    return outcome == Ending.ANSWERED;
  }

  /** Returns the number of links between sites on the {@link #path}. */
  public int links() {
    return path.size() - 1;
  }

  RequestResult withTotalBytes(long total) {
    return new RequestResult(
        arrivedNanos,
        entrySite,
        model,
        node,
        site,
        hops,
        relays,
        path,
        answerPath,
        bytes,
        total - bytes,
        latencyNanos,
        firstTokenNanos,
        inputTokens,
        cachedTokens,
        cold,
        drop,
        outcome);
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.link;

/** The current properties of the links between sites, and the observer of their traffic. */
public interface Wiring {
  /** Returns the time from one site to another, without jitter and queues. */
  long delayNanos(int from, int to);

  /** Returns the share of packets that one direction loses; 1 if it is down or does not exist. */
  double loss(int from, int to);

  /** True if two sites have a link at some time of the run, even if it is down now. */
  default boolean isEverLinked(int from, int to) {
    return true;
  }

  /** Returns the time that a site needs to send one byte; 0 if it has no limit. */
  default double uplinkNanosPerByte(int site) {
    return 0;
  }

  /** Returns the time that a site needs to receive one byte, if its links share a limit; else 0. */
  default double downlinkNanosPerByte(int site) {
    return 0;
  }

  /** Returns the time that one direction needs for a byte; 0 if only its sites limit it. */
  default double linkNanosPerByte(int from, int to) {
    return 0;
  }

  /** Called with bytes that have arrived at an even rate from {@code sinceNanos} until now. */
  default void onCarried(int from, int to, Traffic kind, long bytes, long sinceNanos) {}

  /** Called each time that packet loss hits a message, whether or not it is sent again. */
  default void onLost(int from, int to) {}

  /** Called for a dropped message. {@code to} is its own site unless it was given to a link. */
  default void onDropped(Message message, int to, DropReason reason) {}
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.events;

/**
 * Records events for {@code rhizome mesh events} and the console. The node adds the time, an id and
 * its own name. Thread-safe; does not block or throw.
 *
 * <p>A kind is lower-case words with hyphens, subject first, such as {@code node-died}. The subject
 * is the name of a node, site, model or document. The site is the one that the event concerns, or
 * empty for the whole mesh. The text is a sentence that can be read alone. Events travel to other
 * regions, so they hold no secrets and no contents of requests.
 */
public interface EventSink {
  /**
   * Records an event that is kept once, however often and by whichever nodes it is recorded.
   *
   * @param occurrence tells this event from others of its kind and subject, such as a version
   */
  void record(String kind, String subject, String site, String text, String occurrence);

  /** Records an event. If other nodes record an equal one within two minutes, it is kept once. */
  default void record(String kind, String subject, String site, String text) {
    record(kind, subject, site, text, "");
  }
}

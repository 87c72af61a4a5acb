// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.link;

/** The reason why a message did not reach the next site. */
public enum DropReason {
  /** The link went down before the message had crossed, or was down already. */
  CUT,
  /** The sender chose a site to which the graph never has a link. */
  NO_LINK,
  /** The link lost the message, and the sender did not send it again. */
  LOSS,
  /** The node or site that held the message, or that the message reached, was down. */
  CRASH,
  /** Too many messages waited at the site. */
  QUEUE_FULL,
  /** The message had crossed too many links. */
  HOP_LIMIT,
  /** The message had been on its way for too long. */
  AGE
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.link;

/** The reason why a message did not reach the next site. */
public enum DropReason {
  /** Its link went down before it had crossed, or was down already. */
  CUT,
  /** Its link lost it, and did not send it again. */
  LOSS,
  /** The node or site that held it, or that it reached, was down. */
  CRASH,
  /** Too many messages waited at the site. */
  QUEUE_FULL,
  /** It had crossed too many links. */
  HOP_LIMIT,
  /** It had been on its way for too long. */
  AGE
}

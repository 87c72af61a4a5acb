// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.protocol;

/**
 * A cause of an error that a program may act on, where the status code says too little. The names
 * are part of the protocol, in lower case; the messages of errors are not.
 */
public enum Reason {
  /** An engine got the request and broke off, or failed in a way that may pass. */
  ENGINE_BROKE,
  /** An engine got the request and refused it, for example for its path or the node's key. */
  ENGINE_REFUSED,
  /** An engine sent nothing for too long. */
  ENGINE_SILENT,
  /** A node left the request to others, because it estimates that its engines do not suit it. */
  ENGINE_DECLINED,
  /** An input of this length needs more working memory than a node has. */
  INPUT_TOO_LONG,
  /** An input has more tokens than its model reads, and nobody has permitted a cut. */
  CONTEXT_EXCEEDED,
  /** The input is no image of any known format. */
  NOT_AN_IMAGE,
  /** A pipeline's payload has nothing of a reading. */
  NOT_A_READING,
  /** A pipeline's payload has only some of the fields, or is too long to be read. */
  INCOMPLETE_READING,
  /** Requests in flight hold all the memory that a node has for them. */
  MEMORY_FULL,
  /** The site's job store is starting, which may take minutes. */
  JOB_STORE_STARTING,
  /** The node that was asked as a voter has no vote. */
  NO_VOTE,
  /** The node does not know the join token. Another node may know it already. */
  UNKNOWN_TOKEN,
  /** Another member has the name. */
  NAME_TAKEN
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor;

/**
 * The sender of a request, which decides its turn on a core.
 *
 * @param priority 0 for the most urgent class, and higher numbers for less urgent ones
 * @param tenant empty for none
 */
public record Requester(int priority, String tenant) {

  /** The sender of requests that compete with no others, such as a command's trials. */
  public static final Requester LOCAL = new Requester(0, "");
}

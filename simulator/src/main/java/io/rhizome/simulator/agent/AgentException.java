// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.agent;

/** Aborts a run because of its {@link Agent}. The message is for the agent's author. */
public final class AgentException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /** Creates an exception whose message names the fault and the remedy. */
  public AgentException(String message) {
    super(message);
  }

  /** Creates an exception with a message and a cause. */
  public AgentException(String message, Throwable cause) {
    super(message, cause);
  }
}

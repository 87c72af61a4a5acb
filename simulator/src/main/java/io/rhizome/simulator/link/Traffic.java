// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.link;

/** The purpose of a message. */
public enum Traffic {
  REQUEST,
  MODEL,
  CONTROL,
  /** A ping or a handshake. It counts as control traffic, but waits behind no message. */
  PING
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest;

import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.protocol.RequestTiming;

/**
 * Adds the HTTP port's share to a request's timing: the upload is network, and parsing is
 * preparation.
 */
final class PortTimer {
  private final NodeRuntime runtime;
  private final long arrivedNanos;
  private volatile long receivedNanos;

  /** Starts timing a request whose headers have arrived. */
  PortTimer(NodeRuntime runtime) {
    this.runtime = runtime;
    this.arrivedNanos = runtime.nanos();
  }

  void onBodyReceived() {
    receivedNanos = runtime.nanos();
  }

  /** Returns the value of {@code Server-Timing} for an answer that begins now. */
  String header(RequestTiming served) {
    long now = runtime.nanos();
    return served
        .withRestAsPreparation(now - receivedNanos)
        .withRestAsNetwork(now - arrivedNanos)
        .header();
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.paths;

import io.grpc.Status;
import io.netty.channel.ConnectTimeoutException;
import io.rhizome.node.mesh.link.ConnectionTimeouts;
import java.net.NoRouteToHostException;

/** The reason why a path is not used. */
public enum PathFault {
  /** An open connection has not answered a ping in time. A late answer clears this fault. */
  SILENT("fell silent"),
  /** Nothing answers a new connection. */
  UNREACHABLE("does not answer"),
  /** A connection was refused or reset, or led to another key. */
  REFUSED("refuses connections"),
  /** A connection opens, and full packets do not pass. Only a probe clears this fault. */
  STALLED("stalls calls");

  private final String text;

  PathFault(String text) {
    this.text = text;
  }

  /** The words that follow the name of the path in a sentence. */
  public String text() {
    return text;
  }

  /** Classifies the failure of a call that the peer has not answered. */
  public static PathFault of(Status failure) {
    Throwable cause = failure.getCause();
    if (cause instanceof ConnectTimeoutException || cause instanceof NoRouteToHostException) {
      return UNREACHABLE;
    }
    return failure.getCode() == Status.Code.DEADLINE_EXCEEDED
            || cause instanceof ConnectionTimeouts.SilenceException
        ? STALLED
        : REFUSED;
  }
}

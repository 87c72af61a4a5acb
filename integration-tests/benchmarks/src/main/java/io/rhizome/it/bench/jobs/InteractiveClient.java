// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.jobs;

import io.rhizome.it.bench.faults.ClosedLoop;
import io.rhizome.it.bench.faults.ErrorCounts;
import io.rhizome.it.bench.faults.RequestWindow;
import io.rhizome.it.bench.faults.TimerRequest;
import java.time.Duration;

/** One client that asks the first node, one interactive request after the other. */
final class InteractiveClient {
  private static final String CLASS = "interactive";
  private static final int REQUEST_BYTES = 4;

  private InteractiveClient() {}

  /** Asks for that long; what came of it. Prints what failed. */
  static RequestWindow during(JobsMesh mesh, Duration length) throws InterruptedException {
    ErrorCounts complaints = new ErrorCounts();
    byte[] request = TimerRequest.encode(JobsMesh.MODEL, REQUEST_BYTES);
    int port = mesh.node(1).apiPort();
    try (ClosedLoop load = new ClosedLoop(port, mesh.names(), 1, request, CLASS, complaints)) {
      Thread.sleep(length.toMillis());
      RequestWindow found = load.stop();
      complaints.lines().forEach(line -> System.out.println("  failed: " + line));
      return found;
    }
  }
}

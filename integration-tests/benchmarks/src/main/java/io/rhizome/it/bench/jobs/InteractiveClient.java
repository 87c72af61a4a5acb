// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.jobs;

import io.rhizome.it.bench.faults.ClosedLoop;
import io.rhizome.it.bench.faults.ErrorCounts;
import io.rhizome.it.bench.faults.RequestWindow;
import io.rhizome.it.bench.faults.TimerRequest;
import java.time.Duration;

/** A client that sends sequential interactive requests to the first node. */
final class InteractiveClient {
  private static final String CLASS = "interactive";
  private static final int REQUEST_BYTES = 4;

  private InteractiveClient() {}

  /** Sends requests for the given time, prints the errors and returns the outcomes. */
  static RequestWindow during(JobsMesh mesh, Duration length) throws InterruptedException {
    ErrorCounts errors = new ErrorCounts();
    byte[] request = TimerRequest.encode(JobsMesh.MODEL, REQUEST_BYTES);
    int port = mesh.node(1).apiPort();
    try (ClosedLoop load = new ClosedLoop(port, mesh.mesh().names(), 1, request, CLASS, errors)) {
      Thread.sleep(length.toMillis());
      RequestWindow found = load.stop();
      errors.lines().forEach(line -> System.out.println("  failed: " + line));
      return found;
    }
  }
}

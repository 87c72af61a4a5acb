// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.doctor;

import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.keys.Identity;
import io.rhizome.v1.ReadLogRequest;
import io.rhizome.v1.ReadLogResponse;
import io.rhizome.v1.RunChecksRequest;
import io.rhizome.v1.RunChecksResponse;
import io.rhizome.v1.StatusRequest;
import io.rhizome.v1.StatusResponse;
import io.rhizome.v1.SupportServiceGrpc.SupportServiceBlockingStub;
import java.util.Iterator;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/** An operator's calls for the log and the checks of one node. They block. */
record SupportCalls(NodeClient client, Identity operator) {
  /** Longer than a node lets a call last, so it ends only a call whose connection is dead. */
  private static final long LIMIT_MINUTES = 11;

  /** Passes each message to a reader, and returns false as soon as that does. */
  boolean readLog(ReadLogRequest request, Predicate<ReadLogResponse> reader) {
    for (Iterator<ReadLogResponse> all = stub().readLog(request); all.hasNext(); ) {
      if (!reader.test(all.next())) {
        return false;
      }
    }
    return true;
  }

  RunChecksResponse runChecks() {
    return stub().runChecks(RunChecksRequest.getDefaultInstance());
  }

  StatusResponse status() {
    return client.admin().status(StatusRequest.getDefaultInstance());
  }

  private SupportServiceBlockingStub stub() {
    return client.support(operator).withDeadlineAfter(LIMIT_MINUTES, TimeUnit.MINUTES);
  }
}

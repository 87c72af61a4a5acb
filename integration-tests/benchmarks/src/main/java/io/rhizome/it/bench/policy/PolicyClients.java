// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.policy;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.rhizome.it.OperatorKey;
import io.rhizome.it.PublicPortClient;
import io.rhizome.node.policy.PolicyCodec;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.v1.GetPolicyRequest;
import io.rhizome.v1.PolicyServiceGrpc;
import io.rhizome.v1.PolicyStatusRequest;
import io.rhizome.v1.PolicyStatusResponse;
import io.rhizome.v1.ProposeRequest;
import java.io.ByteArrayOutputStream;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Blocking clients of the nodes' public policy services. Nodes are numbered from 1. Thread-safe.
 */
record PolicyClients(List<PublicPortClient> clients) {
  private static final long STATUS_MILLIS = 1_000;
  private static final long ATTEMPT_MILLIS = 3_000;
  private static final long ROUND_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
  private static final Duration IMAGE_LIMIT = Duration.ofSeconds(10);

  int count() {
    return clients.size();
  }

  private PolicyServiceGrpc.PolicyServiceBlockingStub policy(int i, long limitMillis) {
    return PolicyServiceGrpc.newBlockingStub(clients.get(i - 1).channel())
        .withDeadlineAfter(limitMillis, TimeUnit.MILLISECONDS);
  }

  /** Returns the status of node i, or empty if it does not respond. */
  Optional<PolicyStatusResponse> status(int i) {
    try {
      return Optional.of(
          policy(i, STATUS_MILLIS).policyStatus(PolicyStatusRequest.getDefaultInstance()));
    } catch (StatusRuntimeException e) {
      return Optional.empty();
    }
  }

  /** Returns the full policy image of node i. */
  PolicyImage image(int i, OperatorKey operator) {
    GetPolicyRequest request = GetPolicyRequest.getDefaultInstance();
    ByteArrayOutputStream image = new ByteArrayOutputStream();
    policy(i, IMAGE_LIMIT.toMillis())
        .withInterceptors(
            operator.proof(
                clients.get(i - 1), PolicyServiceGrpc.getGetPolicyMethod(), request, IMAGE_LIMIT))
        .getPolicy(request)
        .forEachRemaining(part -> image.writeBytes(part.getPart().toByteArray()));
    return PolicyCodec.image(image.toByteArray());
  }

  /**
   * Sends the same request to the nodes round-robin, starting at {@code first}, until one returns a
   * definite outcome.
   *
   * @param endNanos the deadline, as a {@link System#nanoTime()} value
   */
  ProposalOutcome propose(int first, ProposeRequest request, long endNanos) {
    String why = "";
    for (int attempt = 0; System.nanoTime() - endNanos < 0; attempt++) {
      int node = (first - 1 + attempt) % count() + 1;
      try {
        return new ProposalOutcome.Acknowledged(
            policy(node, ATTEMPT_MILLIS).propose(request).getVersion(), node);
      } catch (StatusRuntimeException e) {
        Status status = e.getStatus();
        why = "node " + node + ": " + status;
        switch (status.getCode()) {
          case UNAVAILABLE, DEADLINE_EXCEEDED, CANCELLED, UNKNOWN, INTERNAL, FAILED_PRECONDITION ->
              pauseAfterRound(attempt);
          default -> {
            return new ProposalOutcome.Refused(
                status.getCode(), String.valueOf(status.getDescription()));
          }
        }
      }
    }
    return new ProposalOutcome.Unknown(why);
  }

  private void pauseAfterRound(int attempt) {
    if (attempt % count() == count() - 1) {
      LockSupport.parkNanos(ROUND_NANOS);
    }
  }
}

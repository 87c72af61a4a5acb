// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft;

import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.partition.impl.RaftNamespaces;
import io.atomix.utils.serializer.Serializer;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.raft.guards.RaftDispatcher;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;

/**
 * Connects a {@link RaftDispatcher} to a {@link VoterTransport}, using Atomix's serialization.
 * Requests that {@link SenderAuthorization} rejects never reach the dispatcher, and the bytes of an
 * unauthorized sender are not decoded.
 */
final class RaftWire {
  static final int MAX_BODY_BYTES = 1 << 20;
  private static final Serializer SERIALIZER = Serializer.using(RaftNamespaces.RAFT_PROTOCOL);

  private final NodeId self;
  private final VoterTransport transport;
  private final SenderAuthorization senders;
  private final ScheduledExecutorService scheduler;
  private final LongSupplier timeoutNanos;
  private final RaftDispatcher dispatcher;

  RaftWire(
      NodeId self,
      VoterTransport transport,
      SenderAuthorization senders,
      ScheduledExecutorService scheduler,
      LongSupplier timeoutNanos) {
    this.self = self;
    this.transport = transport;
    this.senders = senders;
    this.scheduler = scheduler;
    this.timeoutNanos = timeoutNanos;
    this.dispatcher = new RaftDispatcher(this::send);
  }

  RaftDispatcher dispatcher() {
    return dispatcher;
  }

  /** As {@link VoterTransport.Handler}. */
  CompletableFuture<byte[]> handle(NodeId from, String subject, byte[] body) {
    try {
      senders.checkSubject(from, subject);
      if (body.length > MAX_BODY_BYTES) {
        throw new SenderRefusedException(subject + " of " + body.length + " bytes is too long");
      }
      Object request = SERIALIZER.decode(body);
      return deliver(from, subject, request).thenApply(SERIALIZER::encode);
    } catch (SenderRefusedException e) {
      return CompletableFuture.failedFuture(e);
    } catch (RuntimeException e) {
      return CompletableFuture.failedFuture(
          new SenderRefusedException(subject + " of " + from.shortName() + " cannot be read", e));
    }
  }

  private CompletableFuture<Object> deliver(NodeId from, String subject, Object request)
      throws SenderRefusedException {
    senders.check(from, subject, request);
    return dispatcher.receive(subject, request);
  }

  /** As {@link RaftDispatcher.Sender}. */
  CompletableFuture<Object> send(MemberId to, String subject, Object request) {
    NodeId node = NodeId.parse(to.id());
    try {
      if (node.equals(self)) {
        return bounded(subject, deliver(self, subject, request));
      }
      return transport
          .call(node, subject, SERIALIZER.encode(request), timeoutNanos.getAsLong())
          .<Object>thenApply(SERIALIZER::decode)
          .toCompletableFuture();
    } catch (SenderRefusedException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  /**
   * Adds a time-out to a local call, because a leader that steps down leaves requests unanswered.
   */
  private <T> CompletableFuture<T> bounded(String subject, CompletableFuture<T> answer) {
    CompletableFuture<T> bounded = answer.copy();
    if (!bounded.isDone()) {
      ScheduledFuture<?> timer =
          scheduler.schedule(
              () ->
                  bounded.completeExceptionally(
                      new TimeoutException("this node did not answer " + subject)),
              timeoutNanos.getAsLong(),
              TimeUnit.NANOSECONDS);
      var _ = bounded.whenComplete((got, error) -> timer.cancel(false));
    }
    return bounded;
  }
}

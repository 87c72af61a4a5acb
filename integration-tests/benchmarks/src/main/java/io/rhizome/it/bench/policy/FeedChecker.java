// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.policy;

import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import io.rhizome.mesh.v1.FollowPolicyRequest;
import io.rhizome.mesh.v1.FollowPolicyResponse;
import io.rhizome.mesh.v1.PolicyFeedServiceGrpc;
import io.rhizome.node.policy.PolicyCodec;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicyRecord;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Follows a node's policy feed across restarts and checks that versions arrive once, in order and
 * without gaps. Only one call is open at a time, so no lock is needed.
 */
final class FeedChecker implements AutoCloseable {
  private static final int MAX_MESSAGE_BYTES = 64 << 20;
  private static final long RETRY_MILLIS = 100;

  private final String node;
  private final ManagedChannel channel;
  private final ObservedRecords observed;
  private final ScheduledExecutorService retries;
  private volatile long last;
  private final AtomicLong messages = new AtomicLong();
  private final AtomicLong images = new AtomicLong();
  private volatile boolean closed;

  /** Subscribes to the feed. */
  FeedChecker(
      String node,
      ManagedChannel channel,
      ObservedRecords observed,
      ScheduledExecutorService retries) {
    this.node = node;
    this.channel = channel;
    this.observed = observed;
    this.retries = retries;
    follow();
  }

  /** Returns the last version received. */
  long last() {
    return last;
  }

  /** Returns the number of messages received. */
  long messages() {
    return messages.get();
  }

  /** Returns the number of full images, which a node sends if it no longer has the records. */
  long images() {
    return images.get();
  }

  private void follow() {
    if (closed) {
      return;
    }
    channel.resetConnectBackoff();
    PolicyFeedServiceGrpc.newStub(channel)
        .withMaxInboundMessageSize(MAX_MESSAGE_BYTES)
        .follow(FollowPolicyRequest.newBuilder().setAfter(last).build(), new Listener());
  }

  /** Receives the responses of one call sequentially. */
  private final class Listener implements StreamObserver<FollowPolicyResponse> {
    private final AtomicBoolean ended = new AtomicBoolean();

    @Override
    public void onNext(FollowPolicyResponse response) {
      messages.incrementAndGet();
      switch (response.getNewsCase()) {
        case IMAGE -> onImage(PolicyCodec.image(response.getImage().toByteArray()));
        case RECORD -> onRecord(PolicyCodec.record(response.getRecord().toByteArray()));
        case VOTERS, NEWS_NOT_SET -> {}
      }
    }

    @Override
    public void onError(Throwable error) {
      if (ended.compareAndSet(false, true) && !closed) {
        var _ = retries.schedule(FeedChecker.this::follow, RETRY_MILLIS, TimeUnit.MILLISECONDS);
      }
    }

    @Override
    public void onCompleted() {
      onError(new IllegalStateException("the feed ended"));
    }
  }

  private void onImage(PolicyImage image) {
    long version = image.snapshot().version();
    images.incrementAndGet();
    if (version <= last) {
      observed.contradiction(
          "%s sends an image of version %d after %d".formatted(node, version, last));
    }
    image.records().forEach(record -> observed.observe(node, record));
    last = version;
  }

  private void onRecord(PolicyRecord record) {
    if (record.version() != last + 1) {
      observed.contradiction(
          "%s sends version %d after %d".formatted(node, record.version(), last));
    }
    observed.observe(node, record);
    last = record.version();
  }

  @Override
  public void close() {
    closed = true;
    channel.shutdownNow();
  }
}

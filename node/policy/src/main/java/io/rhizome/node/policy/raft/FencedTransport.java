// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.Epochs;
import java.net.ConnectException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;

/**
 * Restricts communication to voters of the same epoch. Every request and response carries the
 * sender's epoch statement. Once this node learns of a newer epoch, the transport rejects all
 * traffic in both directions. Thread-safe.
 *
 * <p>A request is the length-prefixed statement and the body. A response is a status byte, the
 * statement and the body.
 */
public final class FencedTransport implements VoterTransport {
  private static final int MAX_STATEMENT_BYTES = 2_048;
  private static final byte ANSWERED = 1;
  private static final byte FENCED = 0;

  private final VoterTransport transport;
  private final Epochs epochs;
  private final String label;

  /**
   * Wraps a voter's transport.
   *
   * @param label the label of the voter's epoch
   */
  public FencedTransport(VoterTransport transport, Epochs epochs, String label) {
    this.transport = transport;
    this.epochs = epochs;
    this.label = label;
  }

  @Override
  public CompletionStage<byte[]> call(NodeId to, String subject, byte[] body, long timeoutNanos) {
    if (isFenced()) {
      return CompletableFuture.failedFuture(new ConnectException("this voter's epoch is over"));
    }
    byte[] statement = epochs.encoded();
    byte[] call =
        ByteBuffer.allocate(Integer.BYTES + statement.length + body.length)
            .putInt(statement.length)
            .put(statement)
            .put(body)
            .array();
    return transport
        .call(to, subject, call, timeoutNanos)
        .thenCompose(answer -> unwrapResponse(to, answer));
  }

  private CompletionStage<byte[]> unwrapResponse(NodeId from, byte[] answer) {
    try {
      ByteBuffer in = ByteBuffer.wrap(answer);
      boolean answered = in.get() == ANSWERED;
      Epochs.Standing standing = epochs.learnEpoch(statement(in));
      if (answered && standing == Epochs.Standing.SAME && !isFenced()) {
        return CompletableFuture.completedFuture(rest(in));
      }
      return CompletableFuture.failedFuture(
          new ConnectException("node " + from.shortName() + " is of another epoch"));
    } catch (BufferUnderflowException | IllegalArgumentException e) {
      return CompletableFuture.failedFuture(
          new ConnectException("node " + from.shortName() + " sent a malformed response"));
    }
  }

  @Override
  public Future<?> schedule(Runnable task, long delayNanos) {
    return transport.schedule(task, delayNanos);
  }

  @Override
  public void serve(Handler handler) {
    transport.serve((from, subject, body) -> handleRequest(handler, from, subject, body));
  }

  private CompletionStage<byte[]> handleRequest(
      Handler handler, NodeId from, String subject, byte[] call) {
    byte[] body;
    try {
      ByteBuffer in = ByteBuffer.wrap(call);
      Epochs.Standing standing = epochs.learnEpoch(statement(in));
      if (standing != Epochs.Standing.SAME || isFenced()) {
        return CompletableFuture.completedFuture(answer(FENCED, new byte[0]));
      }
      body = rest(in);
    } catch (BufferUnderflowException | IllegalArgumentException e) {
      return CompletableFuture.failedFuture(
          new SenderRefusedException(subject + " of " + from.shortName() + " cannot be read", e));
    }
    return handler
        .handle(from, subject, body)
        .thenApply(
            answered -> isFenced() ? answer(FENCED, new byte[0]) : answer(ANSWERED, answered));
  }

  private boolean isFenced() {
    return !epochs.label().equals(label);
  }

  private byte[] answer(byte kind, byte[] body) {
    byte[] statement = epochs.encoded();
    return ByteBuffer.allocate(1 + Integer.BYTES + statement.length + body.length)
        .put(kind)
        .putInt(statement.length)
        .put(statement)
        .put(body)
        .array();
  }

  private static byte[] statement(ByteBuffer in) {
    int length = in.getInt();
    if (length < 0 || length > MAX_STATEMENT_BYTES) {
      throw new IllegalArgumentException("a statement of " + length + " bytes");
    }
    byte[] statement = new byte[length];
    in.get(statement);
    return statement;
  }

  private static byte[] rest(ByteBuffer in) {
    byte[] rest = new byte[in.remaining()];
    in.get(rest);
    return rest;
  }
}

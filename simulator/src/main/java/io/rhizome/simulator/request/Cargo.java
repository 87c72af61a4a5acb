// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.request;

import io.rhizome.simulator.conversation.TraceRequest;
import io.rhizome.simulator.link.DropReason;
import io.rhizome.simulator.link.Message;
import io.rhizome.simulator.link.Trail;
import java.util.Objects;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** The part of a request that is the same at all nodes, and the record of its messages. */
public final class Cargo implements Message.Account {
  final double workNanos;
  final @Nullable TraceRequest prompt;
  private final long number;
  private final long answerBytes;
  private long carriedBytes;
  private LongConsumer bytesWatcher = total -> {};
  private @Nullable DropReason dropReason;
  private boolean cold;

  /** The request's message that moved last, and the latest answer to it. */
  private @Nullable Message outbound;

  private @Nullable Message inbound;

  /**
   * Creates the cargo of a request.
   *
   * @param number its number in the results; negative for none
   * @param workNanos the run time on a machine of speed 1
   * @param prompt null unless the model is a language model
   */
  public Cargo(long number, double workNanos, @Nullable TraceRequest prompt, long answerBytes) {
    this.number = number;
    this.workNanos = workNanos;
    this.prompt = prompt;
    this.answerBytes = answerBytes;
  }

  @Override
  public long number() {
    return number;
  }

  @Override
  public void onCarried(long bytes) {
    carriedBytes += bytes;
    bytesWatcher.accept(carriedBytes);
  }

  /** Tells each new value of {@link #carriedBytes}. */
  public void watchBytes(LongConsumer watcher) {
    bytesWatcher = watcher;
  }

  @Override
  public void onDropped(DropReason reason) {
    dropReason = reason;
  }

  /** Notes the message of an attempt that begins. */
  public void follow(Message request) {
    outbound = request;
    inbound = null;
  }

  /** Notes the message that carries an answer or an error back. */
  public void followAnswer(Message answer) {
    inbound = answer;
  }

  void onColdLoad() {
    cold = true;
  }

  public long answerBytes() {
    return answerBytes;
  }

  /** Returns the bytes of all attempts that have crossed between sites, with headers. */
  public long carriedBytes() {
    return carriedBytes;
  }

  /** Returns the reason why the latest lost message was dropped; null if none was. */
  public @Nullable DropReason dropReason() {
    return dropReason;
  }

  /** True if an attempt has waited for the model to be loaded. */
  public boolean wasCold() {
    return cold;
  }

  /** Returns the sites that the latest attempt has reached. */
  public Trail trail() {
    return Objects.requireNonNull(outbound).trail();
  }

  /** Returns the sites that the latest answer or error has reached; null if none was sent. */
  public @Nullable Trail answerTrail() {
    return inbound == null ? null : inbound.trail();
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.sinks;

import io.rhizome.node.base.queue.Receipt;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Finds the largest form of a message that a receiver takes. Few receivers announce their limit, so
 * it is learned from a refusal after which a smaller form was accepted. One thread sends; any may
 * ask.
 */
final class SizeLimit {
  static final String REMEDY =
      "raise the receiver's limit on a message, or lower source.width; whole snapshots are tried again after 10 minutes";

  /** A limit is applied and reported for this long, since the operator may have raised it. */
  private static final long LIFE_NANOS = Duration.ofMinutes(10).toNanos();

  /** Sends one message. Blocks. */
  interface Sender {
    Receipt send(byte[] message) throws IOException, InterruptedException;
  }

  private record Refusal(int bytes, String reason, long atNanos) {}

  private final Function<byte[], List<byte[]>> smallerForms;
  private final LongSupplier nanos;
  private volatile @Nullable Refusal learned;

  SizeLimit(Function<byte[], List<byte[]>> smallerForms, LongSupplier nanos) {
    this.smallerForms = smallerForms;
    this.nanos = nanos;
  }

  /** Sends a message or a smaller form, and returns the last receipt. Blocks. */
  Receipt send(byte[] message, Sender sender) throws IOException, InterruptedException {
    Refusal limit = current().orElse(null);
    Receipt receipt = null;
    if (limit == null || message.length < limit.bytes()) {
      receipt = sender.send(message);
      if (!receipt.tooLarge()) {
        return receipt;
      }
    }
    List<byte[]> forms = new ArrayList<>(smallerForms.apply(message));
    if (forms.isEmpty()) {
      return receipt == null ? sender.send(message) : receipt;
    }
    // The whole message gets a second try, because a connection may have ended for another reason.
    forms.add(0, message);
    byte[] smallest = forms.remove(forms.size() - 1);
    for (byte[] form : forms) {
      if (limit == null || form.length < limit.bytes()) {
        receipt = sender.send(form);
        if (!receipt.tooLarge()) {
          return learn(limit, receipt);
        }
        limit = new Refusal(form.length, receipt.reason(), nanos.getAsLong());
      }
    }
    return learn(limit, sender.send(smallest));
  }

  private Receipt learn(@Nullable Refusal limit, Receipt ofSmaller) {
    if (ofSmaller.isAccepted()) {
      learned = limit;
    }
    return ofSmaller;
  }

  private Optional<Refusal> current() {
    return Optional.ofNullable(learned)
        .filter(limit -> nanos.getAsLong() - limit.atNanos() < LIFE_NANOS);
  }

  /** Describes the limit while it applies. */
  Optional<String> fault() {
    return current()
        .map(limit ->
            "snapshots are reduced or omitted, because a message of %d bytes was refused (%s)"
                .formatted(limit.bytes(), limit.reason()));
  }
}

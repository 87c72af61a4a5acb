// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.net;

import java.nio.channels.SelectionKey;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/** What a channel can do without waiting, and the selector that waits for that. */
final class Readiness {
  private final IntSupplier operations;
  private @Nullable VirtualSelector selector;

  /** A channel that a {@link VirtualSelector} can watch. */
  interface Source {
    Readiness readiness();
  }

  Readiness(IntSupplier operations) {
    this.operations = operations;
  }

  /** The operations of {@link SelectionKey} that are possible now. */
  int operations() {
    return operations.getAsInt();
  }

  void watchBy(VirtualSelector other) {
    selector = other;
  }

  void onChange() {
    if (selector != null) {
      selector.onChange();
    }
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.decisions;

import io.rhizome.mesh.v1.DecisionList;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.store.state.StateFile;
import io.rhizome.store.state.StateFormat;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * This node's {@link DecisionRegister}, which is saved after each change. On a full disk it works
 * from memory. Thread-safe; only the constructor blocks.
 */
public final class Decisions {
  private static final StateFormat<DecisionList> FORMAT =
      StateFormat.fetched(
          new StateFormat.Codec<>(DecisionList::toByteArray, DecisionList::parseFrom));

  private final StateFile<DecisionList> file;
  private final Executor writer;
  private final DecisionRegister register;
  private final List<Consumer<Decision>> listeners = new CopyOnWriteArrayList<>();
  private volatile Supplier<CompletableFuture<Void>> heard =
      () -> CompletableFuture.completedFuture(null);

  /** The write that will include the latest change. */
  private CompletableFuture<Void> write = CompletableFuture.completedFuture(null);

  private boolean writeWaits;

  /** Reads the file. {@code blocking} runs its writes. */
  public Decisions(StateDirectory state, Executor blocking) {
    file = state.file("decisions", FORMAT);
    writer = blocking;
    register =
        new DecisionRegister(
            Decision.fromMessages(file.read().map(DecisionList::getEntriesList).orElse(List.of())),
            this::onMerged);
  }

  public DecisionRegister register() {
    return register;
  }

  /** Returns the executor that saves decisions, for the files that belong with them. */
  public Executor writer() {
    return writer;
  }

  /** Adds a listener for changes, also those from peers. It must neither block nor take a lock. */
  public void onChange(Consumer<Decision> listener) {
    listeners.add(listener);
  }

  /** Completes once all changes so far are on disk. Await it before acknowledging a decision. */
  public synchronized CompletableFuture<Void> saved() {
    return write.copy();
  }

  /**
   * Completes once the peers that this node has just met have told it their decisions, or have
   * failed to. Until then, a name without an entry may have one elsewhere. Never fails.
   */
  public CompletableFuture<Void> heard() {
    return heard.get();
  }

  /** Sets the source of {@link #heard}. */
  public void setHeard(Supplier<CompletableFuture<Void>> source) {
    heard = source;
  }

  private void onMerged(Decision decision) {
    requestWrite();
    listeners.forEach(listener -> listener.accept(decision));
  }

  private synchronized void requestWrite() {
    // A write that the executor has rejected never begins.
    if (!writeWaits || write.isDone()) {
      writeWaits = true;
      write = write.exceptionally(failure -> null).thenRunAsync(this::save, writer);
    }
  }

  private void save() {
    synchronized (this) {
      writeWaits = false;
    }
    file.writeEventually(
        DecisionList.newBuilder()
            .addAllEntries(register.all().stream().map(Decision::toMessage).toList())
            .build());
  }
}

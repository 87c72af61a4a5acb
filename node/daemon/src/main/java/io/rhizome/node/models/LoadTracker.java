// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models;

import io.rhizome.store.SignedManifest;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Publishes the progress of the running fetches and loads to other threads. */
final class LoadTracker {
  private final Deque<Step> steps = new ConcurrentLinkedDeque<>();

  /** A fetch or load, which receives progress until it is closed. */
  final class Step implements Consumer<LoadProgress>, AutoCloseable {
    private final String model;
    private final Consumer<LoadProgress> listener;
    private volatile @Nullable RunningLoad latest;

    private Step(String model, Consumer<LoadProgress> listener) {
      this.model = model;
      this.listener = listener;
    }

    @Override
    public void accept(LoadProgress progress) {
      latest = new RunningLoad(model, progress);
      listener.accept(progress);
    }

    @Override
    public void close() {
      steps.remove(this);
    }
  }

  /** Begins a step that passes its progress on to a listener. */
  Step begin(SignedManifest manifest, Consumer<LoadProgress> listener) {
    Step step = new Step(manifest.manifest().name(), listener);
    steps.addFirst(step);
    return step;
  }

  /** The step that began last, among those that have reported. */
  Optional<RunningLoad> running() {
    return steps.stream().flatMap(step -> Optional.ofNullable(step.latest).stream()).findFirst();
  }
}

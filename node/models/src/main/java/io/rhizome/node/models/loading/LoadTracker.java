// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.loading;

import io.rhizome.node.base.text.TransferPace;
import io.rhizome.node.models.support.LoadProgress;
import io.rhizome.store.SignedManifest;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Publishes the progress of the running fetches and loads to other threads. */
public final class LoadTracker {
  private final Deque<Step> steps = new ConcurrentLinkedDeque<>();
  private final LongSupplier nanoClock;

  public LoadTracker(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
  }

  /** A fetch or load, which receives progress until it is closed. */
  public final class Step implements Consumer<LoadProgress>, AutoCloseable {
    private final String model;
    private final Consumer<LoadProgress> listener;
    private final TransferPace pace = new TransferPace();
    private @Nullable LoadProgress latest;

    private Step(String model, Consumer<LoadProgress> listener) {
      this.model = model;
      this.listener = listener;
    }

    @Override
    public void accept(LoadProgress progress) {
      synchronized (this) {
        latest = progress;
        pace.record(nanoClock.getAsLong(), progress.bytesFetched());
      }
      listener.accept(progress);
    }

    private synchronized Stream<RunningLoad> reported() {
      return latest == null
          ? Stream.empty()
          : Stream.of(new RunningLoad(model, latest, pace.bytesPerSecond(nanoClock.getAsLong())));
    }

    @Override
    public void close() {
      steps.remove(this);
    }
  }

  /** Begins a step that passes its progress on to a listener. */
  public Step begin(SignedManifest manifest, Consumer<LoadProgress> listener) {
    return begin(manifest.manifest().name(), listener);
  }

  /** The same for a model that has no manifest in the store. */
  public Step begin(String model, Consumer<LoadProgress> listener) {
    Step step = new Step(model, listener);
    steps.addFirst(step);
    return step;
  }

  /** The step that began last, among those that have reported. */
  public Optional<RunningLoad> running() {
    return steps.stream().flatMap(Step::reported).findFirst();
  }

  /** The first step that fetches a version. Later ones only wait for it. */
  public Optional<RunningLoad> fetching(String model, long version) {
    return steps.stream()
        .flatMap(Step::reported)
        .filter(load -> load.model().equals(model) && load.progress().version() == version)
        .filter(load -> load.progress().stage() == LoadProgress.Stage.FETCHING)
        .reduce((later, earlier) -> earlier);
  }
}

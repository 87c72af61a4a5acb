// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.download;

import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.models.loading.LoadTracker;
import io.rhizome.node.models.loading.StoreSpace;
import io.rhizome.node.models.store.Inventory;
import io.rhizome.node.models.support.LoadProgress;
import io.rhizome.node.models.support.ModelException;
import io.rhizome.node.models.support.ModelException.Code;
import io.rhizome.node.models.support.ModelOperationQueue;
import io.rhizome.node.models.support.ModelOperationQueue.Work;
import io.rhizome.node.models.support.ModelsConfig;
import io.rhizome.store.DamagedFileException;
import io.rhizome.store.Manifest;
import io.rhizome.store.SignedManifest;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs operations that need the files of a model. Files are fetched on threads of their own, and
 * only the last step runs on the models thread, so a download delays no other operation.
 * Thread-safe.
 */
public final class ModelDownloads implements AutoCloseable {
  /** Half of the unfinished downloads that the store keeps. */
  private static final int THREADS = 8;

  private final Inventory inventory;
  private final StoreSpace room;
  private final ModelFetcher fetcher;
  private final RunningFetches running;
  private final LoadTracker tracker;
  private final ModelOperationQueue operations;
  private final ModelOperationQueue threads;
  private final Set<Pending<?>> pending = ConcurrentHashMap.newKeySet();

  /** The step of an operation that runs on the models thread, once the model is stored. */
  @FunctionalInterface
  public interface LastStep<T> {
    T run(SignedManifest manifest) throws ModelException, IOException;
  }

  /**
   * The model that an operation needs.
   *
   * @param version the version counter; 0 for the newest
   * @param byHand true if an operator asked for it, and placement must not cancel it
   * @param stored the manifest, if it is known to be in the store
   * @param resolve finds the manifest otherwise; may block
   */
  public record Need(
      String name,
      long version,
      boolean byHand,
      @Nullable SignedManifest stored,
      Work<SignedManifest> resolve) {}

  /** An operation that waits for its files. */
  private static final class Pending<T> {
    final Need need;
    final CompletableFuture<T> result;
    volatile long version;

    Pending(Need need, CompletableFuture<T> result) {
      this.need = need;
      this.result = result;
      this.version = need.version();
    }
  }

  public ModelDownloads(
      ModelsConfig config,
      Inventory inventory,
      StoreSpace room,
      ModelFetcher fetcher,
      RunningFetches running,
      LoadTracker tracker,
      ModelOperationQueue operations,
      NodeRuntime runtime) {
    this.inventory = inventory;
    this.room = room;
    this.fetcher = fetcher;
    this.running = running;
    this.tracker = tracker;
    this.operations = operations;
    this.threads =
        new ModelOperationQueue(
            "rhizome-downloads", THREADS, config.maxQueuedOperations(), runtime);
  }

  /** Fetches a model unless it is stored and intact, and then runs the last step. */
  public <T> CompletableFuture<T> withFiles(
      String what, Need need, Consumer<LoadProgress> progress, LastStep<T> last) {
    CompletableFuture<T> result = new CompletableFuture<>();
    Runnable download = () -> download(what, new Pending<>(need, result), progress, last);
    SignedManifest stored = need.stored();
    if (stored == null) {
      download.run();
      return result;
    }
    var _ =
        operations
            .submit(what, () -> last.run(requireStored(stored)))
            .whenComplete((value, failure) -> {
              if (failure != null && lacksFile(failure)) {
                // The store has set a damaged file aside. Peers may have an intact copy.
                download.run();
              } else {
                settle(result, value, failure);
              }
            });
    return result;
  }

  /** Runs work that may fetch files of stored models. */
  public <T> CompletableFuture<T> submit(String what, Work<T> work) {
    return threads.submit(what, work);
  }

  /**
   * Fails the operations that still wait for the files of a model. What has arrived is kept.
   *
   * @param version the version counter; 0 for all
   * @param byHand false to spare the operations of operators
   * @return their number
   */
  public int cancel(String name, long version, boolean byHand) {
    int cancelled = 0;
    for (Pending<?> each : List.copyOf(pending)) {
      if (each.need.name().equals(name)
          && (version == 0 || each.version == version)
          && (byHand || !each.need.byHand())
          && pending.remove(each)) {
        String why = "the download of '" + name + "' was stopped, since the model was unloaded";
        each.result.completeExceptionally(new ModelException(Code.UNAVAILABLE, why));
        cancelled++;
      }
    }
    return cancelled;
  }

  /** Interrupts the downloads. Blocks. */
  @Override
  public void close() {
    threads.close();
  }

  private <T> void download(
      String what, Pending<T> operation, Consumer<LoadProgress> progress, LastStep<T> last) {
    pending.add(operation);
    CompletableFuture<SignedManifest> fetched =
        threads.submitInterruptible(what, () -> fetch(operation, progress));
    var _ =
        operation.result.whenComplete((value, failure) -> {
          pending.remove(operation);
          fetched.cancel(true);
        });
    var unusedToo =
        fetched.whenComplete((manifest, failure) -> {
          if (failure != null) {
            operation.result.completeExceptionally(failure);
            return;
          }
          var unusedAsWell =
              operations
                  .submit(what, () -> finish(operation, manifest, last))
                  .whenComplete((value, error) -> settle(operation.result, value, error));
        });
  }

  private SignedManifest fetch(Pending<?> operation, Consumer<LoadProgress> progress)
      throws ModelException, IOException {
    SignedManifest manifest = operation.need.resolve().run();
    operation.version = manifest.manifest().version();
    long resumable = running.resumableBytes(manifest);
    synchronized (this) {
      room.await(manifest, promisedBytes(manifest) - resumable);
      running.add(manifest);
    }
    var _ = operation.result.whenComplete((value, failure) -> running.remove(manifest));
    try (LoadTracker.Step step = tracker.begin(manifest, progress)) {
      fetcher.files(manifest, step);
    }
    return manifest;
  }

  /** The disk space that the downloads of other files will still take. */
  private long promisedBytes(SignedManifest manifest) throws IOException {
    List<Manifest.File> others =
        running.manifests().stream()
            .flatMap(other -> other.manifest().files().stream())
            .distinct()
            .filter(file -> !manifest.manifest().files().contains(file))
            .toList();
    long bytes = 0;
    for (Manifest.File file : others) {
      bytes += running.missingBytes(file);
    }
    return bytes;
  }

  private <T> T finish(Pending<T> operation, SignedManifest manifest, LastStep<T> last)
      throws ModelException, IOException {
    if (!pending.remove(operation)) {
      throw new ModelException(Code.UNAVAILABLE, "the download of " + manifest + " was stopped");
    }
    if (inventory.get(manifest.id()).isEmpty()) {
      room.make(manifest, 0);
      inventory.keep(manifest);
    }
    return last.run(manifest);
  }

  private SignedManifest requireStored(SignedManifest manifest) throws NoSuchFileException {
    return inventory
        .get(manifest.id())
        .orElseThrow(() -> new NoSuchFileException(manifest + " has just been removed"));
  }

  private static boolean lacksFile(Throwable failure) {
    return failure.getCause() instanceof DamagedFileException
        || failure.getCause() instanceof NoSuchFileException;
  }

  private static <T> void settle(CompletableFuture<T> result, T value, @Nullable Throwable error) {
    if (error == null) {
      result.complete(value);
    } else {
      result.completeExceptionally(error);
    }
  }
}

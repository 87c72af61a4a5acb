// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.loading;

import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.models.store.Inventory;
import io.rhizome.node.models.support.BoundedWait;
import io.rhizome.node.models.support.ModelException;
import io.rhizome.node.models.support.ModelException.Code;
import io.rhizome.node.models.support.ModelOperationQueue;
import io.rhizome.node.models.support.ModelsConfig;
import io.rhizome.store.Digest;
import io.rhizome.store.Manifest;
import io.rhizome.store.SignedManifest;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Frees space in the store by deleting the versions that policy does not keep. */
public final class StoreSpace {
  private static final Logger LOG = LoggerFactory.getLogger(StoreSpace.class);

  /** The time for which a refused model counts as a sign of a full store. */
  private static final Duration REFUSAL_LIFE = Duration.ofMinutes(10);

  /** The time after a request for which a version is deleted only by hand. */
  private static final Duration USE_LIFE = Duration.ofHours(1);

  /** The number of deletions that are remembered for the answers to pushes. */
  private static final int MAX_DELETIONS = 256;

  private final Deque<Deletion> deletions = new ConcurrentLinkedDeque<>();
  private volatile Predicate<Manifest> heldElsewhere = manifest -> false;
  private final ModelsConfig config;
  private final Inventory inventory;
  private final VerifyingLoader engine;
  private final ModelOperationQueue operations;
  private final LongSupplier nanoClock;
  private volatile Function<Boolean, List<Digest>> expendable = byHand -> List.of();
  private volatile Consumer<Manifest> onDeleted = manifest -> {};
  private volatile @Nullable Refusal refusal;

  private record Refusal(SignedManifest model, long promisedBytes, long nanos) {}

  private record Deletion(Manifest deleted, Digest roomFor) {}

  /** A step on the models thread. */
  private interface Making {
    void run() throws ModelException, IOException;
  }

  public StoreSpace(
      ModelsConfig config,
      Inventory inventory,
      VerifyingLoader engine,
      ModelOperationQueue operations,
      LongSupplier nanoClock) {
    this.config = config;
    this.inventory = inventory;
    this.engine = engine;
    this.operations = operations;
    this.nanoClock = nanoClock;
  }

  /**
   * Sets the policy. No argument may block.
   *
   * @param oldestFirst lists the versions that may go, given whether an operator asks for that
   * @param elsewhere tells whether another living node has a version
   * @param deleted is told of each deleted version
   */
  public void setPolicy(
      Function<Boolean, List<Digest>> oldestFirst,
      Predicate<Manifest> elsewhere,
      Consumer<Manifest> deleted) {
    heldElsewhere = elsewhere;
    expendable = oldestFirst;
    onDeleted = deleted;
  }

  /** The room that the store has or can make. Thread-safe. */
  public Room available() {
    List<SignedManifest> old = candidates(false);
    return new Room(
        inventory.freeSlots() + old.size(), inventory.freeDiskBytes() + freedBytes(old));
  }

  /** The number of further versions that a store takes, and their bytes. */
  public record Room(int slots, long bytes) {}

  /** The problem {@code store-full}, if the store cannot make room. Thread-safe. */
  public Optional<Problem> problem() {
    return recentRefusal()
        .or(() ->
            Optional.of("it holds as many versions as it can")
                .filter(full -> inventory.freeSlots() <= 0 && available().slots() <= 0))
        .map(why ->
            ProblemKind.STORE_FULL.ofThisNode(
                "the model store cannot make room: " + why,
                "unload the versions that you no longer need, and run `rhizome model gc --old-versions --on "
                    + Problem.THIS_NODE
                    + "`"));
  }

  /** The reason why the store refused a model recently, unless that model would fit by now. */
  private Optional<String> recentRefusal() {
    return Optional.ofNullable(refusal)
        .filter(last -> nanoClock.getAsLong() - last.nanos() < REFUSAL_LIFE.toNanos())
        .flatMap(last -> shortage(last.model(), last.promisedBytes(), List.of()))
        .map(ModelException::getMessage);
  }

  /** Deletes all old versions for an operator, and returns them. A dry run only returns them. */
  public CompletableFuture<List<Manifest>> deleteOldVersions(boolean dryRun) {
    return operations.submit(
        "removal of old versions",
        () -> {
          List<Manifest> deleted = new ArrayList<>();
          for (SignedManifest old : candidates(true)) {
            if (dryRun || delete(old)) {
              deleted.add(old.manifest());
            }
          }
          return deleted;
        });
  }

  /** Returns the versions that were deleted to make room for a model, and forgets them. */
  public List<Manifest> takeDeletedFor(Digest model) {
    List<Deletion> taken = deletions.stream().filter(each -> each.roomFor().equals(model)).toList();
    deletions.removeAll(taken);
    return taken.stream().map(Deletion::deleted).toList();
  }

  /** Like {@link #make}, on any other thread. Waits for the models thread only if room is short. */
  public void await(SignedManifest model, long promisedBytes) throws ModelException {
    if (shortage(model, promisedBytes, List.of()).isPresent()) {
      onModelsThread(model, () -> make(model, promisedBytes));
    }
  }

  /** Like {@link #makeForTrial}, on any other thread. */
  public void awaitForTrial(SignedManifest model, long promisedBytes) throws ModelException {
    if (shortage(model, promisedBytes, List.of()).isPresent()) {
      onModelsThread(model, () -> makeForTrial(model, promisedBytes));
    }
  }

  private void onModelsThread(SignedManifest model, Making making) throws ModelException {
    String what = "making room for " + model;
    try {
      BoundedWait.forResult(
          operations.submit(
              what,
              () -> {
                making.run();
                return model;
              }),
          config.loadTimeout(),
          what);
    } catch (ExecutionException e) {
      throw BoundedWait.cause(e) instanceof ModelException known
          ? known
          : new ModelException(Code.STORAGE, what + ": " + e.getMessage(), e);
    }
  }

  /**
   * Deletes old versions until a model fits, or throws {@code FULL}. Deletes nothing for a model
   * that is too large anyway. Runs on the models thread.
   *
   * @param promisedBytes the further bytes that are needed, or negative if fewer are
   */
  public void make(SignedManifest model, long promisedBytes) throws ModelException, IOException {
    make(model, promisedBytes, candidates(false), List::of);
  }

  /**
   * Like {@link #make}, for a pushed model that may yet be rejected. It borrows the room of old
   * versions first, and deletes only those that another node has. {@link #make} pays it back.
   */
  public void makeForTrial(SignedManifest model, long promisedBytes)
      throws ModelException, IOException {
    List<SignedManifest> copies =
        candidates(false).stream().filter(old -> heldElsewhere.test(old.manifest())).toList();
    make(model, promisedBytes, copies, () -> candidates(false));
  }

  /**
   * Deletes versions until a model fits, unless it would not fit without all of them either.
   *
   * @param old the versions that may be deleted
   * @param lenders lists the versions whose room the model may borrow
   */
  private void make(
      SignedManifest model,
      long promisedBytes,
      List<SignedManifest> old,
      Supplier<List<SignedManifest>> lenders)
      throws ModelException, IOException {
    Optional<ModelException> left = shortage(model, promisedBytes, lenders.get());
    if (left.isPresent() && fitsWithout(model, promisedBytes, old, lenders.get())) {
      for (Iterator<SignedManifest> next = old.iterator(); left.isPresent() && next.hasNext(); ) {
        deleteFor(model, next.next());
        left = shortage(model, promisedBytes, lenders.get());
      }
    }
    refusal =
        left.isPresent()
            ? new Refusal(model, Math.max(0, promisedBytes), nanoClock.getAsLong())
            : null;
    if (left.isPresent()) {
      throw withRemedy(left.get());
    }
  }

  private boolean fitsWithout(
      SignedManifest model,
      long promisedBytes,
      List<SignedManifest> old,
      List<SignedManifest> lenders) {
    List<SignedManifest> staying =
        lenders.stream().filter(lender -> !old.contains(lender)).toList();
    return shortage(
            model,
            promisedBytes,
            old.size() + staying.size(),
            freedBytes(old) + borrowedBytes(staying))
        .isEmpty();
  }

  /** The error for too many versions has this remedy already. */
  private ModelException withRemedy(ModelException full) {
    return freedBytes(candidates(true)) == 0 || inventory.freeSlots() <= 0
        ? full
        : new ModelException(
            Code.FULL,
            full.getMessage()
                + ". Old versions that are in use or have no other copy go only with `rhizome model gc --old-versions`",
            full);
  }

  private void deleteFor(SignedManifest model, SignedManifest old)
      throws ModelException, IOException {
    if (delete(old)) {
      deletions.add(new Deletion(old.manifest(), model.id()));
      if (deletions.size() > MAX_DELETIONS) {
        deletions.poll();
      }
    }
  }

  private Optional<ModelException> shortage(
      SignedManifest model, long promisedBytes, List<SignedManifest> lenders) {
    return shortage(model, promisedBytes, lenders.size(), borrowedBytes(lenders));
  }

  private Optional<ModelException> shortage(
      SignedManifest model, long promisedBytes, int borrowedSlots, long borrowedBytes) {
    try {
      inventory.requireRoom(model, promisedBytes - borrowedBytes, borrowedSlots);
      return Optional.empty();
    } catch (ModelException full) {
      return Optional.of(full);
    }
  }

  /** Borrowed bytes come from the disk's reserve. */
  private long borrowedBytes(List<SignedManifest> lenders) {
    return Math.min(freedBytes(lenders), inventory.lendableDiskBytes());
  }

  private List<SignedManifest> candidates(boolean byHand) {
    long now = nanoClock.getAsLong();
    return expendable.apply(byHand).stream()
        .flatMap(id -> inventory.get(id).stream())
        .filter(old -> byHand || !inventory.use(old.id()).wasUsedWithin(USE_LIFE.toNanos(), now))
        .toList();
  }

  /** The size of the files that only these models use. */
  private long freedBytes(List<SignedManifest> old) {
    if (old.isEmpty()) {
      return 0;
    }
    Map<Digest, Long> bytes = new HashMap<>();
    Set<Digest> going = old.stream().map(SignedManifest::id).collect(Collectors.toSet());
    old.forEach(
        model -> model.manifest().files().forEach(file -> bytes.put(file.digest(), file.bytes())));
    inventory.all().stream()
        .filter(model -> !going.contains(model.id()))
        .forEach(model -> model.manifest().files().forEach(file -> bytes.remove(file.digest())));
    return bytes.values().stream().mapToLong(Long::longValue).sum();
  }

  /** Deletes a version, unless a request is running on it. */
  private boolean delete(SignedManifest old) throws ModelException, IOException {
    if (inventory.isLoaded(old) && !inventory.use(old.id()).close()) {
      return false;
    }
    LOG.info("deleting {}, which is old and unused", old);
    if (inventory.retire(old)) {
      engine.unload(old);
    }
    inventory.remove(old);
    refusal = null;
    onDeleted.accept(old.manifest());
    return true;
  }
}

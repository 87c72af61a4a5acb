// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models;

import io.rhizome.node.models.download.ModelDownloads;
import io.rhizome.node.models.download.ModelFetcher;
import io.rhizome.node.models.download.ReleaseHolders;
import io.rhizome.node.models.download.TransferPeers;
import io.rhizome.node.models.loading.StoreSpace;
import io.rhizome.node.models.store.Inventory;
import io.rhizome.node.models.support.ModelException;
import io.rhizome.node.models.support.ModelException.Code;
import io.rhizome.node.models.support.ModelOperationQueue;
import io.rhizome.store.BlobWriter;
import io.rhizome.store.DamagedFileException;
import io.rhizome.store.Digest;
import io.rhizome.store.FileModelStore;
import io.rhizome.store.Manifest;
import io.rhizome.store.ModelVersion;
import io.rhizome.store.SignedManifest;
import io.rhizome.store.Signers;
import io.rhizome.store.release.Release;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The releases of Rhizome in this node's store; see {@link io.rhizome.store.release}. Only those
 * that an operator signed get in. A file that the installed program has is copied from there, and
 * crosses no link. Thread-safe. Futures fail with a {@link ModelException}.
 */
public final class Releases {
  private static final Logger LOG = LoggerFactory.getLogger(Releases.class);
  private static final int COPY_BYTES = 1 << 18;

  private final FileModelStore store;
  private final Inventory inventory;
  private final StoreSpace room;
  private final ModelFetcher fetcher;
  private final ModelDownloads downloads;
  private final ModelOperationQueue operations;
  private final TransferPeers peers;
  private final Signers signers;
  private volatile Consumer<String> advertise = label -> {};
  private volatile Predicate<Digest> wanted = id -> false;
  private volatile @Nullable Path installation;

  Releases(
      FileModelStore store,
      Inventory inventory,
      StoreSpace room,
      ModelFetcher fetcher,
      ModelDownloads downloads,
      ModelOperationQueue operations,
      TransferPeers peers,
      Signers signers) {
    this.store = store;
    this.inventory = inventory;
    this.room = room;
    this.fetcher = fetcher;
    this.downloads = downloads;
    this.operations = operations;
    this.peers = peers;
    this.signers = signers;
  }

  /**
   * Begins to advertise the stored releases.
   *
   * @param label receives the value of {@link ReleaseHolders#LABEL}
   * @param installed the directory of the installed program; null if there is none
   * @param isWanted tests whether a release runs here or policy names it. Of the others, the store
   *     keeps the latest of each platform
   */
  public void attach(Consumer<String> label, @Nullable Path installed, Predicate<Digest> isWanted) {
    advertise = label;
    installation = installed;
    wanted = isWanted;
    publish();
  }

  /** All stored releases. Does not block. */
  public List<SignedManifest> all() {
    return inventory.all().stream().filter(each -> Release.isRelease(each.manifest())).toList();
  }

  /** Returns a stored release, if its signer is an operator now. Does not block. */
  public Optional<SignedManifest> get(Digest id) {
    return inventory
        .get(id)
        .filter(each -> Release.isRelease(each.manifest()) && each.trustedBy(signers));
  }

  /** Returns the verified manifest of a release, from the store or from a peer. */
  public CompletableFuture<SignedManifest> manifest(Digest id) {
    return downloads.submit("search for a release", () -> resolve(id));
  }

  /** Stores a release. Fails with {@code FORBIDDEN} if that would exceed the cap of a link. */
  public CompletableFuture<SignedManifest> fetch(Digest id) {
    ModelDownloads.Need need =
        new ModelDownloads.Need(
            Release.NAME,
            1,
            false,
            get(id).orElse(null),
            () -> {
              SignedManifest manifest = resolve(id);
              room.await(manifest, 0);
              long bytes =
                  copyInstalledFiles(manifest).stream().mapToLong(Manifest.File::bytes).sum();
              return bytes == 0 ? manifest : peers.requireHolderWithinCap(manifest, bytes);
            });
    return downloads.withFiles("fetch of a release", need, progress -> {}, this::keep);
  }

  /** Stops all fetches. What has arrived is kept. */
  public void cancelFetches() {
    var _ = downloads.cancel(Release.NAME, 0, false);
  }

  /**
   * Verifies the files of a stored release, and returns the directory that has them under their
   * names in the manifest. A damaged file is set aside, and the next fetch replaces it. Blocks.
   */
  public Path verifiedFiles(SignedManifest manifest) throws IOException {
    return store.materialise(manifest);
  }

  /**
   * Begins to take in a release whose files the caller has. Blocks.
   *
   * @throws ModelException {@code UNTRUSTED}, {@code INVALID} or {@code FULL}
   */
  public Intake begin(SignedManifest manifest) throws ModelException, IOException {
    room.await(requireValid(manifest), 0);
    store.retain(manifest);
    try {
      return new Intake(manifest, copyInstalledFiles(manifest));
    } catch (IOException | RuntimeException e) {
      store.release(manifest);
      store.discard(manifest);
      throw e;
    }
  }

  /** Deletes the releases that are not wanted. */
  public CompletableFuture<Integer> deleteUnwanted() {
    return operations.submit("removal of old releases", () -> deleteUnwanted(any -> true));
  }

  private int deleteUnwanted(Predicate<SignedManifest> among) throws IOException {
    List<SignedManifest> old =
        all().stream().filter(among).filter(each -> !wanted.test(each.id())).toList();
    for (SignedManifest each : old) {
      inventory.remove(each);
    }
    publish();
    return old.size();
  }

  private SignedManifest resolve(Digest id) throws ModelException {
    Optional<SignedManifest> here = get(id);
    return requireValid(
        here.isPresent() ? here.get() : fetcher.manifest(Release.NAME, new ModelVersion(1, id)));
  }

  private SignedManifest requireValid(SignedManifest manifest) throws ModelException {
    if (!manifest.trustedBy(signers)) {
      throw new ModelException(
          Code.UNTRUSTED, "no operator signed " + manifest + "; sign it with an operator's key");
    }
    try {
      var _ = Release.of(manifest.manifest());
      return manifest;
    } catch (IllegalArgumentException e) {
      throw new ModelException(Code.INVALID, String.valueOf(e.getMessage()), e);
    }
  }

  /** Runs on the models thread. */
  private SignedManifest keep(SignedManifest manifest) throws ModelException, IOException {
    List<Manifest.File> missing = missing(manifest);
    if (!missing.isEmpty()) {
      throw new NoSuchFileException("file '" + missing.get(0).name() + "' of " + manifest);
    }
    if (inventory.get(manifest.id()).isEmpty()) {
      room.make(manifest, 0);
      inventory.keep(manifest);
    } else if (get(manifest.id()).isEmpty()) {
      inventory.replaceSignature(manifest);
    }
    var _ =
        deleteUnwanted(other ->
            !other.id().equals(manifest.id()) && platformOf(other).equals(platformOf(manifest)));
    return manifest;
  }

  private static String platformOf(SignedManifest release) {
    return Release.of(release.manifest()).platform();
  }

  void publish() {
    advertise.accept(ReleaseHolders.encode(all().stream().map(SignedManifest::id).toList()));
  }

  private List<Manifest.File> missing(SignedManifest manifest) throws IOException {
    List<Manifest.File> missing = new ArrayList<>();
    for (Manifest.File file : manifest.manifest().files()) {
      if (!store.has(file)) {
        missing.add(file);
      }
    }
    return missing;
  }

  /** Stores the files that the installed program has at the same path, and returns the rest. */
  private List<Manifest.File> copyInstalledFiles(SignedManifest manifest) throws IOException {
    Path home = installation;
    if (home != null) {
      for (var file : Release.of(manifest.manifest()).files().entrySet()) {
        Path installed = home.resolve(file.getKey());
        Manifest.File stored = file.getValue().stored();
        if (stored.bytes() > 0
            && !store.has(stored)
            && Files.isReadable(installed)
            && Files.size(installed) == stored.bytes()) {
          copyIfEqual(installed, stored);
        }
      }
    }
    return missing(manifest);
  }

  private void copyIfEqual(Path installed, Manifest.File file) throws IOException {
    BlobWriter writer = store.begin(file);
    try (FileChannel channel = FileChannel.open(installed)) {
      ByteBuffer buffer = ByteBuffer.allocate(COPY_BYTES);
      while (channel.read(buffer.clear()) >= 0) {
        writer.write(buffer.flip());
      }
      writer.commit();
    } catch (DamagedFileException e) {
      LOG.debug("{} differs in the release: {}", installed, e.getMessage());
    } finally {
      writer.abort();
    }
  }

  /**
   * A release on its way into the store. Close it unless it has finished. Blocks; not thread-safe.
   */
  public final class Intake implements AutoCloseable {
    private final SignedManifest manifest;
    private final Deque<Manifest.File> missing;
    private @Nullable BlobWriter writer;
    private boolean ended;

    private Intake(SignedManifest manifest, List<Manifest.File> missing) {
      this.manifest = manifest;
      this.missing = new ArrayDeque<>(missing);
    }

    /** The files that {@link #write} still expects, in their order. */
    public List<Manifest.File> missing() {
      return List.copyOf(missing);
    }

    /**
     * Takes the next bytes of the missing files.
     *
     * @throws DamagedFileException if they are not those of the manifest
     */
    public void write(ByteBuffer bytes) throws IOException {
      while (bytes.hasRemaining()) {
        Manifest.File file = missing.peek();
        if (file == null) {
          throw new DamagedFileException("more bytes than the missing files have");
        }
        BlobWriter open = writer == null ? store.begin(file) : writer;
        writer = open;
        int taken = (int) Math.min(file.bytes() - open.written(), bytes.remaining());
        open.write(bytes.slice().limit(taken));
        bytes.position(bytes.position() + taken);
        if (open.written() == file.bytes()) {
          open.commit();
          writer = null;
          missing.remove();
        }
      }
    }

    /** Stores and advertises the release. Fails if a file is missing. */
    public CompletableFuture<SignedManifest> finish() throws IOException {
      if (!missing.isEmpty()) {
        throw new DamagedFileException(
            "file '" + missing.element().name() + "' of the release was not sent");
      }
      ended = true;
      return operations
          .submit("push of a release", () -> keep(manifest))
          .whenComplete((done, failure) -> end());
    }

    /** Deletes the files of a release that did not finish. */
    @Override
    public void close() {
      if (!ended) {
        ended = true;
        end();
      }
    }

    private void end() {
      store.release(manifest);
      try {
        if (writer != null) {
          writer.abort();
        }
        store.discard(manifest);
      } catch (IOException e) {
        LOG.warn("files of an unfinished release stay until the next start: {}", e.getMessage());
      }
    }
  }
}

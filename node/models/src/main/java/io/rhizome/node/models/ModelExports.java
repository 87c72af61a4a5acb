// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.models.download.ChunkRange;
import io.rhizome.node.models.download.FileFetch;
import io.rhizome.node.models.download.RunningFetches;
import io.rhizome.node.models.download.TransferCounters;
import io.rhizome.node.models.download.TransferPeers;
import io.rhizome.node.models.support.ModelException;
import io.rhizome.store.ChunkIndex;
import io.rhizome.store.Chunker;
import io.rhizome.store.DamagedFileException;
import io.rhizome.store.Digest;
import io.rhizome.store.FileModelStore;
import io.rhizome.store.Manifest;
import io.rhizome.store.SignedManifest;
import io.rhizome.store.StoredChunk;
import io.rhizome.store.swarm.Audience;
import io.rhizome.store.swarm.Holdings;
import io.rhizome.store.swarm.Offer;
import io.rhizome.store.swarm.SwarmPeer;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.BooleanSupplier;

/**
 * Answers the downloads of peers, from stored files and from the verified chunks of files that are
 * still being fetched. Schedules a repair if a file turns out to be damaged. Thread-safe.
 *
 * <p>Methods that take a peer block on disk. They throw {@link NoSuchFileException} if no model
 * with a trusted signer contains the file, and {@code FORBIDDEN} if policy keeps it from the peer.
 */
public final class ModelExports {
  private final FileModelStore store;
  private final ExportRights rights;
  private final RunningFetches running;
  private final TransferPeers peers;
  private final FileRepair repair;
  private final TransferCounters transfers;
  private final BooleanSupplier requestsWait;

  /** Bounded by the files of this node, since those that nobody asks for are dropped. */
  private final Map<Digest, Audience> audiences = new HashMap<>();

  private final NodeRuntime runtime;

  ModelExports(
      FileModelStore store,
      ExportRights rights,
      RunningFetches running,
      TransferPeers peers,
      FileRepair repair,
      TransferCounters transfers,
      BooleanSupplier requestsWait,
      NodeRuntime runtime) {
    this.store = store;
    this.rights = rights;
    this.running = running;
    this.peers = peers;
    this.repair = repair;
    this.transfers = transfers;
    this.requestsWait = requestsWait;
    this.runtime = runtime;
  }

  /** Returns a stored manifest, if its signer is trusted. Any node may route requests by it. */
  public Optional<SignedManifest> manifest(Digest id) {
    return rights.manifest(id);
  }

  /** Counts the chunks of a stored file. Blocks on disk. */
  public int chunkCount(Manifest.File file) throws IOException {
    return store.index(file.digest()).chunks().size();
  }

  /** Returns a file's chunk index. */
  public ChunkIndex index(NodeId asker, Digest digest) throws IOException, ModelException {
    Manifest.File file = rights.require(asker, digest);
    Optional<FileFetch> fetch = running.shared(digest);
    return fetch.isPresent() && !store.has(file) ? fetch.get().index() : store.index(digest);
  }

  /** Takes the holdings of a peer that fetches a file, and answers with what this node has. */
  public Offer exchange(NodeId asker, Digest digest, Holdings holdings, boolean insists)
      throws IOException, ModelException {
    Manifest.File file;
    try {
      file = rights.require(asker, digest);
    } catch (NoSuchFileException e) {
      return Offer.of(Offer.Kind.IDLE);
    }
    Optional<Holdings> own = running.shared(digest).map(fetch -> fetch.exchange(asker, holdings));
    if (own.isEmpty() && !store.has(file)) {
      return Offer.of(Offer.Kind.IDLE);
    }
    synchronized (audiences) {
      long now = runtime.nanos();
      Audience audience = audience(digest, now);
      return own.isPresent()
          ? audience.answerFetching(now, describe(asker), own.get())
          : audience.answerComplete(now, describe(asker), insists);
    }
  }

  /** Finds chunks in the stored files that a peer may get. */
  public SortedMap<Integer, StoredChunk> locate(NodeId asker, ChunkIndex wanted)
      throws IOException, ModelException {
    return store.locate(wanted, rights.storedFilesFor(asker));
  }

  /**
   * Reads a range. The chunk is verified if the range is its first, and the peer asks for that.
   *
   * @throws DamagedFileException if the chunk's digest does not match
   */
  public ByteBuffer range(NodeId asker, ChunkRange range) throws IOException, ModelException {
    Manifest.File file = rights.require(asker, range.file());
    boolean fetched =
        running.shared(range.file()).filter(f -> f.offers(asker, range.chunk())).isPresent();
    if (!fetched && !store.has(file)) {
      throw new NoSuchFileException(range.file().toString());
    }
    ByteBuffer bytes;
    try {
      bytes =
          store.range(
              range.file(), range.chunk(), range.offset(), range.length(), range.verified());
    } catch (DamagedFileException e) {
      // Either the peer requested a chunk that is not in the index, or the file or its index is
      // damaged.
      if (!fetched && store.index(range.file()).chunks().contains(range.chunk())) {
        repair.schedule(range.file(), e);
      }
      throw e;
    }
    transfers.addServed(bytes.remaining());
    boolean possible =
        range.position() >= 0 && range.position() <= file.bytes() / Chunker.MIN_BYTES;
    if (range.offset() == 0 && possible) {
      synchronized (audiences) {
        audience(range.file(), runtime.nanos()).onSending(describe(asker), range.position());
      }
    }
    return bytes;
  }

  /**
   * Returns whether inference requests are queued here, in which case peers slow their downloads.
   */
  public boolean requestsWait() {
    return requestsWait.getAsBoolean();
  }

  private Audience audience(Digest file, long nowNanos) {
    if (!audiences.containsKey(file)) {
      audiences.values().removeIf(audience -> audience.isGone(nowNanos));
    }
    return audiences.computeIfAbsent(
        file, digest -> new Audience(peers.siteOf(peers.self()), runtime.newRandom()));
  }

  private SwarmPeer describe(NodeId asker) {
    return new SwarmPeer(asker, peers.siteOf(asker), 0, false);
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.download;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Residency;
import io.rhizome.node.manifest.ManifestJson;
import io.rhizome.node.models.support.BoundedWait;
import io.rhizome.node.models.support.LoadProgress;
import io.rhizome.node.models.support.ModelException;
import io.rhizome.node.models.support.ModelException.Code;
import io.rhizome.node.models.support.ModelsConfig;
import io.rhizome.store.Chunk;
import io.rhizome.store.ChunkIndex;
import io.rhizome.store.DamagedFileException;
import io.rhizome.store.Digest;
import io.rhizome.store.FileModelStore;
import io.rhizome.store.Manifest;
import io.rhizome.store.ModelVersion;
import io.rhizome.store.PartialFile;
import io.rhizome.store.SignedManifest;
import io.rhizome.store.StoredChunk;
import io.rhizome.store.swarm.Download;
import io.rhizome.store.swarm.RateCap;
import io.rhizome.store.swarm.SwarmPeer;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fetches models from peers: first the manifest, which is fully validated, then each file from the
 * swarm. Chunks that are in other stored files are copied from there. A partial file is kept for
 * resuming, unless the local disk failed. Blocks; thread-safe.
 */
public final class ModelFetcher implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ModelFetcher.class);

  private static final long GOSSIP_POLL_NANOS = 50_000_000L;
  private static final Duration CLAIM_POLL = Duration.ofMillis(100);

  private final ModelsConfig config;
  private final FileModelStore store;
  private final ModelPorts ports;
  private final TransferPeers peers;
  private final RunningFetches running;
  private final RateCap cap;
  private final TransferCounters transfers;

  /** Has at most three tasks for each running download. */
  private final ExecutorService settling;

  public ModelFetcher(
      ModelsConfig config,
      FileModelStore store,
      ModelPorts ports,
      TransferPeers peers,
      RunningFetches running,
      TransferCounters transfers) {
    this.config = config;
    this.store = store;
    this.ports = ports;
    this.peers = peers;
    this.running = running;
    settling = Executors.newCachedThreadPool(ports.runtime().threads("rhizome-settling"));
    this.cap = new RateCap(config.maxBytesPerSecond(), ports.runtime().nanos());
    this.transfers = transfers;
  }

  /** The limits and counters that other transfers share with this fetcher. */
  public SharedTransfers shared() {
    return new SharedTransfers(peers, cap, transfers, ports.requestsWait());
  }

  /** The versions of a model that usable peers advertise; counter 0 stands for any. */
  public NavigableSet<ModelVersion> advertised(String name, long counter) {
    NavigableSet<ModelVersion> versions = new TreeSet<>();
    for (Member peer : peers.usable()) {
      for (Residency held : peer.state().models()) {
        boolean wanted = counter == 0 || held.version() == counter;
        boolean possible = held.version() >= 1 && held.version() < ManifestJson.MAX_INTEGER;
        if (held.model().equals(name) && wanted && possible) {
          try {
            versions.add(new ModelVersion(held.version(), Digest.parse(held.manifest())));
          } catch (IllegalArgumentException e) {
            LOG.warn("node {} advertises a bad id of {}: {}", peer.id(), name, e.getMessage());
          }
        }
      }
    }
    return versions;
  }

  /** Waits briefly for gossip to advertise a model that was just pushed to another node. */
  public NavigableSet<ModelVersion> awaitAdvertised(String name, long counter) {
    peers.far().findModel(name, counter).join();
    long start = ports.runtime().nanos();
    NavigableSet<ModelVersion> versions = advertised(name, counter);
    while (versions.isEmpty() && ports.runtime().nanos() - start < config.gossipDelay().toNanos()) {
      LockSupport.parkNanos(GOSSIP_POLL_NANOS);
      if (Thread.currentThread().isInterrupted()) {
        return versions;
      }
      versions = advertised(name, counter);
    }
    return versions;
  }

  /**
   * Fetches a manifest from any holder. The id, name and counter must match the advertisement, and
   * the signer must be trusted.
   */
  public SignedManifest manifest(String name, ModelVersion wanted) throws ModelException {
    HolderRequests<SignedManifest> requests =
        new HolderRequests<>(
            "the manifest of " + name,
            () -> peers.holders(wanted.manifest()),
            (holder, onBytes) ->
                ports.source().about(name).manifest(holder, wanted.manifest(), onBytes),
            config.stallTimeout(),
            ports.runtime()::nanos);
    for (var got = requests.next(); got.isPresent(); got = requests.next()) {
      if (got.get().value().id().equals(wanted.manifest())) {
        return requireWanted(got.get().value(), name, wanted);
      }
      requests.reject(got.get().peer(), "sent another manifest");
    }
    throw new ModelException(
        Code.UNAVAILABLE,
        "no holder gave the manifest of '%s' version %d: %s"
            .formatted(name, wanted.counter(), String.join("; ", requests.reasons())));
  }

  /** Fetches the missing files of a validated manifest. */
  void files(SignedManifest manifest, Consumer<LoadProgress> listener)
      throws ModelException, IOException {
    FetchProgress progress = new FetchProgress(manifest, listener, transfers);
    SortedSet<NodeId> senders = new TreeSet<>();
    for (Manifest.File file : manifest.manifest().files()) {
      file(manifest, file, progress, senders);
      progress.end(file);
    }
  }

  /** Refetches one file of a validated manifest. */
  public void file(SignedManifest manifest, Manifest.File file) throws ModelException, IOException {
    running.add(manifest);
    try {
      file(manifest, file, new FetchProgress(manifest, progress -> {}, transfers), new TreeSet<>());
    } finally {
      running.remove(manifest);
    }
  }

  /**
   * Ends the threads that hash and sync files. An interrupt would close their file, and its
   * download would take that for a failure of the disk.
   */
  @Override
  public void close() {
    settling.shutdown();
  }

  private SignedManifest requireWanted(SignedManifest got, String name, ModelVersion wanted)
      throws ModelException {
    if (!got.manifest().name().equals(name) || got.manifest().version() != wanted.counter()) {
      throw new ModelException(
          Code.INVALID,
          "a peer advertises %s as '%s' version %d".formatted(got, name, wanted.counter()));
    }
    if (!got.trustedBy(ports.signers())) {
      throw new ModelException(Code.UNTRUSTED, "no trusted key signed " + got);
    }
    return got;
  }

  /**
   * Fetches a file unless it is here. If another fetch is at it, waits and reports its progress.
   *
   * @param earlier the senders of the model's other files, which may outlive its holders; extended
   */
  private void file(
      SignedManifest manifest,
      Manifest.File file,
      FetchProgress progress,
      SortedSet<NodeId> earlier)
      throws ModelException, IOException {
    for (Optional<FetchProgress> first = running.claim(file.digest(), progress);
        first.isPresent();
        first = running.claim(file.digest(), progress)) {
      long bytes = first.get().fileBytes();
      if (bytes != progress.fileBytes()) {
        progress.report(bytes, 0);
      }
      BoundedWait.sleep(CLAIM_POLL, "fetching '" + file.name() + "'");
    }
    try {
      if (!store.has(file)) {
        earlier.addAll(claimedFile(manifest, file, progress, earlier));
      }
    } finally {
      running.unclaim(file.digest());
    }
  }

  private SortedSet<NodeId> claimedFile(
      SignedManifest manifest,
      Manifest.File file,
      FetchProgress progress,
      SortedSet<NodeId> earlier)
      throws ModelException, IOException {
    long started = ports.runtime().nanos();
    long before = progress.fetched();
    PartialFile partial = store.resume(file);
    try (partial) {
      SortedSet<NodeId> senders =
          new FileAttempts(manifest, file, partial, progress, earlier).run();
      LOG.info(
          "file '{}' of {} is here: {} of {} bytes fetched in {} ms from {}",
          file.name(),
          manifest,
          progress.fetched() - before,
          file.bytes(),
          TimeUnit.NANOSECONDS.toMillis(ports.runtime().nanos() - started),
          senders.isEmpty()
              ? "no peer"
              : senders.stream().map(NodeId::shortName).collect(Collectors.joining(", ")));
      return senders;
    } catch (IOException e) {
      // The partial file may have filled the disk. On shutdown it is kept for resuming.
      if (!Thread.currentThread().isInterrupted()) {
        partial.discard();
      }
      throw e;
    }
  }

  /** Fetches one file. If a chunk index proves wrong, tries the next holder's index. */
  private final class FileAttempts {
    private final SignedManifest manifest;
    private final Manifest.File file;
    private final SwarmCalls source;
    private final PartialFile partial;
    private final FetchProgress progress;
    private final SortedSet<NodeId> earlier;
    private final List<String> reasons = new ArrayList<>();
    private final Set<NodeId> excluded = ConcurrentHashMap.newKeySet();
    private final List<ChunkIndex> tried = new ArrayList<>();

    FileAttempts(
        SignedManifest manifest,
        Manifest.File file,
        PartialFile partial,
        FetchProgress progress,
        SortedSet<NodeId> earlier) {
      this.manifest = manifest;
      this.file = file;
      this.source = ports.source().about(manifest.manifest().name());
      this.partial = partial;
      this.progress = progress;
      this.earlier = earlier;
    }

    SortedSet<NodeId> run() throws ModelException, IOException {
      Optional<ChunkIndex> kept = partial.index();
      if (kept.isPresent()) {
        Optional<SortedSet<NodeId>> senders = attempt(kept.get(), null);
        if (senders.isPresent()) {
          return senders.get();
        }
      }
      HolderRequests<ChunkIndex> indexes =
          new HolderRequests<>(
              "the chunks of '" + file.name() + "'",
              this::indexGivers,
              (peer, onBytes) -> source.index(peer, file, onBytes),
              config.stallTimeout(),
              ports.runtime()::nanos);
      for (var index = indexes.next(); index.isPresent(); index = indexes.next()) {
        if (!tried.contains(index.get().value())) {
          Optional<SortedSet<NodeId>> senders = attempt(index.get().value(), index.get().peer());
          if (senders.isPresent()) {
            return senders.get();
          }
        }
      }
      reasons.addAll(indexes.reasons());
      throw new ModelException(
          indexes.failureCode(),
          "no holder gave file '%s' of %s: %s"
              .formatted(
                  file.name(),
                  manifest,
                  reasons.isEmpty() ? "no usable peer holds it" : String.join("; ", reasons)));
    }

    /** Downloads with one index. Returns the senders, or empty on failure or a digest mismatch. */
    private Optional<SortedSet<NodeId>> attempt(ChunkIndex index, @Nullable NodeId origin)
        throws ModelException, IOException {
      tried.add(index);
      PartialFile.Contents here = partial.useIndex(index);
      copyStoredChunks(index, here);
      String site = peers.siteOf(peers.self());
      Download download =
          new Download(
              peers.self(),
              site,
              index,
              here,
              config.download(),
              cap,
              ports.runtime().newRandom(),
              ports.runtime().nanos());
      progress.report(download.bytesHere(), 0);
      FileFetch fetch =
          new FileFetch(
              file,
              partial,
              index,
              download,
              new FileFetch.Surroundings(
                  source,
                  site,
                  this::contacts,
                  this::describe,
                  peer -> peers.mayGetAll(peer, store.manifests()),
                  ports.requestsWait(),
                  progress,
                  settling),
              ports.runtime());
      running.share(file.digest(), fetch);
      try {
        SortedSet<NodeId> senders = fetch.run();
        partial.commit();
        return Optional.of(senders);
      } catch (DamagedFileException e) {
        String whose = origin == null ? "kept from before" : "of node " + origin.shortName();
        LOG.warn("the chunk index {} is wrong: {}", whose, e.getMessage());
        reasons.add("index " + whose + ": " + e.getMessage());
        if (origin != null) {
          excluded.add(origin);
        }
      } catch (ModelException e) {
        if (Thread.currentThread().isInterrupted()) {
          throw e;
        }
        reasons.add(String.valueOf(e.getMessage()));
      }
      return Optional.empty();
    }

    /** Copies the missing chunks that other stored files contain, and adds them to the contents. */
    private void copyStoredChunks(ChunkIndex index, PartialFile.Contents here) throws IOException {
      List<Manifest.File> stored =
          store.manifests().stream()
              .flatMap(m -> m.manifest().files().stream())
              .distinct()
              .toList();
      long bytes = here.chunks().stream().mapToLong(i -> index.chunks().get(i).length()).sum();
      for (Map.Entry<Integer, StoredChunk> found : store.locate(index, stored).entrySet()) {
        Chunk chunk = index.chunks().get(found.getKey());
        StoredChunk place = found.getValue();
        if (here.chunks().get(found.getKey()) || place.file().equals(file.digest())) {
          continue;
        }
        try {
          partial.writeRange(chunk, 0, store.chunk(place.file(), place.copyOf(chunk)));
          here.chunks().set(found.getKey());
          here.begunBytes().remove(found.getKey());
          bytes += chunk.length();
          progress.report(bytes, 0);
        } catch (DamagedFileException | NoSuchFileException e) {
          LOG.debug("a chunk of file '{}' is not copied from a stored file", file.name(), e);
        }
      }
    }

    /** Holders that sent earlier files are first, so a stalled one does not delay every file. */
    private List<NodeId> indexGivers() {
      return Stream.concat(
              peers.holders(manifest.id()).stream()
                  .sorted(Comparator.comparing((NodeId peer) -> !earlier.contains(peer))),
              earlier.stream().filter(peer -> describe(peer).isPresent()))
          .distinct()
          .toList();
    }

    private List<SwarmPeer> contacts() {
      return Stream.concat(
              peers.firstContacts(manifest, file).stream(),
              earlier.stream().flatMap(peer -> describe(peer).stream()))
          .distinct()
          .filter(peer -> !excluded.contains(peer.id()))
          .toList();
    }

    private Optional<SwarmPeer> describe(NodeId peer) {
      return excluded.contains(peer) ? Optional.empty() : peers.describe(peer, manifest, file);
    }
  }
}

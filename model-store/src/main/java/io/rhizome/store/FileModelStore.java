// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.StandardOpenOption.READ;

import io.rhizome.store.platform.DirectoryEntries;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/**
 * Stores models on disk. After a crash or power loss, each file and manifest is either complete or
 * absent.
 *
 * <pre>
 * manifests/ID.json   canonical JSON, named by its SHA-256
 * manifests/ID.sig    signer (32 bytes), then the signature
 * blobs/SHA256        a file's content
 * indexes/SHA256      a file's chunk index
 * incoming/           chunked downloads, see {@link PartialFile}
 * partial/            sequential uploads; emptied when the store opens
 * links/ID/NAME       symbolic links to blobs, with the file names that engines expect
 * damaged/SHA256      files that failed verification, kept for the operator
 * </pre>
 *
 * <p>Crash safety relies on write order: blobs, then the signature, then the JSON, which commits
 * the model. Removal uses the reverse order. Blocks on IO and owns no thread. Thread-safe.
 */
public final class FileModelStore {
  /** The default maximum file size: 16 GiB. */
  public static final long DEFAULT_MAX_FILE_BYTES = 16L << 30;

  private static final int READ_BYTES = 1 << 18;

  private final Path directory;
  private final Path manifestFiles;
  private final Path blobs;
  private final Path indexes;
  private final IncomingFiles incoming;
  private final Path partial;
  private final Path links;
  private final Path damaged;
  private final long maxFileBytes;
  private final Consumer<String> warnings;
  private final AtomicLong writers = new AtomicLong();
  private final SortedMap<Digest, SignedManifest> manifests = new TreeMap<>();
  private final List<Digest> retained = new ArrayList<>();

  private boolean complete = true;

  private FileModelStore(Path directory, long maxFileBytes, Consumer<String> warnings) {
    this.directory = directory;
    this.manifestFiles = directory.resolve("manifests");
    this.blobs = directory.resolve("blobs");
    this.indexes = directory.resolve("indexes");
    this.incoming = new IncomingFiles(directory.resolve("incoming"));
    this.partial = directory.resolve("partial");
    this.links = directory.resolve("links");
    this.damaged = directory.resolve("damaged");
    this.maxFileBytes = maxFileBytes;
    this.warnings = warnings;
  }

  /**
   * Opens or creates a store. Deletes leftovers of interrupted writes. Damaged models are reported
   * and skipped, but not deleted.
   *
   * @param directory the store's own directory
   * @param codec parses manifests
   * @param maxFileBytes the maximum file size
   * @param warnings receives a message for the operator about each skipped or quarantined file
   */
  public static FileModelStore open(
      Path directory, ManifestCodec codec, long maxFileBytes, Consumer<String> warnings)
      throws IOException {
    FileModelStore store = new FileModelStore(directory, maxFileBytes, warnings);
    Housekeeping.attempt(() -> clear(store.partial));
    Housekeeping.attempt(store::createDirectories);
    Housekeeping.attempt(store.incoming::open);
    store.adopt(new ManifestFiles(store.manifestFiles).load(codec, warnings));
    Housekeeping.attempt(store::deleteLeftovers);
    for (SignedManifest manifest : store.manifests()) {
      Housekeeping.attempt(() -> store.link(manifest));
    }
    return store;
  }

  private void createDirectories() throws IOException {
    for (Path part :
        List.of(manifestFiles, blobs, indexes, partial, links, directory.resolve("incoming"))) {
      Files.createDirectories(part);
    }
  }

  private synchronized void deleteLeftovers() throws IOException {
    for (Path orphan : orphans()) {
      DurableFiles.delete(orphan);
    }
    SortedSet<Path> used = new TreeSet<>();
    manifests.keySet().forEach(id -> used.add(links.resolve(id.toString())));
    for (Path linked : children(links)) {
      if (!used.contains(linked)) {
        clear(linked);
      }
    }
  }

  /** All completely stored models, sorted by id. */
  public synchronized List<SignedManifest> manifests() {
    return List.copyOf(manifests.values());
  }

  /** True if a file with this digest and size is stored. */
  public boolean has(Manifest.File file) throws IOException {
    Path blob = blob(file.digest());
    return Files.isRegularFile(blob) && Files.size(blob) == file.bytes();
  }

  /** Starts writing a file. Throws {@link IOException} if it exceeds the size limit. */
  public BlobWriter begin(Manifest.File file) throws IOException {
    requireWithinSizeLimit(file);
    createDirectories();
    Path part = partial.resolve(file.digest() + "." + writers.incrementAndGet());
    return new BlobWriter(file, part, paths(file.digest()));
  }

  /**
   * Starts or resumes a chunked download; at most one may be open per file. Throws {@link
   * IOException} if the file exceeds the size limit.
   */
  public synchronized PartialFile resume(Manifest.File file) throws IOException {
    requireWithinSizeLimit(file);
    createDirectories();
    return incoming.resume(file, paths(file.digest()), retained);
  }

  /** Estimates the bytes of a missing file that {@link #resume} will find on disk. */
  public long resumableBytes(Manifest.File file) throws IOException {
    return has(file) ? 0 : Math.min(file.bytes(), incoming.writtenBytes(file.digest()));
  }

  /** Returns a file's chunk index, rebuilding it from the file if necessary. */
  public ChunkIndex index(Digest digest) throws IOException {
    BlobPaths paths = paths(digest);
    Optional<ChunkIndex> known = IndexFiles.read(paths.index(), Files.size(paths.blob()));
    if (known.isPresent() && known.get().hasPrefixes()) {
      return known.get();
    }
    Indexer indexer = new Indexer();
    read(digest, indexer::addBytes);
    requireDigest(digest, indexer.digest());
    ChunkIndex index = indexer.end();
    Housekeeping.attempt(() -> IndexFiles.write(paths.index(), index));
    return index;
  }

  /** Deletes a file's chunk index, so that {@link #index} rebuilds it. */
  public void deleteIndex(Digest digest) throws IOException {
    Files.deleteIfExists(paths(digest).index());
  }

  /**
   * Reads and verifies a chunk.
   *
   * @throws NoSuchFileException if the file is not stored
   * @throws DamagedFileException if the digest does not match
   */
  public ByteBuffer chunk(Digest digest, Chunk chunk) throws IOException {
    return range(digest, chunk, 0, chunk.length(), true);
  }

  /**
   * Reads a range of a chunk, from a stored file or else from its unfinished download. Throws like
   * {@link #chunk}.
   *
   * @param verified true to verify the whole chunk if the range is its first
   */
  public ByteBuffer range(Digest digest, Chunk chunk, int offset, int length, boolean verified)
      throws IOException {
    if (offset < 0 || length < 1 || length > chunk.length() - offset) {
      throw new IllegalArgumentException(
          "a chunk of %d bytes has no range of %d bytes at offset %d"
              .formatted(chunk.length(), length, offset));
    }
    boolean hashed = verified && offset == 0;
    ByteBuffer bytes = ByteBuffer.allocate(hashed ? chunk.length() : length);
    try (FileChannel channel = openForReading(digest)) {
      FilePieces.read(channel, bytes, chunk.offset() + offset);
    }
    if (bytes.hasRemaining() || (hashed && !Digest.sha256(bytes.flip()).equals(chunk.digest()))) {
      throw new DamagedFileException(
          "file %s has no chunk %s of %d bytes at offset %d"
              .formatted(
                  digest.shortName(), chunk.digest().shortName(), chunk.length(), chunk.offset()));
    }
    return bytes.slice(0, length);
  }

  /** A download that is committed moves to the blobs, so they are tried last. */
  private FileChannel openForReading(Digest digest) throws IOException {
    if (Files.exists(blob(digest))) {
      return FileChannel.open(blob(digest), READ);
    }
    try {
      return FileChannel.open(incoming.data(digest), READ);
    } catch (NoSuchFileException e) {
      return FileChannel.open(blob(digest), READ);
    }
  }

  /**
   * Finds the chunks of an index in stored files. Only one of their indexes is in memory at a time,
   * and a file without a readable index is skipped.
   *
   * @return a place of each chunk that was found, by its position in {@code wanted}
   */
  public SortedMap<Integer, StoredChunk> locate(ChunkIndex wanted, Collection<Manifest.File> files)
      throws IOException {
    SortedMap<Digest, List<Integer>> missing = new TreeMap<>();
    for (int i = 0; i < wanted.chunks().size(); i++) {
      missing.computeIfAbsent(wanted.chunks().get(i).digest(), d -> new ArrayList<>(1)).add(i);
    }
    SortedMap<Integer, StoredChunk> found = new TreeMap<>();
    for (Manifest.File file : files) {
      for (Chunk chunk : missing.isEmpty() ? List.<Chunk>of() : indexedChunks(file)) {
        List<Integer> positions = missing.remove(chunk.digest());
        if (positions != null) {
          positions.forEach(i -> found.put(i, new StoredChunk(file.digest(), chunk.offset())));
        }
      }
    }
    return found;
  }

  private List<Chunk> indexedChunks(Manifest.File file) throws IOException {
    try {
      return IndexFiles.read(paths(file.digest()).index(), file.bytes())
          .map(ChunkIndex::chunks)
          .orElse(List.of());
    } catch (NoSuchFileException e) {
      return List.of(); // The model has just been removed.
    }
  }

  /** Keeps the files of a model that is being fetched from deletion, until {@link #release}. */
  public synchronized void retain(SignedManifest manifest) {
    manifest.manifest().files().forEach(file -> retained.add(file.digest()));
  }

  /** Undoes one {@link #retain}. */
  public synchronized void release(SignedManifest manifest) {
    manifest.manifest().files().forEach(file -> retained.remove(file.digest()));
  }

  /** Commits a model. Throws {@link IOException} if one of its files is missing. */
  public synchronized void put(SignedManifest manifest) throws IOException {
    for (Manifest.File file : manifest.manifest().files()) {
      if (!has(file)) {
        throw new IOException("file '" + file.name() + "' of " + manifest + " is not here");
      }
    }
    link(manifest);
    new ManifestFiles(manifestFiles).write(manifest);
    manifests.put(manifest.id(), manifest);
  }

  /**
   * Reads a file from end to end and compares its digest. A file that fails is moved aside and
   * reported, and {@link DamagedFileException} thrown.
   */
  public void verify(Manifest.File file) throws IOException {
    MessageDigest sha256 = Digest.newSha256();
    read(file.digest(), sha256::update);
    requireDigest(file.digest(), Digest.of(sha256.digest()));
  }

  /**
   * Verifies a model's files and links them into a directory under their manifest names. The model
   * need not be committed yet.
   *
   * @return the directory, valid until {@link #remove} or {@link #discard}
   */
  public Path materialise(SignedManifest manifest) throws IOException {
    for (Manifest.File file : manifest.manifest().files()) {
      verify(file);
    }
    return link(manifest);
  }

  /** Links are made when a model is stored, so that loading it needs no write. */
  private Path link(SignedManifest manifest) throws IOException {
    Path directory = links.resolve(manifest.id().toString());
    Files.createDirectories(directory);
    for (Manifest.File file : manifest.manifest().files()) {
      DirectoryEntries.link(directory, file.name(), blob(file.digest()));
    }
    return directory;
  }

  /** Deletes a model and the files that no other model uses. */
  public synchronized void remove(SignedManifest manifest) throws IOException {
    new ManifestFiles(manifestFiles).delete(manifest.id());
    manifests.remove(manifest.id());
    discard(manifest);
  }

  /** Deletes the files of an uncommitted model, except those that a stored model uses. */
  public synchronized void discard(SignedManifest manifest) throws IOException {
    if (manifests.containsKey(manifest.id())) {
      return;
    }
    clear(links.resolve(manifest.id().toString()));
    SortedSet<Digest> used = referenced();
    for (Manifest.File file : manifest.manifest().files()) {
      if (!used.contains(file.digest())) {
        delete(paths(file.digest()));
      }
    }
  }

  /**
   * Lists the files that no model references and that are not retained. Call only while no upload
   * is being committed, since its files would be included.
   */
  public synchronized List<UnreferencedFile> garbage() throws IOException {
    List<UnreferencedFile> found = new ArrayList<>();
    collect(incoming.filesExcept(retained), UnreferencedFile.Kind.UNFINISHED, found);
    collect(
        Files.isDirectory(damaged) ? children(damaged) : List.of(),
        UnreferencedFile.Kind.DAMAGED,
        found);
    collect(orphans(), UnreferencedFile.Kind.UNUSED, found);
    return found;
  }

  /** Deletes files that {@link #garbage} just returned. */
  public synchronized void delete(List<UnreferencedFile> garbage) throws IOException {
    for (UnreferencedFile each : garbage) {
      DurableFiles.delete(directory.resolve(each.file()));
    }
  }

  private void read(Digest digest, Consumer<ByteBuffer> pieces) throws IOException {
    try (FileChannel channel = FileChannel.open(blob(digest), READ)) {
      ByteBuffer buffer = ByteBuffer.allocate(READ_BYTES);
      while (channel.read(buffer.clear()) >= 0) {
        pieces.accept(buffer.flip());
      }
    }
  }

  /** If a file has the wrong digest, moves it aside, reports it and throws. */
  private void requireDigest(Digest digest, Digest actual) throws IOException {
    if (actual.equals(digest)) {
      return;
    }
    Path blob = blob(digest);
    String what = "file " + blob + " has digest " + actual + ": it was set aside in " + damaged;
    Housekeeping.attempt(() -> {
      Files.createDirectories(damaged);
      DirectoryEntries.move(
          blob, damaged.resolve(digest.toString()), StandardCopyOption.REPLACE_EXISTING);
    });
    warnings.accept(what);
    throw new DamagedFileException(what);
  }

  private void requireWithinSizeLimit(Manifest.File file) throws IOException {
    if (file.bytes() > maxFileBytes) {
      throw new IOException(
          "file '%s' has %d bytes, more than the %d that this node accepts"
              .formatted(file.name(), file.bytes(), maxFileBytes));
    }
  }

  private synchronized void adopt(ManifestFiles.Loaded loaded) throws IOException {
    complete = loaded.complete();
    for (SignedManifest manifest : loaded.manifests()) {
      complete &= adopt(manifest);
    }
  }

  private synchronized boolean adopt(SignedManifest manifest) throws IOException {
    for (Manifest.File file : manifest.manifest().files()) {
      if (!has(file)) {
        warnings.accept(
            "skipped %s: its file '%s' (%s) is missing or has another size"
                .formatted(manifest, file.name(), blob(file.digest())));
        return false;
      }
    }
    manifests.put(manifest.id(), manifest);
    return true;
  }

  private void collect(List<Path> files, UnreferencedFile.Kind kind, List<UnreferencedFile> into)
      throws IOException {
    for (Path file : files) {
      into.add(new UnreferencedFile(directory.relativize(file), Files.size(file), kind));
    }
  }

  /** Lists unreferenced files. Empty if a manifest was skipped, since it may reference them. */
  private synchronized List<Path> orphans() throws IOException {
    List<Path> orphans = new ArrayList<>();
    if (!complete) {
      return orphans;
    }
    SortedSet<String> names = new TreeSet<>();
    referenced().forEach(digest -> names.add(digest.toString()));
    for (Path part : List.of(blobs, indexes)) {
      for (Path child : children(part)) {
        if (!names.contains(String.valueOf(child.getFileName()))) {
          orphans.add(child);
        }
      }
    }
    return orphans;
  }

  private synchronized SortedSet<Digest> referenced() {
    SortedSet<Digest> used = new TreeSet<>(retained);
    for (SignedManifest manifest : manifests.values()) {
      manifest.manifest().files().forEach(file -> used.add(file.digest()));
    }
    return used;
  }

  private Path blob(Digest digest) {
    return blobs.resolve(digest.toString());
  }

  private BlobPaths paths(Digest digest) {
    return new BlobPaths(blob(digest), indexes.resolve(digest.toString()));
  }

  private static void delete(BlobPaths paths) throws IOException {
    DurableFiles.delete(paths.blob());
    DurableFiles.delete(paths.index());
  }

  /** Deletes a directory tree of this store, links not followed. */
  private static void clear(Path directory) throws IOException {
    if (!Files.isDirectory(directory, NOFOLLOW_LINKS)) {
      return;
    }
    for (Path child : children(directory)) {
      if (Files.isDirectory(child, NOFOLLOW_LINKS)) {
        clear(child);
      } else {
        Files.delete(child);
      }
    }
    Files.delete(directory);
  }

  static List<Path> children(Path directory) throws IOException {
    List<Path> children = new ArrayList<>();
    try (var entries = Files.newDirectoryStream(directory)) {
      entries.forEach(children::add);
    } catch (NoSuchFileException e) {
      return children;
    }
    Collections.sort(children);
    return children;
  }
}

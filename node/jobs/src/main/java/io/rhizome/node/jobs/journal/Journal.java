// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.journal;

import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobException;
import io.rhizome.node.jobs.JobId;
import io.rhizome.node.jobs.Slice;
import io.rhizome.store.DiskReserve;
import io.rhizome.store.FilePieces;
import io.rhizome.store.Housekeeping;
import io.rhizome.store.platform.DirectoryEntries;
import io.rhizome.store.state.Seal;
import io.rhizome.store.state.StateDirectory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Stores this node's copy of the site's jobs: their items, and responses too large for the site's
 * store. Every node of a site stores every job. A visible job is complete and forced to disk.
 *
 * <pre>
 * jobs/ID          a job (see {@link JobFile})
 * answers/ID/SHA   a large response (see {@link AnswerFiles})
 * cancelled/ID     the last cancellation or retry of a job (see {@link Cancellations})
 * uploads/         unfinished submissions (see {@link JobUploads})
 * coming/          jobs being received from peers
 * aside/           unreadable job files, retried at each start
 * </pre>
 *
 * <p>A job is one file and is forced once, because each fsync delays the submission. The move to
 * {@code jobs/} is not forced, so a crash can undo it. Opening the journal repeats the move for
 * complete files and deletes the rest of {@code incoming/}. A complete but unreadable job, from a
 * newer release or a failing disk, is never deleted.
 *
 * <p>A job's lifetime begins at its end. It is measured in this node's total running time, so a
 * wrong wall clock cannot expire it. A file's modification time holds the running time at the job's
 * end, which takes no room on a full disk. A later time means that the job has not ended. Releases
 * before 0.7 count from any such time, so they give that job its whole lifetime.
 *
 * <p>Blocks on disk and owns no thread. Thread-safe.
 */
public final class Journal {
  /** The modification time of a job that has not ended. No node runs for thirty years. */
  private static final long NOT_ENDED = Duration.ofDays(30 * 365).toMillis();

  private final Path jobs;
  private final AnswerFiles answers;
  private final Cancellations cancellations;
  private final JobUploads uploads;
  private final Path incoming;
  private final Path aside;
  private final JournalQuota room;
  private final RunningTime runningTime;
  private final Consumer<String> warnings;

  /** Held while a job's file is renamed or deleted. Lookups do not take this lock. */
  private final Object renameLock = new Object();

  private final SortedMap<JobId, StoredJob> entries = new TreeMap<>();

  /** Job ids by arrival number. */
  private final NavigableMap<Long, JobId> arrivals = new TreeMap<>();

  /** Jobs with corrupt files, to be fetched again from a peer. */
  private final Set<JobId> damaged = ConcurrentHashMap.newKeySet();

  private long arrived;

  /**
   * A stored job.
   *
   * @param number the arrival number, from 1
   * @param sinceMillis this node's running time at the job's end, or {@link #NOT_ENDED}
   */
  private record StoredJob(JournalEntry entry, long number, long sinceMillis) {}

  private Journal(Path directory, long maxBytes, LongSupplier nanoTime, Consumer<String> warnings)
      throws IOException {
    DiskReserve reserve = DiskReserve.of(directory);
    this.jobs = directory.resolve("jobs");
    this.answers = new AnswerFiles(directory.resolve("answers"), maxBytes, reserve);
    this.cancellations = new Cancellations(directory.resolve("cancelled"), warnings);
    this.uploads = new JobUploads(directory.resolve("uploads"));
    this.incoming = directory.resolve("coming");
    this.aside = directory.resolve("aside");
    this.runningTime =
        new RunningTime(nanoTime, StateDirectory.open(directory, Seal.PLAIN, warnings));
    this.room = new JournalQuota(maxBytes, reserve, List.of(uploads.directory(), incoming, aside));
    this.warnings = warnings;
  }

  /**
   * Opens or creates a journal.
   *
   * @param maxBytes the limit for all jobs, and separately for their large responses
   * @param nanoTime a monotonic clock
   * @param warnings receives messages about unreadable files, for the operator
   */
  public static Journal open(
      Path directory, long maxBytes, LongSupplier nanoTime, Consumer<String> warnings)
      throws IOException {
    Journal journal = new Journal(directory, maxBytes, nanoTime, warnings);
    for (Path part : List.of(journal.jobs, journal.uploads.directory(), journal.incoming)) {
      Housekeeping.attempt(() -> Files.createDirectories(part));
    }
    List<Path> unread = children(journal.aside);
    for (Path job : children(journal.jobs)) {
      journal.load(job);
    }
    for (Path upload : children(journal.uploads.directory())) {
      journal.recoverFile(upload);
    }
    for (Path arrival : children(journal.incoming)) {
      journal.recoverFile(arrival);
    }
    unread.forEach(journal::recoverFile);
    journal.cancellations.load(id -> journal.entry(id).isPresent());
    try {
      for (Path broken : children(journal.incoming)) {
        Files.delete(broken);
      }
    } catch (IOException e) {
      warnings.accept(
          "cannot clear " + journal.incoming + ", which does no harm: " + e.getMessage());
    }
    return journal;
  }

  /** Publishes a complete file, or sets it aside if it is unreadable. */
  private void recoverFile(Path source) {
    try (FileChannel channel = FileChannel.open(source, READ)) {
      // An incomplete file was never acknowledged.
      if (JobFile.isEnded(channel)) {
        recoverFile(source, channel);
      }
    } catch (IOException e) {
      warnings.accept("cannot load " + source + ": " + e.getMessage());
    }
  }

  private void recoverFile(Path source, FileChannel channel) {
    try {
      JournalEntry entry = JobFile.entry(channel);
      JobFile.requireWhole(entry, channel);
      Optional<JournalEntry> here = entry(entry.job().id());
      if (here.isPresent()) {
        requireSame(here.get(), entry);
      }
      publish(source, entry);
    } catch (IOException | IllegalArgumentException e) {
      setAside(source, e.getMessage());
    }
  }

  /** Moves a job's file to {@code aside/} and warns the operator. */
  private void setAside(Path job, @Nullable String why) {
    Path kept = aside.resolve(job.getFileName());
    try {
      if (!job.equals(kept)) {
        for (int i = 2; Files.exists(kept); i++) {
          kept = aside.resolve(job.getFileName() + "." + i);
        }
        Files.createDirectories(aside);
        DirectoryEntries.move(job, kept);
      }
    } catch (IOException e) {
      kept = job;
    }
    warnings.accept(
        "set a job's file aside as %s: %s. Other nodes' copy is used if they have one. The file is tried again at each start: start the release that wrote it, or delete the file if the job is not needed"
            .formatted(kept, why));
  }

  /**
   * Drops a job whose id the site assigned to another job, and keeps its file.
   *
   * @param why the reason shown to the operator
   */
  public void setAside(JobId id, String why) {
    synchronized (renameLock) {
      forget(id);
      setAside(file(id), why);
    }
  }

  private synchronized void load(Path job) {
    try (FileChannel channel = FileChannel.open(job, READ)) {
      JournalEntry entry = JobFile.entry(channel);
      if (!job.equals(file(entry.job().id()))) {
        throw new IllegalArgumentException("the file contains job " + entry.job().id());
      }
      long since = Files.getLastModifiedTime(job).toMillis();
      // A copied file has a later time too. The store then tells whether its job has ended.
      adopt(entry, since > runningTime.millis() ? NOT_ENDED : since);
    } catch (IOException | IllegalArgumentException e) {
      setAside(job, e.getMessage());
    }
  }

  private static void stamp(Path job, long millis) {
    try {
      Files.setLastModifiedTime(job, FileTime.fromMillis(millis));
    } catch (IOException e) {
      // After a restart, the store tells again whether the job has ended.
    }
  }

  private synchronized void adopt(JournalEntry entry, long sinceMillis) {
    StoredJob kept = new StoredJob(entry, arrived + 1, sinceMillis);
    if (entries.putIfAbsent(entry.job().id(), kept) == null) {
      arrived++;
      arrivals.put(arrived, entry.job().id());
      room.onAdded(entry);
    }
  }

  /** Returns whether no file is left that will expire: no job, upload or large response. */
  public boolean isEmpty() throws IOException {
    return entries().isEmpty() && children(uploads.directory()).isEmpty() && answers.isEmpty();
  }

  /** All jobs that are here, ordered by id. */
  public synchronized List<JournalEntry> entries() {
    return entries.values().stream().map(StoredJob::entry).toList();
  }

  /**
   * Newly stored jobs.
   *
   * @param last the highest arrival number so far
   */
  public record Arrivals(List<JobId> jobs, long last) {}

  /** Returns the jobs with a higher arrival number. Some may have been removed since. */
  public synchronized Arrivals arrivedAfter(long number) {
    return new Arrivals(List.copyOf(arrivals.tailMap(number, false).values()), arrived);
  }

  /** Returns the job, if it is stored here. */
  public synchronized Optional<JournalEntry> entry(JobId id) {
    return Optional.ofNullable(entries.get(id)).map(StoredJob::entry);
  }

  /** True if a tenant has a job or a submission of that id here. */
  public boolean has(JobId id, String tenant) {
    return entry(id).map(entry -> entry.job().spec().tenant().equals(tenant)).orElse(false)
        || uploads.has(id, tenant);
  }

  public JobUploads uploads() {
    return uploads;
  }

  /** Returns the disk quota for jobs. */
  public JournalQuota room() {
    return room;
  }

  /** Forces a completed upload to disk and makes it visible. Idempotent. */
  public void seal(JournalEntry entry) throws IOException {
    Optional<JournalEntry> here = entry(entry.job().id());
    if (here.isPresent()) {
      requireSame(here.get(), entry);
      return;
    }
    Path source = uploads.file(entry.job());
    try (FileChannel channel = FileChannel.open(source, WRITE)) {
      channel.force(true);
    }
    DirectoryEntries.force(uploads.directory());
    publish(source, entry);
  }

  /** Moves a complete, forced file into place, unless an intact copy exists. */
  private void publish(Path source, JournalEntry entry) throws IOException {
    JobId id = entry.job().id();
    synchronized (renameLock) {
      Optional<JournalEntry> here = entry(id);
      if (here.isPresent() && !(damaged.contains(id) && here.get().equals(entry))) {
        Files.delete(source);
        requireSame(here.get(), entry);
        return;
      }
      stamp(source, NOT_ENDED);
      Files.createDirectories(jobs);
      DirectoryEntries.move(source, file(id), StandardCopyOption.ATOMIC_MOVE);
      adopt(entry, NOT_ENDED);
      damaged.remove(id);
    }
  }

  /** Throws if two entries with the same id differ. */
  public static void requireSame(JournalEntry one, JournalEntry other) throws IOException {
    if (!one.equals(other)) {
      throw new IOException("another job is called " + one.job().id() + " here");
    }
  }

  private Path file(JobId id) {
    return jobs.resolve(id.text());
  }

  /** Starts receiving a job from a peer. */
  public IncomingJob receive(JournalEntry entry) throws IOException, JobException {
    room.require(entry.job().blocks(), entry.bytes());
    Path source = Files.createTempFile(Files.createDirectories(incoming), "job-", "");
    return new IncomingJob(entry, source, FileChannel.open(source, READ, WRITE));
  }

  /** A job being received from a peer. Not thread-safe. */
  public final class IncomingJob implements AutoCloseable {
    private final JournalEntry entry;
    private final Path source;
    private final FileChannel channel;
    private final JournalQuota.IncrementalCheck growth = room.new IncrementalCheck();

    private IncomingJob(JournalEntry entry, Path source, FileChannel channel) {
      this.entry = entry;
      this.source = source;
      this.channel = channel;
    }

    /** Appends the buffer's remaining bytes. */
    public void add(ByteBuffer items) throws IOException, JobException {
      if (channel.position() + items.remaining() > entry.bytes()) {
        throw new IOException("job " + entry.job().id() + ": more bytes than its slices have");
      }
      growth.add(items.remaining(), entry.job().blocks());
      FilePieces.write(channel, items);
    }

    /** Verifies all digests, forces the job to disk and makes it visible. */
    public void commit() throws IOException {
      JobFile.requireWhole(entry, channel);
      FilePieces.write(channel, JobFile.trailer(entry));
      channel.force(true);
      channel.close();
      DirectoryEntries.force(incoming);
      publish(source, entry);
    }

    /** Discards the partial file. Harmless after {@link #commit}. */
    @Override
    public void close() throws IOException {
      channel.close();
      Files.deleteIfExists(source);
    }
  }

  /**
   * Opens a slice's items.
   *
   * @throws IOException if they are unreadable or corrupt; the job is then fetched from a peer
   */
  public SliceItems items(JournalEntry entry, int slice) throws IOException {
    FileChannel channel = FileChannel.open(file(entry.job().id()), READ);
    try {
      JobFile.requireWhole(entry, slice, channel);
      return new SliceItems(channel, entry.begin(slice), entry.slices().get(slice).end());
    } catch (IOException e) {
      channel.close();
      damaged.add(entry.job().id());
      throw e;
    }
  }

  /** Returns whether a job is missing or corrupt and must be fetched from a peer. */
  public boolean needsFetch(JobId id) {
    return damaged.contains(id) || entry(id).isEmpty();
  }

  /** Returns the time until a job expires: all of its lifetime before its end, and none at last. */
  public Duration remainingLifetime(Job job) {
    StoredJob kept = kept(job.id());
    return kept == null || kept.sinceMillis() == NOT_ENDED
        ? job.spec().expires()
        : job.spec().expires().minusMillis(runningTime.millis() - kept.sinceMillis());
  }

  /** Begins a job's lifetime, or takes it back. Does nothing if the journal knows that already. */
  public void setEnded(Job job, boolean ended) {
    synchronized (renameLock) {
      StoredJob kept = kept(job.id());
      if (kept != null && kept.entry().job().equals(job) && ended != hasEnded(job)) {
        long since = ended ? runningTime.millis() : NOT_ENDED;
        stamp(file(job.id()), since);
        synchronized (this) {
          entries.put(job.id(), new StoredJob(kept.entry(), kept.number(), since));
        }
      }
    }
  }

  public boolean hasEnded(Job job) {
    StoredJob kept = kept(job.id());
    return kept != null && kept.sinceMillis() != NOT_ENDED;
  }

  /**
   * Returns false while a running job may look ended, because a release before 0.7 has stamped it
   * at its submission.
   */
  public boolean knowsEnds() {
    return runningTime.knowsEnds();
  }

  /** Notes that the store has told which jobs have ended. */
  public void setKnowsEnds() {
    runningTime.setKnowsEnds();
  }

  /** Notes a time of day at which the site's store had all jobs that have not ended. */
  public void setSeenRunning(long wallMillis) {
    runningTime.setSeenMillis(wallMillis);
  }

  /** Returns a time of day before which a job has not ended, as far as this node knows. */
  public long earliestEndMillis(Job job) {
    return Math.max(job.submittedMillis(), hasEnded(job) ? 0 : runningTime.seenMillis());
  }

  private synchronized @Nullable StoredJob kept(JobId id) {
    return entries.get(id);
  }

  /** Saves the running time if a save is due. */
  public void saveTime() {
    runningTime.save();
  }

  /** Receives the raw bytes of a job's items in chunks. */
  public interface ChunkConsumer {
    void accept(ByteBuffer piece) throws IOException;
  }

  /** Reads all items of a job, sealed or not, in pieces of at most 256 KiB. */
  public void read(JournalEntry entry, ChunkConsumer pieces) throws IOException {
    try (FileChannel channel = open(entry.job())) {
      JobFile.read(channel, 0, entry.bytes(), pieces);
    }
  }

  /** Returns up to {@code most} leading bytes of up to {@code count} items of one slice. */
  public List<byte[]> itemStarts(JournalEntry entry, int first, int count, int most)
      throws IOException {
    Slice slice = entry.job().sliceOf(first);
    long begin = entry.begin(slice.number());
    long end = entry.slices().get(slice.number()).end();
    try (SliceItems items = new SliceItems(open(entry.job()), begin, end)) {
      for (int item = slice.first(); item < first; item++) {
        var _ = items.nextStart(0);
      }
      List<byte[]> starts = new ArrayList<>();
      while (starts.size() < Math.min(count, slice.first() + slice.count() - first)) {
        starts.add(items.nextStart(most));
      }
      return starts;
    }
  }

  /** Opens the job at its current path. An upload may be renamed while it is being replicated. */
  private FileChannel open(Job job) throws IOException {
    synchronized (renameLock) {
      return FileChannel.open(
          entry(job.id()).isPresent() ? file(job.id()) : uploads.file(job), READ);
    }
  }

  /** Returns the store of large responses. */
  public AnswerFiles answers() {
    return answers;
  }

  public Cancellations cancellations() {
    return cancellations;
  }

  /** Deletes a job and its responses. */
  public void remove(JobId id) throws IOException {
    removeItems(id);
    answers.remove(id);
    cancellations.remove(id);
  }

  /**
   * Deletes a job but keeps its responses, because the site has another copy or job with this id.
   */
  public void removeItems(JobId id) throws IOException {
    synchronized (renameLock) {
      forget(id);
      Files.deleteIfExists(file(id));
    }
  }

  private synchronized void forget(JobId id) {
    damaged.remove(id);
    StoredJob gone = entries.remove(id);
    if (gone != null) {
      arrivals.remove(gone.number());
      room.onRemoved(gone.entry());
    }
  }

  /** Lists a directory by name. Returns an empty list if it does not exist. */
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

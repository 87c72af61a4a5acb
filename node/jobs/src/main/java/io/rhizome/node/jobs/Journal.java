// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs;

import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import io.rhizome.store.DiskReserve;
import io.rhizome.store.FilePieces;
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
 * What this node keeps of its site's jobs: their items, and answers too large for the site's store.
 * Each node of a site keeps every job. What is visible in it is whole and forced to disk.
 *
 * <pre>
 * jobs/ID          a job (see {@link JobFile})
 * answers/ID/SHA   a large answer (see {@link AnswerFiles})
 * uploads/ID@WHO   items of a submission of a tenant that is coming in, or broke off; WHO is the
 *                  beginning of the SHA-256 of the tenant's name
 * coming/          jobs coming from other nodes
 * aside/           files of jobs that could not be read; they are tried again at each start
 * </pre>
 *
 * <p>A job is one file, forced once: each time costs a submission what the disk takes. That it
 * moves to {@code jobs/} is not forced, so after a crash it may lie where it came in; when the
 * journal opens, what is whole there moves, and what else is in {@code coming/} goes. A whole job
 * that cannot be read, as a newer release wrote it or its disk failed, is never deleted.
 *
 * <p>A job is kept for as long as it is to be kept while this node runs: by a wall clock that is
 * wrong it would be lost. So the time of change of its file is how long this node had run, since
 * its first start, when the job came ({@code ran} says how long it has now).
 *
 * <p>A driver: does IO, blocks, owns no thread. Any thread; one at a time of each upload.
 */
public final class Journal {

  private final Path jobs;
  private final AnswerFiles answers;
  private final JobUploads uploads;
  private final Path coming;
  private final Path aside;
  private final JournalRoom room;
  private final RunningTime ran;
  private final Consumer<String> warnings;

  /**
   * Held while a job's file gets its name or goes: who asks what is here does not wait for that.
   */
  private final Object naming = new Object();

  private final SortedMap<JobId, Kept> entries = new TreeMap<>();

  /** The same by when they came. */
  private final NavigableMap<Long, JobId> arrivals = new TreeMap<>();

  /** Those whose files are not what they were: they are replaced where others have them. */
  private final Set<JobId> damaged = ConcurrentHashMap.newKeySet();

  private long arrived;

  /**
   * A job that is here.
   *
   * @param number its place in the order in which they came, from 1
   * @param sinceMillis how long this node had run when it came
   */
  private record Kept(JournalEntry entry, long number, long sinceMillis) {}

  private Journal(Path directory, long maxBytes, LongSupplier nanoTime, Consumer<String> warnings)
      throws IOException {
    DiskReserve reserve = DiskReserve.of(Files.createDirectories(directory));
    this.jobs = directory.resolve("jobs");
    this.answers = new AnswerFiles(directory.resolve("answers"), maxBytes, reserve);
    this.uploads = new JobUploads(directory.resolve("uploads"));
    this.coming = directory.resolve("coming");
    this.aside = directory.resolve("aside");
    this.ran = new RunningTime(nanoTime, directory.resolve("ran"));
    this.room = new JournalRoom(maxBytes, reserve, List.of(uploads.directory(), coming, aside));
    this.warnings = warnings;
  }

  /**
   * Opens or creates a journal.
   *
   * @param maxBytes of all jobs together, and of their large answers; more are refused
   * @param nanoTime such as {@link System#nanoTime}
   * @param warnings told, in words for the operator, of what cannot be read
   */
  public static Journal open(
      Path directory, long maxBytes, LongSupplier nanoTime, Consumer<String> warnings)
      throws IOException {
    Journal journal = new Journal(directory, maxBytes, nanoTime, warnings);
    for (Path part : List.of(journal.jobs, journal.uploads.directory(), journal.coming)) {
      Files.createDirectories(part);
    }
    List<Path> unread = children(journal.aside);
    for (Path job : children(journal.jobs)) {
      journal.load(job);
    }
    for (Path upload : children(journal.uploads.directory())) {
      journal.finish(upload);
    }
    for (Path arrival : children(journal.coming)) {
      journal.finish(arrival);
    }
    unread.forEach(journal::finish);
    try {
      for (Path broken : children(journal.coming)) {
        Files.delete(broken);
      }
    } catch (IOException e) {
      warnings.accept("cannot clear " + journal.coming + ", which does no harm: " + e.getMessage());
    }
    return journal;
  }

  /** Gives a job its final name, where only that is missing; sets it aside if it is unreadable. */
  private void finish(Path made) {
    try (FileChannel channel = FileChannel.open(made, READ)) {
      // Else nobody was told that it is here.
      if (JobFile.isEnded(channel)) {
        finish(made, channel);
      }
    } catch (IOException e) {
      warnings.accept("did not take in " + made + ": " + e.getMessage());
    }
  }

  private void finish(Path made, FileChannel channel) {
    try {
      JournalEntry entry = JobFile.entry(channel);
      JobFile.requireWhole(entry, channel);
      Optional<JournalEntry> here = entry(entry.job().id());
      if (here.isPresent()) {
        requireSame(here.get(), entry);
      }
      publish(made, entry);
    } catch (IOException | IllegalArgumentException e) {
      setAside(made, e.getMessage());
    }
  }

  /** Moves a job's file to where it does no harm and is not lost. */
  private void setAside(Path job, @Nullable String why) {
    Path kept = aside.resolve(job.getFileName());
    try {
      if (!job.equals(kept)) {
        for (int i = 2; Files.exists(kept); i++) {
          kept = aside.resolve(job.getFileName() + "." + i);
        }
        Files.createDirectories(aside);
        Files.move(job, kept);
      }
    } catch (IOException e) {
      kept = job;
    }
    warnings.accept(
        "set a job's file aside as %s: %s. Other nodes' copy is used if they have one. The file is tried again at each start: start the release that wrote it, or delete the file if the job is not needed"
            .formatted(kept, why));
  }

  /**
   * Gives a job up whose id the site has given to another, and keeps its file.
   *
   * @param why told to the operator
   */
  void setAside(JobId id, String why) {
    synchronized (naming) {
      forget(id);
      setAside(file(id), why);
    }
  }

  private synchronized void load(Path job) {
    try (FileChannel channel = FileChannel.open(job, READ)) {
      JournalEntry entry = JobFile.entry(channel);
      if (!job.equals(file(entry.job().id()))) {
        throw new IllegalArgumentException("it is job " + entry.job().id());
      }
      long since = Files.getLastModifiedTime(job).toMillis();
      if (since > ran.millis()) {
        // A release that counts otherwise wrote the file, or somebody copied it.
        since = stamp(job);
      }
      adopt(entry, since);
    } catch (IOException | IllegalArgumentException e) {
      setAside(job, e.getMessage());
    }
  }

  /** Has a file's time of change say how long this node has run, which it gives. */
  private long stamp(Path job) {
    long now = ran.millis();
    try {
      Files.setLastModifiedTime(job, FileTime.fromMillis(now));
    } catch (IOException e) {
      // Then the job is kept for longer.
    }
    return now;
  }

  private synchronized void adopt(JournalEntry entry, long sinceMillis) {
    Kept kept = new Kept(entry, arrived + 1, sinceMillis);
    if (entries.putIfAbsent(entry.job().id(), kept) == null) {
      arrived++;
      arrivals.put(arrived, entry.job().id());
      room.onAdded(entry);
    }
  }

  /** All jobs that are here, ordered by id. */
  public synchronized List<JournalEntry> entries() {
    return entries.values().stream().map(Kept::entry).toList();
  }

  /**
   * Jobs that came here.
   *
   * @param last the number of the last of all, counted from 1
   */
  record Arrivals(List<JobId> jobs, long last) {}

  /** Those that came after that number; some may be gone again. */
  synchronized Arrivals arrivedAfter(long number) {
    return new Arrivals(List.copyOf(arrivals.tailMap(number, false).values()), arrived);
  }

  /** One of them. */
  public synchronized Optional<JournalEntry> entry(JobId id) {
    return Optional.ofNullable(entries.get(id)).map(Kept::entry);
  }

  /** True if a tenant has a job or a submission of that id here. */
  boolean has(JobId id, String tenant) {
    return entry(id).map(entry -> entry.job().spec().tenant().equals(tenant)).orElse(false)
        || uploads.has(id, tenant);
  }

  JobUploads uploads() {
    return uploads;
  }

  /** Bounds what jobs may take of this disk. */
  JournalRoom room() {
    return room;
  }

  /** Forces a submission that has ended to disk, and makes it visible, unless that is done. */
  void seal(JournalEntry entry) throws IOException {
    Optional<JournalEntry> here = entry(entry.job().id());
    if (here.isPresent()) {
      requireSame(here.get(), entry);
      return;
    }
    Path made = uploads.file(entry.job());
    force(made);
    force(uploads.directory());
    publish(made, entry);
  }

  /** Gives a whole, forced file its final name, unless the job is here, and well. */
  private void publish(Path made, JournalEntry entry) throws IOException {
    JobId id = entry.job().id();
    synchronized (naming) {
      Optional<JournalEntry> here = entry(id);
      if (here.isPresent() && !(damaged.contains(id) && here.get().equals(entry))) {
        Files.delete(made);
        requireSame(here.get(), entry);
        return;
      }
      long since = stamp(made);
      Files.move(made, file(id), StandardCopyOption.ATOMIC_MOVE);
      adopt(entry, since);
      damaged.remove(id);
    }
  }

  /** Forces a file to disk, or the names of a directory's files. */
  private static void force(Path made) throws IOException {
    try (FileChannel channel = FileChannel.open(made, READ)) {
      channel.force(true);
    }
  }

  /** {@link IOException} where two of one id are not one. */
  public static void requireSame(JournalEntry one, JournalEntry other) throws IOException {
    if (!one.equals(other)) {
      throw new IOException("another job is called " + one.job().id() + " here");
    }
  }

  private Path file(JobId id) {
    return jobs.resolve(id.text());
  }

  /** Takes in a job from another node. */
  public Arrival receive(JournalEntry entry) throws IOException, JobException {
    room.require(entry.job().items(), entry.bytes());
    Path made = Files.createTempFile(coming, "job-", "");
    return new Arrival(entry, made, FileChannel.open(made, READ, WRITE));
  }

  /** A job that comes from another node; one thread. */
  public final class Arrival implements AutoCloseable {
    private final JournalEntry entry;
    private final Path made;
    private final FileChannel channel;
    private final JournalRoom.Growth growth = room.new Growth();

    private Arrival(JournalEntry entry, Path made, FileChannel channel) {
      this.entry = entry;
      this.made = made;
      this.channel = channel;
    }

    /** Takes what remains in the buffer. */
    public void add(ByteBuffer items) throws IOException, JobException {
      if (channel.position() + items.remaining() > entry.bytes()) {
        throw new IOException("job " + entry.job().id() + ": more bytes than its slices have");
      }
      growth.add(items.remaining(), entry.job().items());
      FilePieces.write(channel, items);
    }

    /** Compares all digests and makes it visible, forced to disk. */
    public void commit() throws IOException {
      JobFile.requireWhole(entry, channel);
      FilePieces.write(channel, JobFile.trailer(entry));
      channel.force(true);
      channel.close();
      force(coming);
      publish(made, entry);
    }

    /** Forgets it; harmless after {@link #commit}. */
    @Override
    public void close() throws IOException {
      channel.close();
      Files.deleteIfExists(made);
    }
  }

  /**
   * A slice's items. {@link IOException} where they cannot be read, or are others: then the job is
   * wanted from another node.
   */
  SliceItems items(JournalEntry entry, int slice) throws IOException {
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

  /** Whether a job is to be fetched from another node: it is not here, or damaged. */
  boolean wants(JobId id) {
    return damaged.contains(id) || entry(id).isEmpty();
  }

  /** Time for which a job is still kept here; not positive once that is over. */
  Duration left(Job job) {
    Kept kept = kept(job.id());
    long lived = kept == null ? 0 : ran.millis() - kept.sinceMillis();
    return job.spec().expires().minusMillis(lived);
  }

  private synchronized @Nullable Kept kept(JobId id) {
    return entries.get(id);
  }

  /** Writes down how long this node has run, now and then. */
  void saveTime() {
    ran.save();
  }

  /** Takes a job's items, piece by piece, as they lie in its file. */
  public interface Pieces {
    /** The next. */
    void take(ByteBuffer piece) throws IOException;
  }

  /** Reads all items of a job, sealed or not, in pieces of at most 256 KiB. */
  public void read(JournalEntry entry, Pieces pieces) throws IOException {
    try (FileChannel channel = open(entry.job())) {
      JobFile.read(channel, 0, entry.bytes(), pieces);
    }
  }

  /** The first bytes of an item, at most so many. */
  byte[] itemStart(JournalEntry entry, int item, int most) throws IOException {
    Slice slice = entry.job().sliceOf(item);
    long begin = entry.begin(slice.number());
    long end = entry.slices().get(slice.number()).end();
    try (SliceItems items = new SliceItems(open(entry.job()), begin, end)) {
      return items.start(item - slice.first(), most);
    }
  }

  /** Where it lies now: a submission that has ended gets its final name while others read it. */
  private FileChannel open(Job job) throws IOException {
    synchronized (naming) {
      return FileChannel.open(
          entry(job.id()).isPresent() ? file(job.id()) : uploads.file(job), READ);
    }
  }

  /** The large answers that are here. */
  public AnswerFiles answers() {
    return answers;
  }

  /** Deletes a job with all that belongs to it. */
  public void remove(JobId id) throws IOException {
    removeItems(id);
    answers.remove(id);
  }

  /** Deletes a job, but no answers: the site has another copy, or another job, of that id. */
  void removeItems(JobId id) throws IOException {
    synchronized (naming) {
      forget(id);
      Files.deleteIfExists(file(id));
    }
  }

  private synchronized void forget(JobId id) {
    damaged.remove(id);
    Kept gone = entries.remove(id);
    if (gone != null) {
      arrivals.remove(gone.number());
      room.onRemoved(gone.entry());
    }
  }

  /** The files of a directory, ordered by name; none where there is no such directory. */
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

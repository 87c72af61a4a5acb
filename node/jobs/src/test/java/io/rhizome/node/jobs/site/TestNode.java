// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.site;

import static io.rhizome.node.jobs.Patience.await;

import io.rhizome.node.jobs.Embedders;
import io.rhizome.node.jobs.JobException;
import io.rhizome.node.jobs.JobId;
import io.rhizome.node.jobs.JobStatus;
import io.rhizome.node.jobs.JobStore;
import io.rhizome.node.jobs.JobStores;
import io.rhizome.node.jobs.block.BlockLimit;
import io.rhizome.node.jobs.journal.AnswerFiles;
import io.rhizome.node.jobs.journal.Journal;
import io.rhizome.node.jobs.journal.JournalEntry;
import io.rhizome.node.jobs.journal.SliceItems;
import io.rhizome.store.Digest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/** Nodes of a site in this process, over one store in memory. */
public final class TestNode implements AutoCloseable {
  static final long NOW = Instant.parse("2026-06-01T12:00:00Z").toEpochMilli();

  /** Bound on the jobs of a node. */
  static final long MAX_BYTES = 40 << 20;

  /** An answer such as "vectors of a" holds vectors, and fits one that begins with it. */
  public static final Embedders EMBEDDERS =
      new Embedders() {
        @Override
        public Optional<String> of(byte[] answer) {
          return Optional.of(new String(answer, StandardCharsets.ISO_8859_1))
              .filter(text -> text.startsWith("vectors of "));
        }

        @Override
        public Optional<String> denialReason(String first, String other) {
          return other.startsWith(first) ? Optional.empty() : Optional.of("the job has " + first);
        }
      };

  final Journal journal;
  final SiteJobs jobs;
  final JobRunner runner;
  final JournalReconciler upkeep;
  private final AtomicLong passedMillis = new AtomicLong();
  private final AtomicLong wrongMillis = new AtomicLong();

  volatile StartConditions conditions = StartConditions.NONE;

  volatile BlockLimit blocks = BlockLimit.SINGLE;

  /** True while the store is available. */
  volatile boolean open = true;

  /** The policy rule that forbids storing items here, if any. */
  volatile Optional<String> denialReason = Optional.empty();

  /** The jobs of a closed store; empty while it is open. A use opens it at once. */
  volatile Optional<SortedMap<JobId, JobStatus>> closedJobs = Optional.empty();

  /** True if the store was last told that this node has no work. */
  volatile boolean idle;

  final List<Runnable> timers = new CopyOnWriteArrayList<>();
  final JobContext context;
  private final ExecutorService executor = Executors.newCachedThreadPool();

  TestNode(String name, Path directory, JobStore store, Nodes nodes, ItemRunner items)
      throws IOException {
    this(name, directory, store, nodes, items, Market.NONE);
  }

  TestNode(
      String name, Path directory, JobStore store, Nodes nodes, ItemRunner items, Market market)
      throws IOException {
    journal = Journal.open(directory, MAX_BYTES, this::nanos, warning -> {});
    nodes.journals.put(name, journal);
    SitePeers peers = nodes.seenBy(name);
    LongSupplier wall = () -> NOW + passedMillis.get() + wrongMillis.get();
    nodes.clocks.put(name, wall);
    SiteClock clock = new SiteClock(wall, this::nanos, peers::clocks);
    context =
        new JobContext(name, stores(store), journal, peers, clock, executor, market, EMBEDDERS);
    runner = new JobRunner(context, items, job -> conditions.whyNot(job));
    jobs =
        new SiteJobs(
            context,
            new SiteJobs.Limits(100_000, 500_000, spec -> blocks),
            spec -> denialReason,
            runner::waiting,
            runner::wake);
    upkeep = new JournalReconciler(context, runner, (delay, task) -> timers.add(task));
  }

  private long nanos() {
    return TimeUnit.MILLISECONDS.toNanos(passedMillis.get());
  }

  /** Lets time pass at this node. */
  void pass(Duration time) {
    passedMillis.addAndGet(time.toMillis());
  }

  /** Sets the offset of this node's wall clock. */
  void setClockAhead(Duration time) {
    wrongMillis.set(time.toMillis());
  }

  /** All items of a slice. */
  public static List<byte[]> items(Journal journal, JournalEntry entry, int slice)
      throws IOException {
    List<byte[]> all = new ArrayList<>();
    try (SliceItems items = journal.items(entry, slice)) {
      for (int i = 0; i < entry.job().slice(slice).count(); i++) {
        all.add(items.next());
      }
    }
    return all;
  }

  /** Creates the offloader of the named site. */
  Offloader offloader(String site, OtherSites others) {
    return new Offloader(context, site, "alps", others);
  }

  /** Waits until the store contains the job. */
  void awaitStored(JobId id) throws JobException {
    JobStore store = context.stores().current();
    await().until(() -> store.job(id).isPresent());
  }

  /** Closes the store with its present jobs. */
  void closeStore() throws JobException {
    SortedMap<JobId, JobStatus> all = new TreeMap<>();
    jobs.list().forEach(status -> all.put(status.job().id(), status));
    closedJobs = Optional.of(all);
  }

  private JobStores stores(JobStore store) {
    return new JobStores() {
      @Override
      public JobStore current() throws JobException {
        if (!open || isClosed()) {
          throw new JobException(JobException.Code.FULL, "the job store cannot be written");
        }
        return store;
      }

      @Override
      public boolean isClosed() {
        return closedJobs.isPresent();
      }

      @Override
      public Optional<SortedMap<JobId, JobStatus>> closedJobs() {
        return closedJobs;
      }

      @Override
      public void onIdle() {
        idle = true;
      }

      @Override
      public boolean isOpening() {
        return false;
      }

      @Override
      public void use() {
        idle = false;
        closedJobs = Optional.empty();
      }
    };
  }

  @Override
  public void close() {
    runner.close();
    executor.shutdownNow();
  }

  /** The site's nodes. Those in {@code cut} are unreachable. */
  static final class Nodes {
    final Map<String, Journal> journals = new ConcurrentSkipListMap<>();
    final Map<String, LongSupplier> clocks = new ConcurrentSkipListMap<>();

    final Set<String> cut = ConcurrentHashMap.newKeySet();

    private Journal of(String peer) throws IOException {
      Journal journal = journals.get(peer);
      if (cut.contains(peer) || journal == null) {
        throw new IOException(peer + " cannot be reached");
      }
      return journal;
    }

    private static void add(ByteBuffer piece, Journal.IncomingJob arrival) throws IOException {
      try {
        arrival.add(piece);
      } catch (JobException e) {
        throw new IOException(e.getMessage(), e);
      }
    }

    private static void copy(JournalEntry entry, Journal from, Journal to) throws IOException {
      try (Journal.IncomingJob arrival = to.receive(JournalEntry.decode(entry.encode()))) {
        from.read(entry, piece -> add(piece, arrival));
        arrival.commit();
      } catch (JobException e) {
        throw new IOException(e.getMessage(), e);
      }
    }

    /** Returns peers that are called in-process. */
    SitePeers seenBy(String self) {
      return new SitePeers() {
        @Override
        public SortedSet<String> reached() {
          SortedSet<String> others = new TreeSet<>(journals.keySet());
          others.remove(self);
          return others;
        }

        @Override
        public Collection<Long> clocks() {
          return clocks.entrySet().stream()
              .filter(entry -> !entry.getKey().equals(self) && !cut.contains(entry.getKey()))
              .map(entry -> entry.getValue().getAsLong())
              .toList();
        }

        @Override
        public void keep(String peer, JournalEntry entry, Journal from) throws IOException {
          copy(entry, from, of(peer));
        }

        @Override
        public boolean fetch(String peer, JobId id, Journal into) throws IOException {
          Optional<JournalEntry> entry = of(peer).entry(id);
          if (entry.isPresent()) {
            copy(entry.get(), of(peer), into);
          }
          return entry.isPresent();
        }

        @Override
        public void keepAnswer(String peer, JobId id, Digest digest, byte[] answer)
            throws IOException {
          of(peer).answers().keep(id, digest, answer);
        }

        @Override
        public void answers(String peer, Collection<JobId> jobs, AnswerFiles.DigestConsumer taker)
            throws IOException {
          of(peer).answers().list(jobs, taker);
        }

        @Override
        public Optional<byte[]> answer(String peer, JobId id, Digest digest) throws IOException {
          return of(peer).answers().find(id, digest);
        }
      };
    }
  }
}

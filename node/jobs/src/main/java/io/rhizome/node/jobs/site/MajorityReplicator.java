// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.site;

import io.rhizome.node.jobs.JobException;
import io.rhizome.node.jobs.JobException.Code;
import io.rhizome.node.jobs.JobStore;
import io.rhizome.node.jobs.Site;
import io.rhizome.node.jobs.journal.Journal;
import io.rhizome.node.jobs.journal.JournalEntry;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletionService;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.Future;

/**
 * Replicates data to a majority of the site, including this node. Writes run in parallel, so the
 * latency is that of the majority's slowest disk. The site consists of the store's baseline nodes
 * and the reachable peers.
 */
final class MajorityReplicator {
  private final String self;
  private final SitePeers peers;
  private final Executor executor;

  /** Writes to a peer, and returns once the data is forced to disk there. */
  interface PeerWrite {
    void keep(String node) throws IOException;
  }

  /** Writes locally, and returns once the data is forced to disk. */
  interface LocalWrite {
    void keep() throws IOException;
  }

  /**
   * Creates a replicator.
   *
   * @param executor runs blocking calls to peers
   */
  MajorityReplicator(String self, SitePeers peers, Executor executor) {
    this.self = self;
    this.peers = peers;
    this.executor = executor;
  }

  /**
   * Replicates a job, then adds it to the store.
   *
   * @return as {@link JobStore#add}
   */
  boolean add(JobStore store, JournalEntry entry, Journal journal)
      throws JobException, IOException {
    replicateJob(store.site(), entry, journal);
    return store.add(journal.cancellations().entryOf(entry.job()));
  }

  /** Seals a job if necessary and replicates it with {@link #replicate}. */
  void replicateJob(Site site, JournalEntry entry, Journal journal)
      throws JobException, IOException {
    replicate(
        site,
        "job " + entry.job().id(),
        () -> journal.seal(entry),
        peer -> peers.keep(peer, entry, journal));
  }

  /**
   * Returns once a majority that includes this node has the data. The remaining writes continue in
   * the background.
   *
   * @throws JobException {@code UNAVAILABLE} if too few writes succeed
   * @throws IOException if the local write fails; peers may have the data
   */
  void replicate(Site site, String what, LocalWrite local, PeerWrite call)
      throws JobException, IOException {
    SortedSet<String> reached = peers.reached();
    SortedSet<String> all = new TreeSet<>(site.all());
    all.addAll(reached);
    all.add(self);
    int missing = Site.majority(all.size()) - 1;
    CompletionService<String> calls = new ExecutorCompletionService<>(executor);
    int open = 0;
    for (String peer : reached) {
      calls.submit(() -> {
        call.keep(peer);
        return peer;
      });
      open++;
    }
    local.keep();
    List<String> reasons = new ArrayList<>();
    while (missing > 0) {
      if (open-- == 0) {
        throw new JobException(
            Code.UNAVAILABLE,
            "%s must be on %d of the site's %d nodes and is not: %s; send it again"
                .formatted(
                    what,
                    Site.majority(all.size()),
                    all.size(),
                    reasons.isEmpty() ? "no peer is reachable" : String.join("; ", reasons)));
      }
      try {
        Future<String> done = calls.take();
        var _ = done.get();
        missing--;
      } catch (ExecutionException e) {
        Throwable cause = e.getCause();
        reasons.add(String.valueOf((cause == null ? e : cause).getMessage()));
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new JobException(Code.UNAVAILABLE, "this node is shutting down", e);
      }
    }
  }
}

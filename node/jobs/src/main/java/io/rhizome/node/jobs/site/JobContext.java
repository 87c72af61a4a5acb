// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.site;

import io.rhizome.node.jobs.Embedders;
import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobException;
import io.rhizome.node.jobs.JobStore;
import io.rhizome.node.jobs.JobStores;
import io.rhizome.node.jobs.Jobs;
import io.rhizome.node.jobs.journal.Journal;
import java.util.concurrent.Executor;

/**
 * The dependencies that a node's job components share.
 *
 * @param self the name under which this node claims slices
 * @param stores the site's shared store
 * @param journal this node's copy of the jobs
 * @param peers the site's other nodes
 * @param clock the site's time
 * @param executor a bounded executor for blocking calls to peers
 * @param open the jobs that may have work left
 * @param market the prices and offers of sites
 * @param embedders tells which vectors an answer holds
 */
public record JobContext(
    String self,
    JobStores stores,
    Journal journal,
    SitePeers peers,
    SiteClock clock,
    Executor executor,
    OpenJobs open,
    Market market,
    Embedders embedders,
    Billing billing,
    JobSchedulers schedulers) {
  private static final long PAUSE_MILLIS = 50;

  /** Creates a context that knows no jobs yet. */
  public JobContext(
      String self,
      JobStores stores,
      Journal journal,
      SitePeers peers,
      SiteClock clock,
      Executor executor,
      Market market,
      Embedders embedders) {
    this(
        self,
        stores,
        journal,
        peers,
        clock,
        executor,
        new OpenJobs(journal),
        market,
        embedders,
        new Billing(market, clock, journal),
        new JobSchedulers(market, clock));
  }

  /** Opens the store and waits for it. Fails at once if it is unavailable for another reason. */
  JobStore openStore() throws JobException {
    stores.use();
    long begun = clock.nanos();
    while (stores.isOpening() && clock.nanos() - begun < Jobs.OPENING_LIMIT.toNanos()) {
      try {
        Thread.sleep(PAUSE_MILLIS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new JobException(JobException.Code.UNAVAILABLE, "this node is shutting down", e);
      }
    }
    return stores.current();
  }

  MajorityReplicator replicator() {
    return new MajorityReplicator(self, peers, executor);
  }

  ResultWriter answers() {
    return new ResultWriter(self, journal.answers(), peers, replicator(), embedders);
  }

  /** True if the site may have deleted a job that the journal has and the store lacks. */
  boolean mayHaveExpired(Job job) {
    return clock().isPast(job, journal().earliestEndMillis(job));
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs;

import java.util.concurrent.Executor;

/**
 * What a node's part in its site's jobs stands on.
 *
 * @param self what this node claims with
 * @param stores what the site's nodes know together
 * @param journal what this node keeps
 * @param peers the site's other nodes
 * @param clock the site's time
 * @param executor what waits for peers; bounded
 * @param open the jobs that may have something left to do
 */
public record JobContext(
    String self,
    JobStores stores,
    Journal journal,
    SitePeers peers,
    SiteClock clock,
    Executor executor,
    OpenJobs open) {
  /** Parts that share what is open. */
  public JobContext(
      String self,
      JobStores stores,
      Journal journal,
      SitePeers peers,
      SiteClock clock,
      Executor executor) {
    this(self, stores, journal, peers, clock, executor, new OpenJobs(journal));
  }

  MajorityReplicator copies() {
    return new MajorityReplicator(self, peers, executor);
  }

  ResultWriter answers() {
    return new ResultWriter(self, journal.answers(), peers, copies());
  }
}

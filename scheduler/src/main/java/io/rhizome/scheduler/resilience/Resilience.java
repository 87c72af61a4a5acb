// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.resilience;

/**
 * The retry and hedging state shared by all requests of a node.
 *
 * @param retries the budget for retrying attempts that may have run
 * @param hedges the budget for hedged attempts
 * @param searches the budget for trying further holders after two were overloaded
 * @param backups the budget for the backups that routers offer
 * @param latencies recent attempt latencies
 */
public record Resilience(
    Budget retries, Budget hedges, Budget searches, Budget backups, Latencies latencies) {
  private static final double RETRY_SHARE = 0.2;
  private static final double RETRIES_PER_SECOND = 10;
  private static final double RETRY_BURST = 128;
  private static final double HEDGE_SHARE = 0.02;
  private static final double HEDGES_PER_SECOND = 1;
  private static final double HEDGE_BURST = 10;
  private static final double SEARCH_SHARE = 1;

  /** Lets a burst that fills two holders' queues reach the others. */
  private static final double SEARCH_BURST = 1_024;

  private static final double BACKUP_SHARE = 0.02;

  /** Outlasts a series of backups that lose by chance. */
  private static final double BACKUP_BURST = 200;

  /** Backups pay for themselves while one in this many answers first. */
  private static final double BACKUPS_PER_WIN = 50;

  /** Creates the state with the default budget for backups. */
  public Resilience(Budget retries, Budget hedges, Budget searches, Latencies latencies) {
    this(retries, hedges, searches, new Budget(BACKUP_SHARE, 0, BACKUP_BURST), latencies);
  }

  /**
   * Allows retries for 20% of requests plus 10 per second, with a burst that covers the requests
   * lost with one node. Allows hedges for 2% of requests plus 1 per second. Allows as many searches
   * as requests, plus 10 per second. Allows backups for 2% of requests, plus 50 for each that
   * answered first.
   */
  public static Resilience defaults() {
    return new Resilience(
        new Budget(RETRY_SHARE, RETRIES_PER_SECOND, RETRY_BURST),
        new Budget(HEDGE_SHARE, HEDGES_PER_SECOND, HEDGE_BURST),
        new Budget(SEARCH_SHARE, RETRIES_PER_SECOND, SEARCH_BURST),
        new Latencies());
  }

  /** Adds the tokens for one request to all budgets. */
  public void onRequest() {
    retries.onRequest();
    hedges.onRequest();
    searches.onRequest();
    backups.onRequest();
  }

  /** Records that a backup answered before the first attempt. */
  public void onBackupWon() {
    backups.add(BACKUPS_PER_WIN);
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.reports.rollup;

import io.rhizome.gossip.Backoff;
import io.rhizome.mesh.v1.FeedPage;
import io.rhizome.mesh.v1.PullRequest;
import io.rhizome.node.observability.reports.Minutes;
import io.rhizome.node.observability.reports.history.FeedSource;
import io.rhizome.node.observability.reports.history.History;
import io.rhizome.node.observability.reports.rollup.FeedPlan.Role;

/** The cursor and schedule of one feed that this node pulls. */
final class PulledFeed {
  /**
   * A metered link carries three minutes at a time, since a call costs more than an idle report.
   */
  private static final int METERED_MINUTES = 3;

  /** A backlog takes 128 kB a second, and 1 kB a second on a metered link. */
  private static final int PAGE_BYTES = 128 << 10;

  private static final int METERED_PAGE_BYTES = 4 << 10;
  private static final long METERED_PAGE_PAUSE_MILLIS = 4_000;

  private static final long RETRY_MILLIS = 5_000;

  /** A peer whose clock lags is asked again in the first part of a minute only. */
  private static final long LAST_RETRY_MILLIS = 16_000;

  private final FeedPlan.Key key;
  private Role role = Role.HANDOVER;
  private boolean metered;
  private long run;
  private long cursor;
  private boolean caughtUp;
  private boolean inFlight;
  private boolean resetInFlight;
  private int failures;
  private long dueMillis;

  PulledFeed(FeedPlan.Key key) {
    this.key = key;
  }

  FeedPlan.Key key() {
    return key;
  }

  Role role() {
    return role;
  }

  /** Takes the feed's part in the plan. If the plan has changed, a handover is due once more. */
  void plan(Role planned, boolean meteredLink, boolean planChanged) {
    role = planned;
    metered = meteredLink;
    if (planChanged && dueMillis == Long.MAX_VALUE) {
      dueMillis = 0;
    }
  }

  /** A time far ahead was set before the clock went back. */
  boolean isDue(long nowMillis) {
    boolean tooFar =
        dueMillis != Long.MAX_VALUE
            && dueMillis - nowMillis > (METERED_MINUTES + 1) * Minutes.MILLIS;
    return !inFlight && (nowMillis >= dueMillis || tooFar);
  }

  boolean isInFlight() {
    return inFlight;
  }

  boolean isFailing() {
    return failures > 0;
  }

  boolean isCatchingUp() {
    return !caughtUp && failures == 0;
  }

  PullRequest begin(History history, long nowMillis) {
    inFlight = true;
    PullRequest.Builder request =
        PullRequest.newBuilder()
            .setRun(run)
            .setCursor(cursor)
            .setMaxBytes(metered ? METERED_PAGE_BYTES : PAGE_BYTES);
    if (key.source() instanceof FeedSource.OfSite of) {
      request.setSite(of.site());
    }
    if (!caughtUp) {
      request.setHeld(history.digests(key.source(), Minutes.of(nowMillis)));
    }
    return request.build();
  }

  void onPage(FeedPage page, long nowMillis) {
    inFlight = false;
    failures = 0;
    if (resetInFlight) {
      reset();
      return;
    }
    caughtUp = !page.getMore() || (caughtUp && run == page.getRun());
    run = page.getRun();
    cursor = page.getCursor();
    long minute = Minutes.of(nowMillis);
    boolean lags =
        page.getNewestMinute() < minute - 1
            && nowMillis - minute * Minutes.MILLIS < LAST_RETRY_MILLIS;
    if (page.getMore()) {
      dueMillis = nowMillis + (metered ? METERED_PAGE_PAUSE_MILLIS : 0);
    } else if (role == Role.HANDOVER) {
      dueMillis = Long.MAX_VALUE;
    } else if (lags && !metered) {
      dueMillis = nowMillis + RETRY_MILLIS;
    } else {
      dueMillis = (minute + intervalMinutes()) * Minutes.MILLIS + role.dueSecond * 1_000L;
    }
  }

  void onFailure(long nowMillis) {
    inFlight = false;
    dueMillis =
        nowMillis + new Backoff(RETRY_MILLIS, intervalMinutes() * Minutes.MILLIS).after(failures);
    failures++;
  }

  private long intervalMinutes() {
    return metered ? METERED_MINUTES : 1;
  }

  /** Forgets the cursor, so that the next pull compares digests again. */
  void reset() {
    resetInFlight = inFlight;
    cursor = 0;
    caughtUp = false;
    dueMillis = 0;
  }
}

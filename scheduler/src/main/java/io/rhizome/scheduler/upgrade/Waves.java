// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.upgrade;

import java.util.Collection;
import java.util.List;
import java.util.Optional;

/**
 * The waves of one attempt. A wave ends once its present nodes have settled, and one of them runs
 * the release. After {@code skipAfter} it ends without the slow and the absent ones. It never ends
 * while the only nodes that tried are still switching, or proving the release. Not thread-safe.
 */
public final class Waves {
  private final List<? extends Collection<String>> sites;
  private final long skipAfterNanos;
  private int timedWave = -1;
  private long beganNanos;

  /** Takes the sites of each wave. All other sites form one more. */
  public Waves(List<? extends Collection<String>> sites, long skipAfterNanos) {
    this.sites = sites;
    this.skipAfterNanos = skipAfterNanos;
  }

  /** The index of the wave of all unlisted sites. */
  public int last() {
    return sites.size();
  }

  /** The index of a site's wave. */
  public int of(String site) {
    int wave = 0;
    while (wave < last() && !sites.get(wave).contains(site)) {
      wave++;
    }
    return wave;
  }

  /**
   * The number of a wave for users, from 1. A wave without sites has that of the one before.
   *
   * @param hasRest false if the last wave has no sites
   */
  public int number(int wave, boolean hasRest) {
    int listed = (int) sites.stream().limit(wave + 1L).filter(own -> !own.isEmpty()).count();
    return Math.max(1, wave == last() && hasRest ? listed + 1 : listed);
  }

  /** Begins the waves that are due. Only a node that sees the whole mesh may call it. */
  public UpgradeProgress advance(UpgradeProgress progress, List<UpgradeHost> hosts, long nowNanos) {
    int wave = progress.wave();
    while (!progress.halted() && wave < last() && obstacle(wave, hosts, nowNanos).isEmpty()) {
      wave++;
    }
    return progress.merge(new UpgradeProgress(wave, 0, false));
  }

  /** The reason why a wave has not ended; empty if it has. */
  public Optional<String> obstacle(int wave, List<UpgradeHost> hosts, long nowNanos) {
    List<UpgradeHost> own =
        hosts.stream()
            .filter(host -> of(host.site()) == wave && host.stage() != Stage.EXCLUDED)
            .toList();
    boolean proven = own.stream().anyMatch(host -> host.stage() == Stage.DONE);
    boolean overdue = isOverdue(wave, nowNanos);
    for (UpgradeHost host : own) {
      if (host.stage() == Stage.FAILED) {
        return Optional.of(host.name() + " has gone back");
      }
      if (host.isSwitching() && !(proven && overdue)) {
        return Optional.of(host.name() + " has not confirmed the release yet");
      }
      if (host.stage() == Stage.PROVING && !(proven && overdue)) {
        return Optional.of(
            host.name()
                + (host.present()
                    ? " is proving the release"
                    : " went away while it was proving the release"));
      }
    }
    if (overdue || own.isEmpty()) {
      return Optional.empty();
    }
    return own.stream()
        .filter(host -> host.present() && host.stage().isPending())
        .findFirst()
        .map(host -> host.name() + " has not switched yet")
        .or(() ->
            proven ? Optional.empty() : Optional.of("the nodes of this wave are away or blocked"));
  }

  /** True if {@code skipAfter} has passed since the first question about this wave. */
  public boolean isOverdue(int wave, long nowNanos) {
    if (wave != timedWave) {
      timedWave = wave;
      beganNanos = nowNanos;
    }
    return nowNanos - beganNanos >= skipAfterNanos;
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.transport;

import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.swim.port.SwimEvent;
import java.util.function.Function;
import org.slf4j.Logger;

/** Logs membership events. */
final class EventLog {
  private final Logger log;
  private Function<NodeId, String> names = id -> "";
  private boolean hasJoined;
  private int unanswered;

  EventLog(Logger log) {
    this.log = log;
  }

  /** Sets the description that follows a member's id, such as its name and site. */
  void setNames(Function<NodeId, String> names) {
    this.names = names;
  }

  private String named(NodeId id) {
    String name = names.apply(id);
    return name.isEmpty() ? "" : " (" + name + ")";
  }

  void write(SwimEvent event) {
    if (event instanceof SwimEvent.Joined joined) {
      hasJoined = true;
      log.info(
          "member {} joined at {}{}", joined.id().shortName(), joined.mesh(), named(joined.id()));
    } else if (event instanceof SwimEvent.Suspected suspected) {
      log.info(
          "member {} is suspected by {}",
          suspected.id().shortName(),
          suspected.source().shortName());
    } else if (event instanceof SwimEvent.Cleared cleared) {
      log.info("member {} is no longer suspected", cleared.id().shortName());
    } else if (event instanceof SwimEvent.Died died) {
      log.info("member {} is dead{}", died.id().shortName(), named(died.id()));
    } else if (event instanceof SwimEvent.ReachabilityChanged changed) {
      log.debug("member {} is now reached: {}", changed.id().shortName(), changed.now());
    } else if (event instanceof SwimEvent.Departed departed) {
      log.info("member {} left{}", departed.id().shortName(), named(departed.id()));
    } else if (event instanceof SwimEvent.Refuted refuted) {
      log.info("refuted a suspicion with incarnation {}", refuted.incarnation());
    } else if (event instanceof SwimEvent.EpochRaised raised) {
      onEpochRaised(raised);
    } else if (event instanceof SwimEvent.StartedAfresh afresh) {
      log.warn(
          "this node was suspended for {} s, longer than the mesh remembers dead members:"
              + " discarding its member list and rejoining",
          afresh.lateNanos() / 1_000_000_000L);
    } else if (event instanceof SwimEvent.NoSeedReachable attempt) {
      onNoSeedReachable(attempt);
    }
  }

  /** Warns only after a first join, since the initial nodes of a mesh start one after another. */
  private void onNoSeedReachable(SwimEvent.NoSeedReachable attempt) {
    if (hasJoined) {
      log.warn(
          "no seed reachable, trying again in {} s: {}",
          "%.1f".formatted(attempt.retryNanos() / 1e9),
          attempt.seeds());
    } else if (Integer.bitCount(++unanswered) == 1) {
      log.info("waiting for other nodes: none answers yet at {}", attempt.seeds());
    }
  }

  /** Two processes with one key raise the epoch every few seconds, so log only at powers of two. */
  private void onEpochRaised(SwimEvent.EpochRaised raised) {
    if (raised.times() == 1) {
      log.warn(
          "an earlier start of this node had a higher boot epoch: it goes on in epoch {}",
          raised.epoch());
    } else if (Integer.bitCount(raised.times()) == 1) {
      log.error(
          "another process runs with this node's key (seen {} times): a copied disk or machine image"
              + " has the key of its original. Stop the copy, and give it a key of its own in a new"
              + " directory: `rhizome join TOKEN DIR`",
          raised.times());
    }
  }
}

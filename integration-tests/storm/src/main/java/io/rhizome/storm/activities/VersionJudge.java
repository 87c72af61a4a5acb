// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.activities;

import io.rhizome.simulator.invariants.Invariant;
import io.rhizome.storm.models.Inference;
import io.rhizome.storm.stage.Outage;
import io.rhizome.storm.stage.Stage;
import io.rhizome.storm.world.MeshNode;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Judges which versions answer for a name that its operator only moves forward. A version is
 * permitted once its push has begun, and until the entry has answered with a later one. A request
 * that asks for a version permits only that.
 */
final class VersionJudge {
  /** A node saves a switch within this time. */
  private static final Duration SAVE_TIME = Duration.ofSeconds(2);

  private final Stage stage;
  private final Map<MeshNode, Switch> switches = new HashMap<>();
  private int pushed;

  /** The first answer of an entry with its latest version. */
  private record Switch(int version, Duration time) {}

  VersionJudge(Stage stage) {
    this.stage = stage;
  }

  void onPushBegun(int version) {
    pushed = Math.max(pushed, version);
  }

  /**
   * Judges an answered request.
   *
   * @param asked the version that it asked for; 0 for none
   * @param named the version that its answer names
   * @param isOfNamed whether the answer is the one that this version gives
   */
  void judge(Inference request, int asked, int named, boolean isOfNamed) {
    if (!isOfNamed) {
      stage.world().violation(Invariant.NAMED_MODEL.text(), request.toString());
    } else if (named > pushed || (asked != 0 && named != asked)) {
      stage.world().violation(Invariant.PERMITTED_MODEL.text(), request.toString());
    } else if (asked == 0) {
      judgeOrder(request, named);
    }
  }

  private void judgeOrder(Inference request, int named) {
    Switch last = switches.get(request.entry());
    if (last == null || named > last.version()) {
      switches.put(request.entry(), new Switch(named, stage.world().now()));
      if (last != null) {
        stage.world().reached("a name switches to a later version");
      }
    } else if (named < last.version()
        && request.start().compareTo(last.time()) > 0
        && !mayHaveForgotten(request.entry(), last.time())) {
      stage
          .world()
          .violation(
              Invariant.PERMITTED_MODEL.text(),
              "%s, after version %d at %d s"
                  .formatted(request, last.version(), last.time().toSeconds()));
    }
  }

  /** Returns whether a node has restarted, and its disk may have lacked a switch. */
  private boolean mayHaveForgotten(MeshNode entry, Duration switched) {
    List<Outage> outages = stage.outagesSince(switched);
    boolean badDisk =
        outages.stream()
            .anyMatch(outage ->
                List.of("disk", "damage").contains(outage.kind())
                    && outage.victims().contains(entry));
    return !stage.hasKeptItsKey(entry, switched)
        || outages.stream()
            .filter(outage -> outage.isDown(entry))
            .anyMatch(stop ->
                badDisk
                    || (stop.start().compareTo(switched) >= 0
                        && stop.start().compareTo(switched.plus(SAVE_TIME)) < 0));
  }
}

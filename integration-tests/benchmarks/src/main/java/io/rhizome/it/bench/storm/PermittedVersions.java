// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.storm;

import java.util.List;

/**
 * Finds the requests and jobs that the rollout's old version answered when it was no longer
 * permitted. Both versions answer during a trial, so a node has switched only if it answers with
 * the new one well after it has shown the completion. Does no IO.
 */
final class PermittedVersions {
  static final String INVARIANT = "a replaced version answers no more";

  private final FaultTimeline timeline;
  private final List<Event.Version> answers;
  private final List<Event.Completed> completions;

  /** The answers which prove that their entry node had switched. */
  private final List<Event.Version> switches;

  PermittedVersions(List<Event> events, FaultTimeline timeline) {
    this.timeline = timeline;
    answers = History.select(events, Event.Version.class);
    completions = History.select(events, Event.Completed.class);
    switches = answers.stream().filter(this::provesSwitch).toList();
  }

  List<Event.Violation> findViolations() {
    return answers.stream()
        .filter(answer -> answer.version() == 1)
        .filter(answer -> answer.entries().stream().allMatch(host -> hadSwitched(host, answer)))
        .map(answer -> new Event.Violation(INVARIANT, answer.toString()))
        .toList();
  }

  private boolean provesSwitch(Event.Version answer) {
    String host = answer.entries().get(0);
    return answer.version() == 2
        && answer.entries().size() == 1
        && !mayFallBack(host, answer)
        && completions.stream()
            .filter(shown -> shown.host().equals(host))
            .map(Event.Completed::shownMillis)
            .filter(millis -> millis + FaultTimeline.GRACE_MILLIS <= answer.beginMillis())
            .anyMatch(
                millis -> !timeline.had(host, Impact.Effect.DOWN, millis, answer.endMillis()));
  }

  /** A node whose disk failed may start again without its switch. */
  private boolean hadSwitched(String host, Event.Version answer) {
    return !mayFallBack(host, answer)
        && switches.stream()
            .filter(proof -> proof.entries().contains(host))
            .map(Event.Version::endMillis)
            .filter(millis -> millis < answer.beginMillis())
            .anyMatch(
                millis -> !timeline.had(host, Impact.Effect.DISK, millis, answer.endMillis()));
  }

  /** Release 0.6 answers with any version that is in reach. */
  private boolean mayFallBack(String host, Event.Version answer) {
    return Layout.LAST_RELEASE.contains(host)
        && !timeline.during(answer.beginMillis(), answer.endMillis()).isEmpty();
  }
}

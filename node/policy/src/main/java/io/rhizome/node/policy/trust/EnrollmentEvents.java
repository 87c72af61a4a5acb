// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.trust;

import io.rhizome.node.base.events.EventSink;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.policy.enrollment.Enrollments;
import io.rhizome.node.policy.enrollment.RevokedBody;

/** Records new operators, and the nodes and operators that were removed. Thread-safe. */
final class EnrollmentEvents {
  private final EventSink events;
  private Enrollments known;

  EnrollmentEvents(Enrollments known, EventSink events) {
    this.known = known;
    this.events = events;
  }

  synchronized void onChange(Enrollments now) {
    // A node that has just joined knows no operator until its first policy arrives.
    if (!known.operators().isEmpty()) {
      now.operators().stream()
          .filter(entry -> !known.isOperator(entry.id()))
          .forEach(entry -> record("operator", entry, "added", ""));
    }
    for (Roster.Entry entry : known.operators()) {
      now.revoked(entry.id()).ifPresent(why -> record("operator", entry, "revoked", why.reason()));
    }
    for (Roster.Entry entry : known.nodes()) {
      now.revoked(entry.id()).ifPresent(why -> recordRemoval(entry, why));
    }
    known = now;
  }

  private void recordRemoval(Roster.Entry node, RevokedBody why) {
    if (why.isRetirement()) {
      record("node", node, "retired", "");
    } else {
      record("node", node, "revoked", why.reason());
    }
  }

  private void record(String role, Roster.Entry entry, String verb, String reason) {
    events.record(
        role + "-" + verb,
        entry.name(),
        entry.labels().getOrDefault("site", ""),
        "%s %s was %s%s".formatted(role, entry.name(), verb, reason.isEmpty() ? "" : ": " + reason),
        entry.id().toString());
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.overview;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.rhizome.node.base.events.PendingEvents;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.PolicyRecord;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.PolicyWatcher;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.access.ApiKey;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Records an event for each change of policy. Nodes, operators and keys appear by name, never by
 * id, since viewers read the events.
 *
 * @param isRecorder true while this node owns its region
 */
record PolicyEvents(
    PendingEvents events, BooleanSupplier isRecorder, Supplier<PolicySnapshot> policy)
    implements PolicyWatcher {
  private static final JsonMapper JSON = JsonMapper.builder().build();
  private static final int MAX_LISTED = 5;

  @Override
  public void onRecord(PolicyRecord record) {
    if (!isRecorder.getAsBoolean()) {
      return;
    }
    List<Change> changes =
        record.changes().stream().filter(change -> !PolicySnapshot.isMark(change.key())).toList();
    if (changes.isEmpty() && !record.beginsEpoch()) {
      return; // This node's excerpt leaves the changes out.
    }
    String listed =
        changes.stream()
            .limit(MAX_LISTED)
            .map(change -> (change.body() == null ? "deleted " : "set ") + title(change))
            .collect(Collectors.joining(", "));
    String more =
        changes.size() > MAX_LISTED
            ? " and made %d more changes".formatted(changes.size() - MAX_LISTED)
            : "";
    String what = changes.isEmpty() ? "recovered policy" : listed + more;
    events.recordAt(
        record.stampMillis(),
        "policy-changed",
        changes.isEmpty() ? "policy" : title(changes.get(0)),
        "",
        "%s %s (version %d)".formatted(author(record.author()), what, record.version()),
        Long.toString(record.version()));
  }

  @Override
  public void onSnapshot(PolicySnapshot now) {
    // The records were missed here. Owners that saw them have recorded the events.
  }

  private static String title(Change change) {
    String kind = change.key().kind();
    if (!kind.equals(ApiKey.KIND) && EnrollmentKind.of(kind).isEmpty()) {
      return change.key().toString();
    }
    String name = nameIn(change.body());
    return name.isEmpty() ? kind : kind + "/" + name;
  }

  /** Turns {@code operator:ID} into {@code operator alice}. */
  private String author(String author) {
    String[] parts = author.split(":", 2);
    for (EnrollmentKind kind : List.of(EnrollmentKind.OPERATOR, EnrollmentKind.NODE)) {
      if (parts.length == 2 && parts[0].equalsIgnoreCase(kind.text())) {
        Resource entry = policy.get().resources().get(new ResourceKey(kind.text(), parts[1]));
        String name = nameIn(entry == null ? null : entry.body());
        // The first operator is called "operator".
        return name.equals(parts[0]) ? "the " + name : (parts[0] + " " + name).strip();
      }
    }
    return "a " + parts[0];
  }

  private static String nameIn(@Nullable String body) {
    try {
      return body == null ? "" : JSON.readTree(body).path("name").asText("");
    } catch (JsonProcessingException e) {
      throw new IllegalStateException("policy holds JSON only", e);
    }
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.policy;

import com.fasterxml.jackson.databind.node.ArrayNode;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.cli.output.Table;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.PolicyRecord;
import io.rhizome.node.policy.access.ApiKey;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.enrollment.RevokedBody;
import java.io.PrintWriter;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.function.Predicate;

/**
 * Prints policy changes, one per line, with version, time and author.
 *
 * @param records the commits, oldest first
 * @param shown selects the changes to print
 * @param names resolves ids to names
 */
public record PolicyLines(List<PolicyRecord> records, Predicate<Change> shown, PolicyNames names) {
  public PolicyLines {
    records = List.copyOf(records);
  }

  /** Formats a commit's timestamp, taken from the leader's clock, to the second. */
  public static String formatTime(long stampMillis) {
    return Instant.ofEpochMilli(stampMillis).truncatedTo(ChronoUnit.SECONDS).toString();
  }

  public void print(boolean json, PrintWriter out) {
    if (json) {
      out.println(Json.document(json()));
      return;
    }
    Table table = new Table("VERSION", "WHEN", "BY", "WHAT");
    for (PolicyRecord record : records) {
      if (record.beginsEpoch()) {
        row(table, record, "recover: the quorum was lost, and one node became the only voter");
      }
      record.changes().stream()
          .filter(shown)
          .forEach(change -> row(table, record, verb(change) + " " + subject(change)));
    }
    table.printWrapped(out);
  }

  private void row(Table table, PolicyRecord record, String what) {
    table.row(
        Long.toString(record.version()),
        formatTime(record.stampMillis()),
        names.author(record.author()),
        what);
  }

  private ArrayNode json() {
    ArrayNode root = Json.MAPPER.createArrayNode();
    for (PolicyRecord record : records) {
      var one = root.addObject();
      one.put("version", record.version())
          .put("stamp_millis", record.stampMillis())
          .put("author", record.author())
          .put("recovered", record.beginsEpoch());
      var changes = one.putArray("changes");
      record.changes().stream()
          .filter(shown)
          .forEach(change ->
              changes
                  .addObject()
                  .put("resource", change.key().toString())
                  .put("name", names.name(change.key()))
                  .put("action", verb(change))
                  .put("reason", reason(change)));
    }
    return root;
  }

  /** Returns the resource's name, with details for API keys and revocations. */
  private String subject(Change change) {
    String text = names.text(change.key());
    String body = change.body();
    if (body != null && change.key().kind().equals(ApiKey.KIND)) {
      ApiKey key = ApiKey.parse(change.key().name(), body);
      return "%s (%s, %s of tenant %s)".formatted(text, key.name(), key.role(), key.tenant());
    }
    if (change.key().kind().equals(EnrollmentKind.REVOKED.text())
        && names.name(change.key()).equals(RevokedBody.SIGN_IN)) {
      text += " " + change.key().name();
    }
    String reason = reason(change);
    return reason.isEmpty() ? text : text + " (" + reason + ")";
  }

  /** The reason that was given for a revocation; empty if none was. */
  private static String reason(Change change) {
    String body = change.body();
    return body != null && change.key().kind().equals(EnrollmentKind.REVOKED.text())
        ? RevokedBody.parse(change.key(), body).reason()
        : "";
  }

  private static String verb(Change change) {
    if (change.body() == null) {
      return "delete";
    }
    return change.expected() == Change.ABSENT ? "create" : "put";
  }
}

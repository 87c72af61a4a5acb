// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.batch;

import com.linecorp.armeria.server.ServiceRequestContext;
import io.rhizome.node.jobs.JobException;
import io.rhizome.node.jobs.JobId;
import io.rhizome.node.jobs.JobSpec;
import io.rhizome.node.policy.access.Caller;
import io.rhizome.text.Durations;
import io.rhizome.text.Excerpt;
import io.rhizome.text.Suggestions;
import java.time.Duration;
import java.util.List;

/** Parses the path and query parameters of job calls. Errors name the parameter. */
final class JobParams {
  private static final List<String> SUBMISSION =
      List.of(
          "id",
          "model",
          "version",
          "priority",
          "expires",
          "objective",
          "window",
          "on_mains",
          "finish_by",
          "dry_run",
          "first_item");

  private final ServiceRequestContext ctx;

  JobParams(ServiceRequestContext ctx) {
    this.ctx = ctx;
  }

  /** Rejects unknown parameters, so that a typo is not silently ignored. */
  private void requireKnown(List<String> known) throws JobException {
    for (String name : ctx.queryParams().names()) {
      if (!known.contains(name)) {
        throw invalid(
            "unknown parameter %s%s"
                .formatted(Excerpt.of(name), Suggestions.suggestion("", name, known)));
      }
    }
  }

  /** The job in the path. */
  JobId id() throws JobException {
    return TenantJobs.id(String.valueOf(ctx.pathParam("id")));
  }

  /** Parses the spec of a submission. */
  JobSpec spec(TenantJobs jobs, Caller caller) throws JobException {
    requireKnown(SUBMISSION);
    String id = TenantJobs.submittedId(text("id"), dryRun());
    if (id.isEmpty()) {
      throw invalid("id is missing: make one, so that a submission sent again is the same job");
    }
    return TenantJobs.spec(
        caller,
        id,
        text("model"),
        whole("version"),
        item("priority"),
        expires(),
        jobs.placement(text("objective"), text("window"), flag("on_mains"), text("finish_by")));
  }

  boolean dryRun() throws JobException {
    return flag("dry_run");
  }

  int firstItem() throws JobException {
    return item("first_item");
  }

  /** {@code failed_only}, of a query for results. */
  boolean failedOnly() throws JobException {
    requireKnown(List.of("first_item", "failed_only"));
    return flag("failed_only");
  }

  private boolean flag(String name) throws JobException {
    return switch (text(name)) {
      case "", "false" -> false;
      case "true" -> true;
      default -> throw invalid(name + " must be true or false");
    };
  }

  private Duration expires() throws JobException {
    String text = text("expires");
    return text.isEmpty()
        ? Duration.ZERO
        : Durations.parse(text)
            .orElseThrow(
                () -> invalid("expires must be such as 12h or 7d, not " + Excerpt.of(text)));
  }

  private int item(String name) throws JobException {
    long value = whole(name);
    if (value > Integer.MAX_VALUE) {
      throw invalid(name + " must be at most " + Integer.MAX_VALUE);
    }
    return (int) value;
  }

  private long whole(String name) throws JobException {
    String text = text(name);
    if (text.isEmpty()) {
      return 0;
    }
    try {
      long value = Long.parseLong(text);
      if (value >= 0) {
        return value;
      }
    } catch (NumberFormatException e) {
      throw new JobException(JobException.Code.INVALID, notWhole(name, text), e);
    }
    throw invalid(notWhole(name, text));
  }

  private static String notWhole(String name, String text) {
    return name + " must be a whole number from 0, not " + Excerpt.of(text);
  }

  private String text(String name) {
    String text = ctx.queryParam(name);
    return text == null ? "" : text;
  }

  private static JobException invalid(String message) {
    return new JobException(JobException.Code.INVALID, message);
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.protocol.reports;

/**
 * The caller under which reports count a request: an API key, or a kind of caller without one.
 *
 * @param tenant empty for callers without a tenant
 * @param name the key's name, or a name in parentheses
 * @param id the key's id; empty unless this is a single key
 */
public record App(String tenant, String name, String id) {
  /** The name of clients that showed no key. */
  public static final String NO_KEY = "(no key)";

  /** The name of a tenant's job items. A job does not remember its key. */
  public static final String JOBS = "(jobs)";

  /** The name of the steps of pipelines that read a source. */
  public static final String PIPELINES = "(pipelines)";

  /** The load of {@code rhizome model bench}, which no model's figures contain. */
  public static final App BENCH = new App("", "(bench)", "");

  /** The requests that release 0.6 counted or merged, which knows no keys. */
  public static final App UNKNOWN = new App("(unknown)", "(unknown)", "");

  /** The keys of all tenants beyond a report's limit. */
  static final App OTHER_TENANTS = othersOf(ReportSum.OTHER_MODELS);

  /** Returns the sum of a tenant's keys beyond a report's limit. */
  static App othersOf(String tenant) {
    return new App(tenant, ReportSum.OTHER_MODELS, "");
  }

  boolean isSum() {
    return id.isEmpty() && name.equals(ReportSum.OTHER_MODELS);
  }
}

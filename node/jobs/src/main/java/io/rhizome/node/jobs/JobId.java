// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs;

import io.rhizome.store.Digest;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;

/**
 * Identifies a job within a site. The client chooses the name, which makes submission idempotent. A
 * tenant suffix (see {@link #of}) keeps the names of different tenants apart.
 *
 * @param text 1 to {@value #MAX_CHARS} letters, digits, dots, dashes and underscores, starting with
 *     a letter or digit
 */
public record JobId(String text) implements Comparable<JobId> {
  public static final int MAX_CHARS = 64;

  private static final int MARK_CHARS = 10;
  private static final Pattern MARKED = Pattern.compile(".+_\\.[0-9a-f]{8}");

  /** Matches the names of parts that are offloaded between sites. */
  private static final Pattern PART = Pattern.compile("part-[0-9a-f]{40}");

  public JobId {
    if (!isValid(text)) {
      throw new IllegalArgumentException(
          "job id '"
              + text
              + "': 1 to "
              + MAX_CHARS
              + " letters, digits, '.', '-' and '_', the first a letter or digit");
    }
  }

  /**
   * Returns the id of a tenant's job. No suffix is added if there is no tenant, if the name belongs
   * to an offloaded part, or if the name is too long.
   */
  public static JobId of(String tenant, JobId name) {
    boolean plain = tenant.isEmpty() && !MARKED.matcher(name.text).matches();
    if (plain || name.text.length() > MAX_CHARS - MARK_CHARS || PART.matcher(name.text).matches()) {
      return name;
    }
    String mark = Digest.sha256(tenant.getBytes(StandardCharsets.UTF_8)).toString();
    return new JobId(name.text + "_." + mark.substring(0, MARK_CHARS - 2));
  }

  /** The name that the client chose. */
  public String name() {
    return MARKED.matcher(text).matches() ? text.substring(0, text.length() - MARK_CHARS) : text;
  }

  /** Avoids a regular expression, because every listing creates an id per job. */
  private static boolean isValid(String text) {
    if (text.isEmpty() || text.length() > MAX_CHARS || !isLetterOrDigit(text.charAt(0))) {
      return false;
    }
    for (int i = 1; i < text.length(); i++) {
      char c = text.charAt(i);
      if (!isLetterOrDigit(c) && c != '.' && c != '-' && c != '_') {
        return false;
      }
    }
    return true;
  }

  private static boolean isLetterOrDigit(char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
  }

  @Override
  public int compareTo(JobId other) {
    return text.compareTo(other.text);
  }

  /** Returns the name without the tenant suffix. */
  @Override
  public String toString() {
    return name();
  }
}

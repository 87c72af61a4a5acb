// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs;

import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A job's usage and cost so far, by the name of the site. Immutable. */
public record Bill(SortedMap<String, Usage> sites) {
  public static final Bill NONE = new Bill(Collections.emptySortedMap());

  private static final int FIELDS = 9;

  public Usage at(String site) {
    return sites.getOrDefault(site, Usage.NONE);
  }

  public Usage total() {
    return sites.values().stream().reduce(Usage.NONE, Usage::plus);
  }

  public Bill plus(String site, Usage more) {
    return plus(new Bill(new TreeMap<>(Map.of(site, more))));
  }

  public Bill plus(Bill other) {
    SortedMap<String, Usage> sum = new TreeMap<>(sites);
    other.sites.forEach((site, usage) -> sum.merge(site, usage, Usage::plus));
    return new Bill(sum);
  }

  /** Encodes the bill for the store: the job's time of submission, then a line for each site. */
  public String encode(Job job) {
    StringBuilder text = new StringBuilder(header(job));
    sites.forEach((site, used) ->
        text.append(
            Stream.of(
                    URLEncoder.encode(site, StandardCharsets.UTF_8),
                    used.items(),
                    used.runNanos(),
                    used.resultBytes(),
                    used.movedBytes(),
                    used.modelBytes(),
                    used.computeCost(),
                    used.transferCost(),
                    used.endMillis())
                .map(String::valueOf)
                .collect(Collectors.joining(",", "", "\n"))));
    return text.toString();
  }

  /**
   * Decodes the output of {@link #encode}. The bill of an earlier job with the same id counts as
   * none: a node of release 0.3 leaves it behind when it deletes that job.
   */
  public static Bill decode(Job job, String text) {
    if (!text.startsWith(header(job))) {
      return NONE;
    }
    SortedMap<String, Usage> sites = new TreeMap<>();
    text.lines()
        .map(line -> line.split(",", -1))
        .filter(fields -> fields.length >= FIELDS)
        .forEach(fields ->
            sites.put(URLDecoder.decode(fields[0], StandardCharsets.UTF_8), usage(fields)));
    return new Bill(sites);
  }

  private static Usage usage(String[] fields) {
    return new Usage(
        Integer.parseInt(fields[1]),
        Long.parseLong(fields[2]),
        Long.parseLong(fields[3]),
        Long.parseLong(fields[4]),
        Long.parseLong(fields[5]),
        Double.parseDouble(fields[6]),
        Double.parseDouble(fields[7]),
        Long.parseLong(fields[8]));
  }

  private static String header(Job job) {
    return job.submittedMillis() + "\n";
  }
}

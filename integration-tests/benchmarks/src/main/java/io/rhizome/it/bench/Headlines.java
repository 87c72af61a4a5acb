// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Generates the README's figures from the result files. A headline appears if all its figures were
 * measured, whether they are good or not.
 */
final class Headlines {
  /** Matches {@code {FIGURE:DECIMALS}}. */
  private static final Pattern PLACEHOLDER = Pattern.compile("\\{(\\w+):(\\d)}");

  private static final List<Headline> ALL =
      List.of(
          new Headline(
              "idle",
              "An idle node",
              "of three, with a small model, takes {rss_mb:0} MiB and {cpu_percent:1}% of a core. It has"
                  + " {threads:0} threads, which wake {wakes_per_s:0} times a second."),
          new Headline(
              "stream",
              "As a gateway,",
              "a node passes {rival_rps_ratio:2} times the requests a second of the better of SMG and"
                  + " vllm-router, and needs {rival_token_cpu_ratio:2} times its CPU for a token."),
          new Headline(
              "stream",
              "A hop",
              "through a second node adds {ttft_added_ms:1} ms to a chat's first token, and keeps"
                  + " {token_rate_ratio:2} of the token rate, with mock engines."),
          new Headline(
              "faults",
              "A crash",
              "of one of a model's two nodes under load pauses the answers for at most"
                  + " {gap_kill_ms:0} ms. Over all kinds of fault, {failed:0} requests fail."),
          new Headline(
              "comeback",
              "A node comes back",
              "after ten kinds of change while it was off, such as a full disk or damaged files. It"
                  + " serves within {worst_s:0} s of being ready, and {failed:0} of the ten fail."),
          new Headline(
              "swarm",
              "A model",
              "reaches five nodes at three emulated sites in {torrent_ratio:2} of BitTorrent's time,"
                  + " and enters each site {site_copies:2} times."),
          new Headline(
              "jobs",
              "A job",
              "ends with {results:0} results after all nodes were killed in its middle. Over all kinds"
                  + " of fault, {lost:0} results are lost and {duplicates:0} repeated."));

  private Headlines() {}

  /** A list item whose bold start links to its benchmark. */
  private record Headline(String benchmark, String start, String rest) {
    Optional<String> render(ResultFile result) {
      List<Optional<Figure>> figures =
          PLACEHOLDER
              .matcher(rest)
              .results()
              .map(found -> result.measured(found.group(1)))
              .toList();
      if (figures.stream().anyMatch(Optional::isEmpty)) {
        return Optional.empty();
      }
      boolean met = figures.stream().flatMap(Optional::stream).allMatch(Figure::meetsThresholds);
      return Optional.of(
          "- **[%s](docs/design/benchmarks.md#%s)** %s%s\n"
              .formatted(
                  start,
                  benchmark,
                  PLACEHOLDER.matcher(rest).replaceAll(found -> number(result, found)),
                  met ? "" : " This misses at least one limit."));
    }

    private static String number(ResultFile result, MatchResult placeholder) {
      double value = result.measured(placeholder.group(1)).orElseThrow().value();
      return String.format(Locale.ROOT, "%,." + placeholder.group(2) + "f", value);
    }
  }

  /** Returns the headlines as a Markdown list. */
  static String render(Map<String, ResultFile> results) {
    return ALL.stream()
        .flatMap(
            each -> each.render(results.getOrDefault(each.benchmark, ResultFile.NONE)).stream())
        .collect(Collectors.joining());
  }
}

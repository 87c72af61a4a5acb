// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.batch;

import io.rhizome.gossip.MembershipView;
import io.rhizome.node.jobs.JobSpec;
import io.rhizome.node.jobs.site.ItemRunner;
import io.rhizome.node.jobs.site.Market.Sample;
import io.rhizome.node.protocol.RawMessages;
import io.rhizome.node.protocol.inference.InferParameter;
import io.rhizome.node.serving.dispatch.tensors.InferenceCodec;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Finds out where an answered item ran, and for how long. A node says both in its response, or the
 * run time in the head of an engine's answer. If an answer has no run time, the item's latency
 * counts, but no more than the run time that the holders report, which leaves out their queue.
 * Thread-safe.
 */
final class ItemMeter {
  private static final double NANOS_PER_SECOND = 1e9;

  private final Supplier<MembershipView> membership;
  private final Function<JobSpec, SiteSurvey> surveys;
  private final String home;

  ItemMeter(
      Supplier<MembershipView> membership, Function<JobSpec, SiteSurvey> surveys, String home) {
    this.membership = membership;
    this.surveys = surveys;
    this.home = home;
  }

  /** Returns the answer with its site and run time. */
  ItemRunner.Answered measure(JobSpec spec, ItemRunner.Answered plain, long latencyNanos) {
    byte[] answer = plain.answer();
    Map<String, InferParameter> said = parameters(answer);
    InferParameter node = said.get(InferenceCodec.SERVED_BY);
    String site =
        Optional.ofNullable(node)
            .flatMap(name -> siteOf(name.getStringParam()))
            .orElseGet(() -> likelySite(spec));
    InferParameter micros = said.get(InferenceCodec.RUN_MICROS);
    long runNanos =
        micros != null
            ? TimeUnit.MICROSECONDS.toNanos(micros.getInt64Param())
            : plain.runNanos() > 0 ? plain.runNanos() : reportedRunNanos(spec, site);
    return new ItemRunner.Answered(
        answer, site, runNanos > 0 ? Math.min(runNanos, latencyNanos) : latencyNanos);
  }

  static Sample sample(ItemRunner.Answered answered, int itemBytes) {
    return new Sample(answered.runNanos() / NANOS_PER_SECOND, itemBytes, answered.answer().length);
  }

  private static Map<String, InferParameter> parameters(byte[] answer) {
    try {
      return RawMessages.inferResponse(answer).getParametersMap();
    } catch (IOException e) {
      return Map.of();
    }
  }

  private Optional<String> siteOf(String name) {
    return membership.get().members().values().stream()
        .filter(member ->
            name.equals(member.state().labels().getOrDefault("name", member.id().shortName())))
        .findFirst()
        .map(SiteMessages::site);
  }

  private String likelySite(JobSpec spec) {
    SiteSurvey survey = surveys.apply(spec);
    return Stream.concat(Stream.of(home), survey.sites().keySet().stream())
        .filter(site -> !survey.serving(site).isEmpty())
        .findFirst()
        .orElse(home);
  }

  private long reportedRunNanos(JobSpec spec, String site) {
    return Math.round(
        surveys.apply(spec).serving(site).stream()
            .mapToLong(holder -> holder.load().serviceNanos())
            .filter(nanos -> nanos > 0)
            .average()
            .orElse(0));
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.batch;

import io.rhizome.mesh.v1.GetQuoteResponse;
import io.rhizome.mesh.v1.PlacementProfile;
import io.rhizome.node.jobs.batch.QuoteCache.Answer;
import io.rhizome.node.jobs.batch.QuoteCache.Quoted;
import io.rhizome.node.jobs.batch.SiteSurvey.SiteNodes;
import io.rhizome.node.jobs.site.Market.Quote;
import io.rhizome.node.jobs.site.Market.Sample;
import io.rhizome.node.jobs.site.Market.Standing;
import io.rhizome.scheduler.LinkState;
import io.rhizome.scheduler.placement.SiteFacts;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Makes each site's quote for a job from a {@link SiteSurvey}, the site's own answer and the terms
 * of the links. Residency and caps bind first, and such a site is not even asked. Thread-safe; does
 * not block.
 */
final class SiteQuotes {
  /** The most sites without the model that are asked for one job. */
  private static final int MAX_NEW_SITES = 16;

  /** The most quotes that are remembered for a site that may get lost. */
  private static final int MAX_REMEMBERED = 4_096;

  private static final int MAX_WORKERS = 1 << 20;

  private final String home;
  private final QuoteCache answers;
  private final RunSamples samples;
  private final Function<String, SiteFacts> facts;
  private final Function<String, Optional<String>> placementDenialReason;
  private final Map<List<Object>, Quote> lastQuotes = new LinkedHashMap<>();

  /**
   * Creates the source of quotes.
   *
   * @param facts gives the prices and limits of a site
   * @param placementDenialReason gives the reason why a model follows no job, if there is one
   */
  SiteQuotes(
      String home,
      QuoteCache answers,
      RunSamples samples,
      Function<String, SiteFacts> facts,
      Function<String, Optional<String>> placementDenialReason) {
    this.home = home;
    this.answers = answers;
    this.samples = samples;
    this.facts = facts;
    this.placementDenialReason = placementDenialReason;
  }

  /**
   * Returns the quotes, this site's first. Empty while first answers are awaited.
   *
   * @param known all sites of the mesh, also those that are away
   */
  synchronized Optional<List<Quote>> of(SiteSurvey survey, Collection<String> known) {
    List<String> sites =
        Stream.of(List.of(home), survey.sites().keySet(), known)
            .flatMap(Collection::stream)
            .filter(site -> !site.isEmpty() || home.isEmpty())
            .distinct()
            .toList();
    Round round = new Round(survey);
    Map<String, Optional<Quote>> quotes = new HashMap<>();
    // The sites with the files tell what the model needs, which the others are asked about.
    sites.stream()
        .sorted(
            Comparator.comparing((String site) -> !round.hasFiles(site))
                .thenComparingDouble(site -> facts.apply(site).pricePerHour()))
        .forEach(site -> quotes.put(site, round.quote(site)));
    return quotes.values().stream().anyMatch(Optional::isEmpty)
        ? Optional.empty()
        : Optional.of(
            sites.stream()
                .flatMap(site -> quotes.getOrDefault(site, Optional.empty()).stream())
                .toList());
  }

  private SiteFacts.Link link(String site, String other) {
    return site.equals(other)
        ? SiteFacts.Link.FREE
        : SiteFacts.between(site, facts.apply(site), other, facts.apply(other));
  }

  /** The quotes for one survey. */
  private final class Round {
    private final SiteSurvey survey;
    private PlacementProfile profile = PlacementProfile.getDefaultInstance();
    private boolean profileAwaited;
    private int newSites;

    Round(SiteSurvey survey) {
      this.survey = survey;
    }

    boolean hasFiles(String site) {
      SiteNodes nodes = survey.sites().get(site);
      return nodes != null && nodes.hasFiles();
    }

    Optional<Quote> quote(String site) {
      SiteNodes nodes = survey.sites().get(site);
      if (nodes == null || (nodes.allowed().isEmpty() && nodes.denialReason().isEmpty())) {
        return Optional.of(lost(site, "it cannot be reached"));
      }
      Optional<String> denialReason = denialReason(site, nodes);
      if (denialReason.isPresent()) {
        return Optional.of(Quote.excluded(site, denialReason.get()));
      }
      if (!nodes.hasFiles() && profile.getEngine().isEmpty()) {
        return profileAwaited
            ? Optional.empty()
            : Optional.of(
                Quote.excluded(
                    site, "it lacks the model, and no node that answers has files to give it"));
      }
      if (nodes.serving().isEmpty() && ++newSites > MAX_NEW_SITES) {
        return Optional.of(
            Quote.excluded(
                site,
                "it lacks the model, and %d cheaper sites were asked".formatted(MAX_NEW_SITES)));
      }
      Optional<Answer> answer = answers.answer(survey.key(), site, nodes, profile);
      profileAwaited |= answer.isEmpty() && nodes.hasFiles();
      return answer.map(given -> quote(site, nodes, given));
    }

    /** Returns what rules a site out without asking it. */
    private Optional<String> denialReason(String site, SiteNodes nodes) {
      if (!nodes.denialReason().isEmpty()) {
        return Optional.of(nodes.denialReason());
      }
      if (home.isEmpty() && !site.isEmpty()) {
        return Optional.of("a node without a site sends no parts");
      }
      if (nodes.place().link() != LinkState.OPEN) {
        return Optional.of("the link to it is avoided: " + nodes.place().link().text());
      }
      if (!nodes.serving().isEmpty()) {
        return Optional.empty();
      }
      if (survey.key().version() == 0) {
        return Optional.of("no node has the model");
      }
      return (survey.isCurrent()
              ? placementDenialReason.apply(survey.key().model())
              : Optional.of("only the current version follows a job"))
          .map(why -> "it lacks the model, and " + why);
    }

    private Quote lost(String site, String why) {
      return lastQuotes
          .getOrDefault(List.of(survey.key(), site), Quote.excluded(site, why))
          .lost(why);
    }

    private Quote quote(String site, SiteNodes nodes, Answer answer) {
      if (!(answer instanceof Quoted quoted)) {
        return lost(site, "it does not answer");
      }
      boolean loaded = !nodes.serving().isEmpty();
      GetQuoteResponse said = quoted.quote();
      profile = said.getProfile().getEngine().isEmpty() ? profile : said.getProfile();
      if (!site.equals(home) && !said.getRefusal().isEmpty()) {
        return Quote.excluded(site, said.getRefusal());
      }
      if (!loaded && !said.getObstacle().isEmpty()) {
        return Quote.excluded(
            site, "it lacks the model, and cannot load it: " + said.getObstacle());
      }
      long modelBytes = nodes.hasFiles() ? 0 : Math.max(0, profile.getFileBytes());
      OptionalDouble pricePerGb =
          modelBytes == 0 ? OptionalDouble.of(0) : lowestPricePerGb(site, modelBytes);
      if (pricePerGb.isEmpty()) {
        return Quote.excluded(site, "it lacks the model, whose transfer would exceed monthlyCapGb");
      }
      Sample theirs =
          new Sample(
              seconds(said.getItemRunSeconds()),
              said.getItemBytes(),
              Math.max(0, said.getResultBytes()));
      return remember(
          new Quote(
              site,
              loaded ? Standing.LOADED : Standing.LOADABLE,
              "",
              Math.max(1, Math.min(MAX_WORKERS, said.getWorkers()))
                  * Math.max(1, nodes.serving().size()),
              Math.max(1, nodes.allowed().size()),
              samples.of(survey.key().model(), site).orElse(theirs),
              seconds(said.getMeanRunSeconds()),
              modelBytes,
              MeshMarket.cost(pricePerGb.getAsDouble(), (double) modelBytes),
              link(home, site).remainingBytes(),
              nodes.place().energyWeight()));
    }

    /** Returns the price of the cheapest link over which a site can get the model's files. */
    private OptionalDouble lowestPricePerGb(String site, long bytes) {
      return survey.sites().keySet().stream()
          .filter(this::hasFiles)
          .map(source -> link(site, source))
          .filter(link -> link.remainingBytes() >= bytes)
          .mapToDouble(SiteFacts.Link::pricePerGb)
          .min();
    }

    private Quote remember(Quote quote) {
      lastQuotes.put(List.of(survey.key(), quote.site()), quote);
      if (lastQuotes.size() > MAX_REMEMBERED) {
        lastQuotes.remove(lastQuotes.keySet().iterator().next());
      }
      return quote;
    }
  }

  private static double seconds(double said) {
    return said > 0 && Double.isFinite(said) ? said : 0;
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.site;

import io.rhizome.node.jobs.Bill;
import io.rhizome.node.jobs.Usage;
import io.rhizome.node.jobs.site.Market.Quote;
import io.rhizome.node.jobs.site.Market.Sample;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Estimates the run time and the result size of a job's remaining items at each site, from the best
 * evidence:
 *
 * <ol>
 *   <li>the job's own items at that site;
 *   <li>items of about the same size there, from another job or a dry run;
 *   <li>either of these at another site, scaled by how the two sites compare on all requests;
 *   <li>all requests for the model.
 * </ol>
 *
 * <p>A sample is scaled from the size of its items to that of the remaining ones.
 */
record ItemEstimator(Bill bill, List<Quote> quotes, ItemCounts tally) {
  /** Stands in while nothing is known. It only ranks the sites for the job's first slice. */
  private static final double GUESSED_SECONDS = 1;

  /** Returns whether items like the job's have run anywhere. */
  boolean hasSample() {
    return reference().isPresent();
  }

  /** Returns whether the model has run anywhere. */
  boolean hasRunTime() {
    return hasSample() || quotes.stream().anyMatch(quote -> quote.meanRunSeconds() > 0);
  }

  Optional<Sample> sampleAt(Quote quote) {
    Usage used = bill.at(quote.site());
    return used.items() > 0 && used.runNanos() > 0
        ? Optional.of(
            new Sample(
                used.runSeconds() / used.items(),
                tally.meanDoneBytes(quote.site()),
                used.resultBytes() / used.items()))
        : Optional.of(quote.ofJobs()).filter(sample -> sample.resembles(tally.meanLeftBytes()));
  }

  /** Returns the site with a sample that has run most of the job. */
  private Optional<Quote> reference() {
    return quotes.stream()
        .filter(quote -> sampleAt(quote).isPresent())
        .max(Comparator.comparingInt(quote -> bill.at(quote.site()).items()));
  }

  double runSeconds(Quote quote) {
    Quote measured = sampleAt(quote).isPresent() ? quote : reference().orElse(null);
    if (measured != null) {
      boolean comparable = quote.meanRunSeconds() > 0 && measured.meanRunSeconds() > 0;
      return sampleAt(measured).orElseThrow().scaledTo(tally.meanLeftBytes()).runSeconds()
          * (comparable ? quote.meanRunSeconds() / measured.meanRunSeconds() : 1);
    }
    return quote.meanRunSeconds() > 0
        ? quote.meanRunSeconds()
        : quotes.stream()
            .mapToDouble(Quote::meanRunSeconds)
            .filter(seconds -> seconds > 0)
            .average()
            .orElse(GUESSED_SECONDS);
  }

  /**
   * Returns the share of the estimated rate that holds if smaller items are no faster than the
   * measured ones, as with short prompts that get long answers.
   */
  double provenShare(Quote quote) {
    return sampleAt(quote)
        .or(() -> reference().flatMap(this::sampleAt))
        .map(sample -> Math.min(1, (double) tally.meanLeftBytes() / sample.itemBytes()))
        .orElse(1.0);
  }

  /** Returns the bytes that cross a link for one item and its result. */
  long movedBytes() {
    return tally.meanLeftBytes()
        + reference().flatMap(this::sampleAt).map(Sample::resultBytes).orElse(0L);
  }
}

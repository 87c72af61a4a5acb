// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import io.rhizome.scheduler.Prefill;
import io.rhizome.scheduler.prompts.CacheReport;
import io.rhizome.scheduler.prompts.Prompt;
import java.util.Comparator;
import java.util.List;

/**
 * Keeps a conversation with its cache if this node has several engines for a model. Routers see
 * these as one holder. The costs are those of the router {@code first_finish}: the forecast, the
 * queue, and the prefill, in which the part that another engine has cached counts twice.
 * Thread-safe.
 */
final class EngineChoice {
  private final List<Offer> offers;
  private final Prompt prompt;

  private record Candidate(Offer offer, CacheReport cache) {}

  /** Chooses among offers that are sorted by their load. */
  EngineChoice(List<Offer> offers, Prompt prompt) {
    this.offers = offers;
    this.prompt = offers.size() > 1 ? prompt : Prompt.NONE;
  }

  /** Returns the offers, the one that finishes soonest first. */
  List<Offer> ordered() {
    if (prompt.isEmpty()) {
      return offers;
    }
    Comparator<Candidate> byWarmth = Comparator.comparingInt(each -> -each.cache().cachedBytes());
    List<Candidate> all =
        offers.stream()
            .map(offer -> new Candidate(offer, offer.engine().cache(offer.model()).report(prompt)))
            .sorted(byWarmth)
            .toList();
    int measuredBytes = all.stream().mapToInt(each -> each.cache().typicalBytes()).max().orElse(0);
    int typicalBytes = measuredBytes == 0 ? prompt.bytes() : measuredBytes;
    return all.stream()
        .sorted(Comparator.comparingDouble(each -> costNanos(each, all.get(0), typicalBytes)))
        .map(Candidate::offer)
        .toList();
  }

  private double costNanos(Candidate candidate, Candidate warmest, int typicalBytes) {
    Prefill prefill = new Prefill(prompt.bytes(), candidate.cache().cachedBytes(), typicalBytes);
    int repeatedBytes = warmest.cache().cachedBytes() - candidate.cache().cachedBytes();
    return repeatedBytes * prefill.nanosPerByte(warmest.offer().load().serviceNanos())
        + candidate.offer().correctionNanos()
        + candidate.offer().load().queueNanos()
        + prefill.nanos(candidate.offer().load().serviceNanos());
  }

  /** Records that an engine has begun a successful answer, and so has the prompt. */
  void onAnswered(Offer offer) {
    if (!prompt.isEmpty()) {
      offer.engine().cache(offer.model()).begin(prompt, offer.load()).onFirstToken();
    }
  }
}

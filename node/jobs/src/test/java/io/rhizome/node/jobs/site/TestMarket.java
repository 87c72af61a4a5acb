// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.site;

import io.rhizome.node.jobs.JobSpec;
import io.rhizome.node.jobs.plan.Tariff;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.UnaryOperator;

/** A market with prices, whose quotes the test sets. Moving a byte to another site costs 1e-6. */
final class TestMarket implements Market {
  static final double BYTE_PRICE = 1e-6;

  final Map<String, Tariff> tariffs = new TreeMap<>();
  boolean hasPrices = true;
  private final Map<String, Quote> quotes = new LinkedHashMap<>();
  private final String home;

  TestMarket(String home) {
    this.home = home;
  }

  /** Offers a site at which a second of a worker costs so much. */
  synchronized void offer(
      String site, double perSecond, int workers, Sample sample, long modelBytes) {
    Standing standing = modelBytes == 0 ? Standing.LOADED : Standing.LOADABLE;
    tariffs.put(site, Tariff.flat(perSecond * 3_600));
    quotes.put(
        site,
        new Quote(
            site,
            standing,
            "",
            workers,
            workers,
            sample,
            0,
            modelBytes,
            modelBytes * BYTE_PRICE,
            Long.MAX_VALUE,
            0));
  }

  synchronized void remove(String site) {
    quotes.remove(site);
  }

  synchronized void change(String site, UnaryOperator<Quote> change) {
    quotes.computeIfPresent(site, (same, quote) -> change.apply(quote));
  }

  @Override
  public synchronized Optional<List<Quote>> quotes(JobSpec spec) {
    return Optional.of(List.copyOf(quotes.values()));
  }

  @Override
  public String home() {
    return home;
  }

  @Override
  public boolean hasPrices() {
    return hasPrices;
  }

  @Override
  public synchronized Tariff tariff(String site) {
    return tariffs.getOrDefault(site, Tariff.flat(0));
  }

  @Override
  public double transferCost(String site, double bytes) {
    return bytes * BYTE_PRICE;
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.telemetry;

import io.micrometer.core.instrument.Clock;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.config.NamingConvention;
import io.micrometer.statsd.StatsdConfig;
import io.micrometer.statsd.StatsdMeterRegistry;
import io.rhizome.gossip.Endpoint;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Sends the series of {@code /metrics} to a StatsD server over UDP. Each scrape is mirrored into
 * Micrometer's StatsD registry, which sends gauges as they are and counters as increments. A
 * composite registry would miss the series that are no Micrometer meters, such as Triton's and the
 * histograms, and would give the others other names. Thread-safe.
 */
public final class StatsdExport implements AutoCloseable {
  /** The time between two reports, which is the usual flush interval of StatsD. */
  public static final Duration PERIOD = Duration.ofSeconds(10);

  private static final Pattern SAMPLE =
      Pattern.compile("([\\w:]+)(?:\\{(.*)})? (-?[0-9][0-9.eE+-]*)");
  private static final Pattern LABEL = Pattern.compile("(\\w+)=\"((?:[^\"\\\\]++|\\\\.)*+)\"");

  /** Increments are whole numbers, so a counter of seconds is also sent in microseconds. */
  private static final Pattern SECONDS = Pattern.compile("_seconds(_sum|_total)$");

  /** The characters that separate the parts of a line in some dialect of StatsD. */
  private static final Pattern SEPARATORS = Pattern.compile("[\\\\|,:#=@\\s]");

  private final StatsdMeterRegistry registry;
  private final Tags common;
  private final Map<Meter.Id, Series> series = new HashMap<>();

  /** The latest value of a series, which Micrometer polls. */
  private static final class Series {
    volatile double value;
  }

  /**
   * Starts the export.
   *
   * @param flavor the dialect: {@code datadog}, {@code telegraf} or {@code etsy}
   * @param node the value of the tag {@code instance}
   */
  public StatsdExport(Endpoint server, String flavor, String node, Duration period) {
    Map<String, String> settings =
        Map.of(
            "statsd.host",
            server.host(),
            "statsd.port",
            Integer.toString(server.port()),
            "statsd.flavor",
            flavor,
            "statsd.pollingFrequency",
            period.toMillis() + "ms");
    StatsdConfig config = settings::get;
    registry = new StatsdMeterRegistry(config, Clock.SYSTEM);
    registry.config().namingConvention(NamingConvention.identity);
    common = Tags.of("instance", node);
  }

  /** Takes over the values of a scrape, and forgets the series that it lacks. */
  public synchronized void mirror(String scrape) {
    Set<Meter.Id> seen = new HashSet<>();
    boolean gauge = true;
    for (String line : scrape.lines().toList()) {
      Matcher sample = SAMPLE.matcher(line);
      if (line.startsWith("# TYPE ")) {
        gauge = line.endsWith(" gauge") || line.endsWith(" untyped");
      } else if (sample.matches()) {
        Meter.Type type = gauge ? Meter.Type.GAUGE : Meter.Type.COUNTER;
        Meter.Id id = new Meter.Id(sample.group(1), tags(sample), null, null, type);
        double value = Double.parseDouble(sample.group(3));
        set(id, value, seen);
        Matcher seconds = SECONDS.matcher(id.getName());
        if (!gauge && seconds.find()) {
          set(id.withName(seconds.replaceFirst("_microseconds$1")), value * 1e6, seen);
        }
      }
    }
    series.keySet().stream().filter(id -> !seen.contains(id)).forEach(registry::remove);
    series.keySet().retainAll(seen);
  }

  private void set(Meter.Id id, double value, Set<Meter.Id> seen) {
    series.computeIfAbsent(id, same -> register(id, value)).value = value;
    seen.add(id);
  }

  private Tags tags(Matcher sample) {
    Tags tags = common;
    Matcher label = LABEL.matcher(sample.group(2) == null ? "" : sample.group(2));
    while (label.find()) {
      if (!label.group(2).isEmpty()) {
        tags = tags.and(label.group(1), SEPARATORS.matcher(label.group(2)).replaceAll("_"));
      }
    }
    return tags;
  }

  private Series register(Meter.Id id, double value) {
    Series added = new Series();
    added.value = value;
    if (id.getType() == Meter.Type.GAUGE) {
      Gauge.builder(id.getName(), added, same -> same.value).tags(id.getTags()).register(registry);
    } else {
      FunctionCounter.builder(id.getName(), added, same -> same.value)
          .tags(id.getTags())
          .register(registry);
    }
    return added;
  }

  @Override
  public void close() {
    registry.close();
  }
}

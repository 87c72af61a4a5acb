// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.scenario;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import io.rhizome.simulator.data.RunTimes;
import io.rhizome.simulator.routing.Antagonist;
import io.rhizome.simulator.routing.Disturbance;
import io.rhizome.simulator.routing.Fluctuation;
import io.rhizome.simulator.routing.Replication;
import io.rhizome.simulator.routing.Setup;
import io.rhizome.simulator.routing.Trial;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A scenario for comparing routers, with Poisson arrivals. Every server is also an entry node,
 * unless there are clients. Durations are written as {@code 500us}, {@code 100ms}, {@code 10s},
 * {@code 5m}; shares as {@code 30%} or {@code 0.3}.
 *
 * @param name a short name
 * @param about a one-sentence description
 * @param servers the number of servers, if there are no regions
 * @param load the arrival rate relative to mean capacity, if there are no regions
 * @param regions distant groups of servers, each with its own size and load
 * @param clients the nodes in each region that take all its requests and run none; default 0
 * @param workers the concurrent runs per server
 * @param service the mean service time on an undisturbed worker at full speed; null for that of the
 *     distribution's file
 * @param distribution the distribution of service times; default exponential
 * @param admission false for plain queues in order of arrival; default true
 * @param queue the most requests that wait at a server
 * @param processing the time that a node needs for each request, answer or probe that it receives
 * @param loadAge the period in which a server renews the load that it reports; default always
 * @param loadBoard true if all servers see all reported loads at once, without messages
 * @param keys optional affinity keys of the requests
 * @param replicas optional groups of servers, of which only one may run a request
 * @param slow optional slow servers, evenly distributed
 * @param antagonists optional background load on every server
 * @param fluctuation optional periodic changes of every server's speed
 * @param cold optional servers that start with the model on disk only, evenly distributed
 * @param rtt the round trip within a region; default 500us
 * @param apart the round trip between regions
 * @param jitter the maximum extra delay of a message, as a share of the latency; default 0.2
 * @param loss the share of messages that need a retransmission; default 0
 * @param repeatable true if requests are idempotent; otherwise no hedge or retry masks the router's
 *     choice
 * @param deadline the client timeout; default 10s
 * @param warmUp the time before measuring starts; default 10s
 * @param requests the approximate number of measured requests
 */
@JsonIgnoreProperties("kind")
public record RoutingScenario(
    String name,
    String about,
    @Nullable Integer servers,
    @Nullable Multiple load,
    List<Region> regions,
    int clients,
    Integer workers,
    @Nullable Duration service,
    Distribution distribution,
    Boolean admission,
    Integer queue,
    Duration processing,
    Duration loadAge,
    boolean loadBoard,
    @Nullable Keys keys,
    @Nullable Replicas replicas,
    @Nullable Slow slow,
    @Nullable Antagonists antagonists,
    @Nullable TwoSpeeds fluctuation,
    @Nullable Cold cold,
    Duration rtt,
    @Nullable Duration apart,
    Share jitter,
    Share loss,
    boolean repeatable,
    Duration deadline,
    Duration warmUp,
    Integer requests)
    implements AnyScenario {
  private static final int MAX_SERVERS = 5_000;
  private static final int MAX_CLIENTS = 5_000;
  private static final int MAX_WORKERS = 1_000;
  private static final int MAX_REQUESTS = 10_000_000;

  private static final double NANOS_PER_SECOND = 1e9;
  private static final Duration MAX_SERVICE = Duration.ofMinutes(10);
  private static final Duration MAX_DURATION = Duration.ofHours(1);

  /**
   * A group of servers in one location.
   *
   * @param name the region name that routers see
   * @param servers the number of servers
   * @param load the region's arrival rate relative to its mean capacity
   */
  public record Region(String name, Integer servers, Multiple load) {
    public Region {
      if (name == null || name.isBlank()) {
        throw new IllegalArgumentException("name is missing; write for example name: eu");
      }
      requireServers(servers);
      if (load == null) {
        throw new IllegalArgumentException("load is missing; write for example load: 90%");
      }
    }
  }

  /**
   * The affinity keys, of which each request has one.
   *
   * @param zipf the exponent of their popularity; default 0, for equal shares
   */
  public record Keys(Integer count, Double zipf) {
    public Keys {
      count = SetupFields.whole("count", count, 1_000, 1, 1_000_000);
      zipf = SetupFields.number("zipf", zipf, 0, 0, 10);
    }

    List<Double> weights() {
      return IntStream.rangeClosed(1, count).mapToObj(rank -> StrictMath.pow(rank, -zipf)).toList();
    }
  }

  /**
   * The replica groups. A request may run only on a group of neighbouring servers, which its key
   * selects, or else chance.
   *
   * @param count the servers in a group
   * @param copied the share of the requests that also go to the rest of their group; default 0.
   *     Copies add to the load, and their latency is not measured.
   */
  public record Replicas(Integer count, Share copied) {
    public Replicas {
      requireRange("count", count, MAX_SERVERS, "count: 3");
      copied = SetupFields.or(copied, new Share(0));
    }
  }

  /**
   * The fluctuation of the servers. In each period, each has its own speed or another, with equal
   * chances.
   *
   * @param speed the other speed, relative to the server's own
   * @param every the period
   */
  public record TwoSpeeds(Multiple speed, Duration every) {
    public TwoSpeeds {
      SetupFields.require(speed != null, "speed is missing; write for example speed: 300%");
      SetupFields.required("every", every, "every: 500ms");
      SetupFields.require(
          every.toMillis() > 0 && every.compareTo(MAX_DURATION) <= 0,
          "every must be from 1ms to 1h; write for example every: 500ms");
    }
  }

  /**
   * Slow servers.
   *
   * @param share their share of all servers
   * @param speed their speed relative to full speed
   */
  public record Slow(Share share, Share speed) {
    public Slow {
      if (share == null) {
        throw new IllegalArgumentException("share is missing; write for example share: 50%");
      }
      SetupFields.required("speed", speed, "speed: 50%");
      if (speed.value() <= 0) {
        throw new IllegalArgumentException("speed must be above 0; write for example speed: 50%");
      }
    }
  }

  /**
   * Servers that load the model on demand. While no server has it loaded, all requests wait for a
   * single load.
   *
   * @param share their share of all servers
   * @param loading the time to load the model
   */
  public record Cold(Share share, Duration loading) {
    public Cold {
      if (share == null) {
        throw new IllegalArgumentException("share is missing; write for example share: 100%");
      }
      SetupFields.required("loading", loading, "loading: 3s");
      if (loading.isZero() || loading.compareTo(MAX_DURATION) > 0) {
        throw new IllegalArgumentException(
            "loading must be above 0 and at most 60 m; write for example loading: 3s");
      }
    }
  }

  /**
   * Background load that takes a random share of a server. The share changes at exponentially
   * distributed intervals.
   *
   * @param least the minimum share; default 0
   * @param most the maximum share
   * @param lasts the mean interval
   */
  public record Antagonists(Share least, Share most, Duration lasts) {
    /**
     * Applies defaults and validates the fields.
     *
     * @throws IllegalArgumentException naming the field and the remedy
     */
    public Antagonists(@Nullable Share least, @Nullable Share most, @Nullable Duration lasts) {
      this.least = Objects.requireNonNullElse(least, new Share(0));
      this.most = SetupFields.required("most", most, "most: 50%");
      if (this.most.value() >= 1 || this.most.value() < this.least.value()) {
        throw new IllegalArgumentException(
            "most must be from least to below 100%; write for example most: 50%");
      }
      this.lasts = SetupFields.required("lasts", lasts, "lasts: 10s");
      if (this.lasts.isZero()) {
        throw new IllegalArgumentException("lasts must be above 0; write for example lasts: 10s");
      }
    }
  }

  /**
   * Applies defaults and validates the fields.
   *
   * @throws IllegalArgumentException naming the field and the remedy
   */
  public RoutingScenario(
      @Nullable String name,
      @Nullable String about,
      @Nullable Integer servers,
      @Nullable Multiple load,
      @Nullable List<Region> regions,
      int clients,
      @Nullable Integer workers,
      @Nullable Duration service,
      @Nullable Distribution distribution,
      @Nullable Boolean admission,
      @Nullable Integer queue,
      @Nullable Duration processing,
      @Nullable Duration loadAge,
      boolean loadBoard,
      @Nullable Keys keys,
      @Nullable Replicas replicas,
      @Nullable Slow slow,
      @Nullable Antagonists antagonists,
      @Nullable TwoSpeeds fluctuation,
      @Nullable Cold cold,
      @Nullable Duration rtt,
      @Nullable Duration apart,
      @Nullable Share jitter,
      @Nullable Share loss,
      boolean repeatable,
      @Nullable Duration deadline,
      @Nullable Duration warmUp,
      @Nullable Integer requests) {
    this.name = Objects.requireNonNullElse(name, "routing");
    this.about = Objects.requireNonNullElse(about, "");
    this.servers = servers;
    this.load = load;
    this.regions = regions == null ? List.of() : List.copyOf(regions);
    this.clients =
        SetupFields.whole("clients", clients, 0, 0, MAX_CLIENTS / Math.max(1, this.regions.size()));
    this.distribution = SetupFields.or(distribution, Distribution.ofShape("exponential"));
    this.admission = SetupFields.or(admission, true);
    this.queue = SetupFields.queue(queue, this.admission);
    this.loadAge = SetupFields.loadAge(loadAge);
    this.processing = SetupFields.processing(processing);
    this.loadBoard = loadBoard;
    this.keys = keys;
    this.replicas = replicas;
    this.slow = slow;
    this.antagonists = antagonists;
    this.fluctuation = fluctuation;
    this.cold = cold;
    this.rtt = Objects.requireNonNullElse(rtt, Duration.ofNanos(500_000));
    this.apart = apart;
    this.jitter = Objects.requireNonNullElse(jitter, new Share(0.2));
    this.loss = Objects.requireNonNullElse(loss, new Share(0));
    this.repeatable = repeatable;
    this.warmUp = Objects.requireNonNullElse(warmUp, Duration.ofSeconds(10));
    requirePlaces();
    requireReplicas();
    SetupFields.require(
        fluctuation == null || antagonists == null,
        "fluctuation and antagonists both set the speeds of the servers; remove one");
    this.workers = requireRange("workers", workers, MAX_WORKERS, "workers: 4");
    this.service =
        service == null && !this.distribution.file().isEmpty()
            ? null
            : within("service", service, null, "service: 100ms");
    this.deadline = within("deadline", deadline, Duration.ofSeconds(10), "deadline: 10s");
    this.requests = requireRange("requests", requests, MAX_REQUESTS, "requests: 20000");
    if (service != null) {
      requireShortWarmUp(service.toNanos());
    }
  }

  private void requireShortWarmUp(long serviceNanos) {
    double before = warmUp.toNanos() / NANOS_PER_SECOND * perSecond(serviceNanos);
    if (before > MAX_REQUESTS) {
      throw new IllegalArgumentException(
          "warmUp is %.0f requests long, more than %d; write for example warmUp: 10s"
              .formatted(before, MAX_REQUESTS));
    }
  }

  private static Duration within(
      String field, @Nullable Duration given, @Nullable Duration absent, String example) {
    Duration value = SetupFields.required(field, given == null ? absent : given, example);
    Duration most = field.equals("service") ? MAX_SERVICE : MAX_DURATION;
    if (value.isZero() || value.compareTo(most) > 0) {
      throw new IllegalArgumentException(
          "%s must be above 0 and at most %d m; write for example %s"
              .formatted(field, most.toMinutes(), example));
    }
    return value;
  }

  private void requirePlaces() {
    if (regions.isEmpty()) {
      requireServers(servers);
      if (load == null) {
        throw new IllegalArgumentException("load is missing; write for example load: 90%");
      }
      if (apart != null) {
        throw new IllegalArgumentException("apart is for regions, and there are none; remove it");
      }
      return;
    }
    boolean hasServers = servers != null && servers != 0;
    if (hasServers || load != null) {
      String which = hasServers ? "servers" : "load";
      throw new IllegalArgumentException(
          which + " must be set per region if regions are given; remove it here");
    }
    SortedSet<String> names = new TreeSet<>();
    for (Region region : regions) {
      if (!names.add(region.name())) {
        throw new IllegalArgumentException(
            "regions has two named '" + region.name() + "'; give each a name of its own");
      }
    }
    requireRange("regions", totalServers(), MAX_SERVERS, "servers: 10 in each");
    SetupFields.require(
        apart == null || regions.size() > 1, "apart needs two regions; add one, or remove apart");
    if (apart == null && regions.size() > 1) {
      throw new IllegalArgumentException("apart is missing; write for example apart: 120ms");
    }
  }

  private void requireReplicas() {
    if (replicas != null) {
      SetupFields.require(
          replicas.count() <= totalServers(),
          "replicas has groups of %d, but there are %d servers; lower its count"
              .formatted(replicas.count(), totalServers()));
      SetupFields.require(
          cold == null, "replicas needs the model loaded on all servers; remove it or cold");
    }
  }

  private static void requireServers(@Nullable Integer servers) {
    requireRange("servers", servers, MAX_SERVERS, "servers: 100");
  }

  private static int requireRange(String field, @Nullable Integer given, int most, String example) {
    int value = SetupFields.required(field, given, example);
    if (value < 1 || value > most) {
      throw new IllegalArgumentException(
          "%s must be 1 to %d, not %d; write for example %s"
              .formatted(field, most, value, example));
    }
    return value;
  }

  private int totalServers() {
    return places().stream().mapToInt(Region::servers).sum();
  }

  /** Returns the regions, or a single unnamed region if none is configured. */
  private List<Region> places() {
    Multiple all = load;
    return regions.isEmpty() && servers != null && all != null
        ? List.of(new Region("-", servers, all))
        : regions;
  }

  private double speed(int number) {
    Slow some = slow;
    if (some == null) {
      return 1;
    }
    return isOf(some.share(), number) ? some.speed().value() : 1;
  }

  /** Returns true if the server belongs to an evenly distributed subset of the given share. */
  private static boolean isOf(Share share, int number) {
    return Math.floor((number + 1) * share.value()) > Math.floor(number * share.value());
  }

  private Disturbance disturbance() {
    if (fluctuation != null) {
      return new Fluctuation(fluctuation.speed().value(), fluctuation.every().toNanos());
    }
    Antagonists others = antagonists;
    return others == null
        ? Antagonist.NONE
        : new Antagonist(others.least().value(), others.most().value(), others.lasts().toNanos());
  }

  /** Returns the mean capacity of a region in requests per second. */
  private double capacity(Region region, long serviceNanos) {
    double speeds = 0;
    for (int i = 0; i < region.servers(); i++) {
      speeds += speed(i);
    }
    return speeds * workers * disturbance().meanFactor() * NANOS_PER_SECOND / serviceNanos;
  }

  /** Returns the total arrival rate. */
  private double perSecond(long serviceNanos) {
    return places().stream().mapToDouble(place -> perSecond(place, serviceNanos)).sum();
  }

  private double perSecond(Region region, long serviceNanos) {
    return region.load().value() * capacity(region, serviceNanos);
  }

  /** Returns the name of a region as routers see it. */
  private String label(Region region) {
    return regions.isEmpty() ? "" : region.name();
  }

  /** Builds the trial that runs this scenario, whose distribution has no file. */
  public Trial trial() {
    return trial(distribution.runTimes());
  }

  /** Builds the trial that runs this scenario with the run times of its distribution. */
  public Trial trial(RunTimes times) {
    long serviceNanos = service == null ? times.measuredMeanNanos() : service.toNanos();
    requireShortWarmUp(serviceNanos);
    List<Setup.Spec> specs = new ArrayList<>();
    List<Double> weights = new ArrayList<>();
    List<Integer> regionOf = new ArrayList<>();
    List<Region> places = places();
    for (int place = 0; place < places.size(); place++) {
      Region region = places.get(place);
      for (int i = 0; i < region.servers(); i++) {
        boolean isCold = cold != null && isOf(cold.share(), i);
        specs.add(new Setup.Spec(workers, speed(i), disturbance(), label(region), isCold));
        weights.add(clients > 0 ? 0 : perSecond(region, serviceNanos) / region.servers());
        regionOf.add(place);
      }
    }
    // Clients come after all servers, so that a seed gives a server the same speeds without them.
    for (int place = 0; place < places.size(); place++) {
      Region region = places.get(place);
      for (int i = 0; i < clients; i++) {
        specs.add(new Setup.Spec(0, 1, Antagonist.NONE, label(region)));
        weights.add(perSecond(region, serviceNanos) / clients);
        regionOf.add(place);
      }
    }
    long near = rtt.toNanos();
    long far = apart == null ? near : apart.toNanos();
    Setup setup =
        new Setup(
            specs,
            (from, to) -> from == to ? 0 : regionOf.get(from).equals(regionOf.get(to)) ? near : far,
            jitter.value(),
            loss.value(),
            admission,
            queue,
            serviceNanos,
            new Setup.Reports(loadAge.toNanos(), loadBoard),
            cold == null ? 0 : cold.loading().toNanos(),
            processing.toNanos());
    return new Trial(
        setup,
        weights,
        perSecond(serviceNanos),
        repeatable,
        deadline.toNanos(),
        warmUp.toNanos(),
        Math.round(requests / perSecond(serviceNanos) * NANOS_PER_SECOND),
        times,
        keys == null ? List.of() : keys.weights(),
        replicas == null
            ? null
            : new Replication(totalServers(), replicas.count(), replicas.copied().value()));
  }
}

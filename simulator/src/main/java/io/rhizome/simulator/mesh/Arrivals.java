// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.mesh;

import io.rhizome.simulator.conversation.TraceRequest;
import io.rhizome.simulator.data.Position;
import io.rhizome.simulator.data.RecordedRequest;
import io.rhizome.simulator.mesh.MeshLayout.Location;
import io.rhizome.simulator.routing.RandomStreams;
import io.rhizome.simulator.scenario.ModelSetup;
import io.rhizome.simulator.scenario.WorkloadSetup;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Draws the requests of a run. They depend on the seed, but not on routers, policy or faults. */
final class Arrivals {
  private static final int MAX_REQUESTS = 2_000_000;

  /** Bounds the block ids of all generated prompts, and so their memory. */
  private static final long MAX_BLOCKS = 50_000_000;

  private final MeshWorld world;
  private final WorkloadSetup workload;
  private final List<Location> sites;
  private final List<String> models;
  private final double[] siteSums;
  private final double[] modelSums;

  private final long endNanos;
  private final List<Item> items = new ArrayList<>();
  private SplittableRandom random;

  /** Counts down, because the ids of traces are not negative. */
  private int lastBlock;

  /**
   * A request.
   *
   * @param nanos the time since the warm-up; negative within it
   * @param workNanos the run time on a machine of speed 1
   * @param prompt null unless the model is a language model
   */
  record Item(
      long nanos,
      Location site,
      String model,
      long bytes,
      double workNanos,
      @Nullable TraceRequest prompt) {}

  private Arrivals(MeshWorld world, SplittableRandom random) {
    this.world = world;
    this.random = random;
    workload = world.scenario().workload();
    sites = world.layout().sites();
    models = world.modelNames();
    endNanos = world.duration().toNanos();
    siteSums = RandomStreams.sums(sites.stream().mapToDouble(site -> site.setup().users()));
    modelSums =
        RandomStreams.sums(
            IntStream.rangeClosed(1, models.size())
                .mapToDouble(rank -> StrictMath.pow(rank, -workload.zipf())));
  }

  /** Throws {@link IllegalArgumentException} if the workload does not fit the mesh. */
  static void check(MeshWorld world) {
    WorkloadSetup workload = world.scenario().workload();
    MeshLayout layout = world.layout();
    var unusedEntries = world.entries(layout.sites().get(0));
    if (layout.sites().stream().allMatch(site -> site.setup().users() == 0)) {
      throw new IllegalArgumentException("sites: users is 0 at every site; raise it at one");
    }
    for (RecordedRequest request : world.inputs().trace()) {
      try {
        if (!request.site().isEmpty()) {
          var _ =
              layout.site("workload.trace, unless workload.columns.site is none", request.site());
        }
        if (!request.model().isEmpty()) {
          var _ = world.model("workload.trace", request.model());
        }
      } catch (UnknownNameException e) {
        throw e.inTrace();
      }
    }
    List<RecordedRequest> trace = world.inputs().trace();
    long afterWarmUpNanos = trace.isEmpty() ? 0 : world.tracedNanos(trace.get(trace.size() - 1));
    if (afterWarmUpNanos < 0) {
      long warmUpNanos = workload.warmUp().toNanos();
      throw new IllegalArgumentException(
          "workload.warmUp: %s s is longer than the trace, which lasts %s s%s; shorten it"
              .formatted(
                  plain(warmUpNanos / 1e9),
                  plain((warmUpNanos + afterWarmUpNanos) / 1e9),
                  workload.speed() == 1 ? "" : " at workload.speed " + plain(workload.speed())));
    }
    if (world.duration().toDays() > 7) {
      throw new IllegalArgumentException(
          "workload.trace: lasts more than a week; set duration, or raise workload.speed");
    }
    if (workload.trace().isEmpty()) {
      checkSize(world, workload);
    }
  }

  private static String plain(double value) {
    return BigDecimal.valueOf(value).stripTrailingZeros().toPlainString();
  }

  private static void checkSize(MeshWorld world, WorkloadSetup workload) {
    WorkloadSetup.Bursts bursts = workload.bursts();
    double added =
        bursts == null
            ? 0
            : (bursts.times() - 1) * bursts.lasts().toNanos() / bursts.every().toNanos();
    double requests =
        workload.rate() * (1 + added) * world.duration().plus(workload.warmUp()).toNanos() / 1e9;
    WorkloadSetup.Chats chats = workload.chats();
    boolean chatting = world.modelNames().stream().anyMatch(m -> world.model(m).engine() != null);
    double blocks =
        chats.turns() / 2.0 * (chats.input() + chats.output()) / TraceRequest.BLOCK_TOKENS;
    double most = chatting ? Math.min(MAX_REQUESTS, MAX_BLOCKS / blocks) : MAX_REQUESTS;
    if (requests > most) {
      throw new IllegalArgumentException(
          "workload.rate: makes about %d requests, and this run takes %d; lower rate or duration"
              .formatted((long) requests, (long) most));
    }
  }

  /** Returns the requests in the order of their times, those of the warm-up first. */
  static List<Item> draw(MeshWorld world, RandomStreams streams) {
    Arrivals arrivals = new Arrivals(world, streams.of("arrivals", 0));
    if (arrivals.workload.trace().isEmpty()) {
      arrivals.generate(0, arrivals.endNanos);
      // The length of the warm-up must not change the later arrivals.
      arrivals.random = streams.of("warm-up", 0);
      arrivals.generate(-arrivals.workload.warmUp().toNanos(), 0);
    } else {
      world.inputs().trace().forEach(arrivals::replay);
    }
    arrivals.items.removeIf(item -> item.nanos() >= arrivals.endNanos);
    arrivals.items.sort(Comparator.comparingLong(Item::nanos));
    return arrivals.items;
  }

  /** Draws arrivals at the highest rate, and thins them to the rate of their time and site. */
  private void generate(long fromNanos, long toNanos) {
    WorkloadSetup.Bursts bursts = workload.bursts();
    double peak = workload.rate() * (bursts == null ? 1 : bursts.times());
    for (double at = fromNanos + gap(peak); at < toNanos; at += gap(peak)) {
      long nanos = (long) at;
      Location site = sites.get(RandomStreams.pick(random, siteSums));
      String model = models.get(RandomStreams.pick(random, modelSums));
      if (random.nextDouble() >= burstShare(nanos) * sunShare(nanos, site)) {
        continue;
      }
      if (world.model(model).engine() == null) {
        addRun(nanos, site, model, 0);
      } else if (random.nextInt(workload.chats().turns()) == 0) {
        addConversation(nanos, site, model);
      }
    }
  }

  private double gap(double perSecond) {
    return RandomStreams.exponential(random) * 1e9 / perSecond;
  }

  private double burstShare(long nanos) {
    WorkloadSetup.Bursts bursts = workload.bursts();
    if (bursts == null) {
      return 1;
    }
    long every = bursts.every().toNanos();
    return Math.floorMod(nanos, every) >= every - bursts.lasts().toNanos() ? 1 : 1 / bursts.times();
  }

  /** Sites without a position are spread evenly around the earth. */
  private double sunShare(long nanos, Location site) {
    WorkloadSetup.Day day = workload.day();
    if (day == null) {
      return 1;
    }
    Position position = site.setup().position();
    double east =
        position == null ? (double) site.number() / sites.size() : position.longitude() / 360;
    double days = (double) nanos / day.lasts().toNanos() + east;
    double light = (1 - StrictMath.cos(2 * Math.PI * days)) / 2;
    return day.night().value() + (1 - day.night().value()) * light;
  }

  private void addRun(long nanos, Location site, String model, long bytes) {
    items.add(drawRun(world, nanos, site, model, bytes, random));
  }

  /** Draws a request for a model without an engine. With 0 bytes, it has the model's usual size. */
  static Item drawRun(
      MeshWorld world,
      long nanos,
      Location site,
      String model,
      long bytes,
      SplittableRandom random) {
    ModelSetup setup = world.model(model);
    double work = world.serviceNanos(setup) * world.runTimes(setup).draw(random);
    return new Item(nanos, site, model, bytes > 0 ? bytes : setup.request().bytes(), work, null);
  }

  private void addConversation(long startNanos, Location site, String model) {
    WorkloadSetup.Chats chats = workload.chats();
    List<Integer> blocks = new ArrayList<>();
    long nanos = startNanos;
    for (int turn = 0; turn < chats.turns() && nanos < endNanos; turn++) {
      int tokens = turn * (chats.input() + chats.output()) + chats.input();
      addPrompt(nanos, site, model, tokens, chats.output(), blocks);
      // The next turn goes on in the last block, unless that is full.
      blocks.subList(tokens / TraceRequest.BLOCK_TOKENS, blocks.size()).clear();
      nanos += Math.round(chats.pause().toNanos() * (0.5 + random.nextDouble()));
    }
  }

  /** Adds new ids to {@code blocks} until they cover the prompt. */
  private void addPrompt(
      long nanos, Location site, String model, int input, int output, List<Integer> blocks) {
    while ((long) blocks.size() * TraceRequest.BLOCK_TOKENS < input) {
      blocks.add(--lastBlock);
    }
    TraceRequest prompt = new TraceRequest(nanos / 1_000_000, input, output, blocks);
    items.add(new Item(nanos, site, model, (long) input * TraceRequest.BYTES_PER_TOKEN, 0, prompt));
  }

  private void replay(RecordedRequest request) {
    long nanos = world.tracedNanos(request);
    Location site =
        world
            .layout()
            .find(request.site())
            .orElseGet(() -> sites.get(RandomStreams.pick(random, siteSums)));
    String model =
        request.model().isEmpty()
            ? models.get(RandomStreams.pick(random, modelSums))
            : request.model();
    if (world.model(model).engine() == null) {
      addRun(nanos, site, model, request.bytes());
      return;
    }
    WorkloadSetup.Chats chats = workload.chats();
    int input = request.inputTokens() > 0 ? request.inputTokens() : chats.input();
    int output = request.outputTokens() > 0 ? request.outputTokens() : chats.output();
    addPrompt(nanos, site, model, input, output, new ArrayList<>(request.blocks()));
  }
}

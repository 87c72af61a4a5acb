// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.decision;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.Load;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.RouteDecision;
import io.rhizome.scheduler.Router;
import io.rhizome.scheduler.routers.Routers;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.Warmup;

/**
 * Measures a router on one thread with a node's heap settings, in microseconds. Like the production
 * view, the cluster view builds each node view on access. To measure another router:
 *
 * <pre>
 * cd integration-tests/benchmarks/target
 * java -cp "*:lib/*" org.openjdk.jmh.Main DecisionCost -p router=prequal
 * </pre>
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.MICROSECONDS)
@Warmup(iterations = 3, time = 500, timeUnit = TimeUnit.MILLISECONDS)
@Measurement(iterations = 4, time = 250, timeUnit = TimeUnit.MILLISECONDS)
@Fork(
    value = 2,
    jvmArgs = {
      "-Xms256m",
      "-Xmx256m",
      "-XX:NewRatio=4",
      "-XX:+UseSerialGC",
      "-XX:+UseTransparentHugePages"
    })
public class DecisionCost {
  /** The model that all nodes hold. */
  static final String MODEL = "model";

  private static final long MILLI = 1_000_000;
  private static final int INITIAL_REPORTS = 32;

  /** The name of the router. */
  @Param(Routers.DEFAULT)
  public String router = Routers.DEFAULT;

  /** The number of nodes that hold the model. */
  @Param({"100", "1000"})
  public int holders;

  private final SplittableRandom random = new SplittableRandom(1);
  private final Request request = Request.entering(MODEL, 0, 1_000);
  private ManyHolders view = new ManyHolders(1);
  private Router chosen = new Routers(List.of()).create(Routers.DEFAULT, new TreeMap<>());

  /** Creates the router and gives it load reports of some holders. */
  @Setup
  public void prepare() {
    view = new ManyHolders(holders);
    chosen = new Routers(List.of()).create(router, new TreeMap<>());
    for (int i = 0; i < INITIAL_REPORTS; i++) {
      reportLoad();
    }
  }

  /** Measures the routing decision alone. */
  @Benchmark
  public RouteDecision route() {
    return chosen.route(request, view, random);
  }

  /** Measures a decision, its {@code onSent} callback and two load reports. */
  @Benchmark
  public RouteDecision cycle() {
    RouteDecision decision = chosen.route(request, view, random);
    chosen.onSent(view.nowNanos(), request, decision);
    reportLoad();
    reportLoad();
    return decision;
  }

  /** Measures the once-per-second tick of an idle router. */
  @Benchmark
  public void idle() {
    chosen.onTick(view.nowNanos());
  }

  private void reportLoad() {
    NodeId holder = view.any(random);
    Load load = new Load(random.nextInt(9), 8, random.nextLong(MILLI), MILLI);
    chosen.onLoad(view.nowNanos(), MODEL, holder, load);
  }
}

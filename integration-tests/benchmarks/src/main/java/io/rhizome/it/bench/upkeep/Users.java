// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.upkeep;

import io.grpc.StatusRuntimeException;
import io.rhizome.it.InferResponses;
import io.rhizome.it.bench.MeshRow;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.faults.TimerRequest;
import io.rhizome.it.bench.wan.ThreeSites;
import io.rhizome.it.bench.wan.WanLoad;
import io.rhizome.it.wan.WanNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/** The clients and the operator who use a fleet during one row, and their checks at its end. */
final class Users implements AutoCloseable {
  private static final Duration REQUEST_PAUSE = Duration.ofMillis(200);
  private static final Duration WRITE_PAUSE = Duration.ofSeconds(3);
  private static final Duration CHECK_LIMIT = Duration.ofMinutes(1);

  private final SmallFleet fleet;
  private final Set<String> acknowledged = ConcurrentHashMap.newKeySet();
  private final WanLoad requests;
  private final WanLoad writes;

  Users(SmallFleet fleet, MeshRow<?> row) {
    this.fleet = fleet;
    AtomicInteger count = new AtomicInteger();
    requests =
        new WanLoad(
            Collections.nCopies(2, fleet.client()), REQUEST_PAUSE, Integer.MAX_VALUE, row::note);
    writes =
        new WanLoad(
            List.of(() -> write(row.name() + "-" + count.incrementAndGet() + "x")),
            WRITE_PAUSE,
            Integer.MAX_VALUE,
            row::note);
  }

  private String write(String tenant) throws IOException, InterruptedException {
    Path file =
        Files.writeString(
            fleet.mesh().directory().resolve("tenant.yaml"),
            "{kind: Tenant, name: %s, spec: {rate: 1}}".formatted(tenant));
    fleet.tryToOperate("apply", "-f", file.toString()).orThrow();
    acknowledged.add(tenant);
    return "";
  }

  /** Stops the users, and checks every node. */
  Readings finish() throws InterruptedException {
    Readings load = requests.stop();
    double refusedWrites = writes.stop().of("failed");
    List<WanNode> nodes = fleet.mesh().nodes();
    int stranded = 0;
    int lost = 0;
    for (WanNode node : nodes) {
      stranded += eventually(() -> !ThreeSites.infer(node).isEmpty()) ? 0 : 1;
      AtomicInteger lacking = new AtomicInteger(acknowledged.size());
      var _ =
          eventually(() -> {
            String listed = node.tryToOperateInProcess("policy", "ls", "Tenant", "--json").out();
            lacking.set(
                (int) acknowledged.stream().filter(tenant -> !listed.contains(tenant)).count());
            return lacking.get() == 0;
          });
      lost += lacking.get();
    }
    lost +=
        lostModel(nodes.get(0), "timer")
            + lostModel(nodes.get(1), "timer")
            + lostModel(fleet.ship(), SmallFleet.SHIP_MODEL);
    return new Readings()
        .with("requests", load.of("requests"))
        .with("failed", load.of("failed"))
        .with("writes", acknowledged.size())
        .with("refused_writes", refusedWrites)
        .with("stranded", stranded)
        .with("lost", lost);
  }

  private static int lostModel(WanNode holder, String model) {
    Callable<Boolean> serves =
        () ->
            InferResponses.servedBy(
                    holder.client().infer(TimerRequest.of(model, Float.BYTES), CHECK_LIMIT))
                .equals(holder.name());
    return eventually(serves) ? 0 : 1;
  }

  private static boolean eventually(Callable<Boolean> condition) {
    return !Double.isNaN(
        ThreeSites.secondsUntil(
            CHECK_LIMIT,
            () -> {
              try {
                return condition.call();
              } catch (StatusRuntimeException notYet) {
                return false;
              }
            }));
  }

  @Override
  public void close() {
    requests.close();
    writes.close();
  }
}

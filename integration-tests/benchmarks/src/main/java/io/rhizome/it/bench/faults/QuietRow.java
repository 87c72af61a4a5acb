// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.faults;

import io.grpc.StatusRuntimeException;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import io.rhizome.it.wan.WanLink;
import io.rhizome.node.protocol.inference.GRPCInferenceServiceGrpc;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Sends single requests, each just after the preferred holder has failed. The entry has no recent
 * latencies: the model was idle, or the entry has just started.
 */
final class QuietRow implements FaultsRow {
  private static final int NEAR = 2;
  private static final int FAR = 3;

  /** Makes the entry prefer the other holder, so that the fault hits the one that it chooses. */
  private static final WanLink FAR_LINK = WanLink.ofMillis(20);

  private static final Duration PAUSE = Duration.ofSeconds(30);

  /** A request that takes longer has waited for the faulty holder. */
  private static final long HIT_MILLIS = 500;

  private final String name;
  private final Fault fault;
  private final boolean newEntry;

  QuietRow(String name, Fault fault, boolean newEntry) {
    this.name = name;
    this.fault = fault;
    this.newEntry = newEntry;
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public boolean mostlyWaits() {
    return !newEntry;
  }

  @Override
  public MeshEnvironment environment() {
    return MeshEnvironment.LINKS;
  }

  private static int rounds(Scale scale) {
    return scale.of(3, 1);
  }

  @Override
  public List<String> method(Scale scale) {
    return List.of(
        "%d single requests, each %s and just after a fault of the nearer holder"
            .formatted(
                rounds(scale),
                newEntry
                    ? "at a restarted entry"
                    : "after " + PAUSE.toSeconds() + " s without any"),
        "(%s); hit: those that went to that holder first".formatted(fault.description()));
  }

  @Override
  public Readings run(FaultMesh mesh, Scale scale) throws IOException, InterruptedException {
    int failed = 0;
    int hit = 0;
    long slowestMillis = 0;
    mesh.host(FAR).site().setLink(FAR_LINK);
    try {
      for (int round = 0; round < rounds(scale); round++) {
        if (newEntry) {
          mesh.node(FaultMesh.ENTRY).kill();
          mesh.restart(FaultMesh.ENTRY);
        } else {
          Thread.sleep(PAUSE.toMillis());
        }
        mesh.awaitHolders();
        try (Connection connection = Connection.open(mesh.entryPort(), 1).get(0)) {
          fault.begin(mesh, NEAR, round);
          long start = System.nanoTime();
          failed += isAnswered(connection) ? 0 : 1;
          long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start);
          System.out.printf("  %s, round %d: %d ms%n", name, round + 1, millis);
          hit += millis > HIT_MILLIS ? 1 : 0;
          slowestMillis = Math.max(slowestMillis, millis);
        } finally {
          fault.end(mesh, NEAR);
        }
      }
    } finally {
      mesh.host(FAR).site().setLink(WanLink.UNSHAPED);
    }
    return new Readings()
        .with("requests", rounds(scale))
        .with("failed", failed)
        .with("hit", hit)
        .with("slowest_ms", (double) slowestMillis);
  }

  private static boolean isAnswered(Connection connection) {
    try {
      return GRPCInferenceServiceGrpc.newBlockingStub(connection.channel())
              .withDeadlineAfter(TimerRequest.DEADLINE_MILLIS, TimeUnit.MILLISECONDS)
              .modelInfer(TimerRequest.of(FaultMesh.MODEL, Float.BYTES))
              .getOutputsCount()
          > 0;
    } catch (StatusRuntimeException e) {
      System.out.println("  failed: " + e.getMessage());
      return false;
    }
  }
}

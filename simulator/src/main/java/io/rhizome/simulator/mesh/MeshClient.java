// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.mesh;

import io.rhizome.scheduler.Cost;
import io.rhizome.scheduler.DispatchDriver;
import io.rhizome.scheduler.DispatchError;
import io.rhizome.scheduler.Request;
import io.rhizome.simulator.mesh.MeshLayout.Location;
import io.rhizome.simulator.mesh.RequestResult.Ending;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The client of one request. Sends it once, and waits for the answer until its deadline. */
final class MeshClient implements MeshRequest.Caller {
  private final MeshRun run;
  private final MeshRequest.Cargo cargo;
  private final MeshNode entry;
  private final long sentNanos;
  private final Consumer<RequestResult> ended;
  private long firstTokenNanos = -1;
  private boolean done;

  MeshClient(MeshRun run, Arrivals.Item item, MeshNode entry, Consumer<RequestResult> ended) {
    this.run = run;
    this.cargo = new MeshRequest.Cargo(item, run.world.model(item.model()));
    this.entry = entry;
    this.sentNanos = run.simulation.nowNanos();
    this.ended = ended;
  }

  void send() {
    Arrivals.Item item = cargo.item;
    long deadlineNanos = sentNanos + run.world.deadlineNanos(item.model());
    run.simulation.queue().at(deadlineNanos, () -> end(Ending.EXPIRED, null));
    travel(
        item.site(),
        entry.machine.site(),
        item.bytes(),
        () -> {
          if (entry.isRunning()) {
            entry.placement.countEntry(item.model());
            Request request =
                Request.entering(item.model(), 0, item.bytes())
                    .withSize(item.bytes(), item.prompt() == null ? Cost.ROW_WORK : 0);
            new MeshRequest(entry, cargo, request, deadlineNanos, this).start();
          } else {
            receive(0, () -> end(Ending.UNAVAILABLE, null));
          }
        });
  }

  @Override
  public void onFirstToken() {
    receive(0, this::noteFirstToken);
  }

  @Override
  public void onAnswer(MeshRequest.Served served, DispatchDriver.Report report) {
    receive(cargo.answerBytes(), () -> end(Ending.ANSWERED, served));
  }

  @Override
  public void onError(DispatchError error, DispatchDriver.Report report) {
    receive(0, () -> end(Ending.of(error), null));
  }

  @Override
  public void onReset() {
    receive(0, () -> end(Ending.BROKEN, null));
  }

  private void receive(long bytes, Runnable arrival) {
    travel(entry.machine.site(), cargo.item.site(), bytes, arrival);
  }

  private void travel(Location from, Location to, long bytes, Runnable arrival) {
    cargo.bytes += run.links.send(from, to, MeshLinks.Traffic.REQUEST, bytes, arrival);
  }

  private void noteFirstToken() {
    if (firstTokenNanos < 0) {
      firstTokenNanos = run.simulation.nowNanos() - sentNanos;
    }
  }

  private void end(Ending outcome, MeshRequest.@Nullable Served served) {
    if (done) {
      return;
    }
    done = true;
    if (served != null) {
      noteFirstToken();
    }
    Arrivals.Item item = cargo.item;
    ended.accept(
        new RequestResult(
            item.nanos(),
            item.site().name(),
            item.model(),
            served == null ? "" : served.machine().name(),
            served == null ? "" : served.machine().site().name(),
            served == null ? 0 : served.hops(),
            served == null ? List.of() : served.relays(),
            cargo.bytes,
            run.simulation.nowNanos() - sentNanos,
            firstTokenNanos,
            item.prompt() == null ? 0 : item.prompt().inputTokens(),
            served == null ? 0 : served.cachedTokens(),
            outcome));
  }
}

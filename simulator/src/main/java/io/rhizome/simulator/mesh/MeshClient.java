// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.mesh;

import io.rhizome.scheduler.Cost;
import io.rhizome.scheduler.DispatchDriver;
import io.rhizome.scheduler.DispatchError;
import io.rhizome.scheduler.Request;
import io.rhizome.simulator.conversation.TraceRequest;
import io.rhizome.simulator.link.DropReason;
import io.rhizome.simulator.link.Message;
import io.rhizome.simulator.link.Traffic;
import io.rhizome.simulator.link.Trail;
import io.rhizome.simulator.mesh.MeshLayout.Location;
import io.rhizome.simulator.mesh.MeshLayout.Machine;
import io.rhizome.simulator.mesh.RequestResult.Ending;
import io.rhizome.simulator.request.Cargo;
import io.rhizome.simulator.request.SimRequest;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The client of one request. Sends it once, and waits for the answer until its deadline. */
final class MeshClient implements SimRequest.Caller {
  /** The size of one token as an event of an OpenAI stream. */
  private static final long STREAMED_TOKEN_BYTES = 200;

  private final MeshRun run;
  private final Arrivals.Item item;
  final Cargo cargo;
  private final MeshNode entry;
  private final long sentNanos;
  private final Consumer<RequestResult> ended;
  private long firstTokenNanos = -1;
  private boolean done;

  /** {@code number} is that of the request in the results, or negative. */
  MeshClient(
      MeshRun run, long number, Arrivals.Item item, MeshNode entry, Consumer<RequestResult> ended) {
    TraceRequest prompt = item.prompt();
    long answerBytes =
        prompt == null
            ? run.world.model(item.model()).answer().bytes()
            : prompt.outputTokens() * STREAMED_TOKEN_BYTES;
    this.run = run;
    this.item = item;
    this.cargo = new Cargo(number, item.workNanos(), prompt, answerBytes);
    this.entry = entry;
    this.sentNanos = run.simulation.nowNanos();
    this.ended = ended;
  }

  void send() {
    long deadlineNanos = sentNanos + run.world.deadlineNanos(item.model());
    run.simulation.queue().at(deadlineNanos, () -> fail(Ending.EXPIRED));
    Message message = message(item.bytes(), Trail.at(item.site().number()));
    cargo.follow(message);
    run.links.send(message, entry.site(), () -> true, () -> enter(message, deadlineNanos));
  }

  private void enter(Message message, long deadlineNanos) {
    if (entry.isRunning()) {
      entry.placement.countEntry(item.model());
      Request request =
          Request.entering(item.model(), 0, item.bytes())
              .withSize(item.bytes(), item.prompt() == null ? Cost.ROW_WORK : 0);
      new SimRequest(entry, cargo, request, message, deadlineNanos, this).start();
    } else {
      run.links.drop(message, DropReason.CRASH);
      reply(() -> fail(Ending.UNAVAILABLE));
    }
  }

  private Message message(long bytes, Trail trail) {
    return new Message(Traffic.REQUEST, bytes, trail, cargo, () -> true);
  }

  @Override
  public void onFirstToken() {
    reply(this::noteFirstToken);
  }

  @Override
  public void onAnswer(SimRequest.Served served, DispatchDriver.Report report) {
    Message answer = message(cargo.answerBytes(), served.answerTrail());
    cargo.followAnswer(answer);
    run.links.send(
        answer,
        item.site().number(),
        entry::isRunning,
        () -> end(Ending.ANSWERED, served, served.trail(), answer.trail()));
  }

  @Override
  public void onError(DispatchError error, DispatchDriver.Report report) {
    reply(() -> fail(Ending.of(error)));
  }

  @Override
  public void onReset() {
    reply(() -> fail(Ending.BROKEN));
  }

  /** Sends a message without payload from the entry node. */
  private void reply(Runnable arrive) {
    run.links.send(message(0, Trail.at(entry.site())), item.site().number(), () -> true, arrive);
  }

  private void noteFirstToken() {
    if (firstTokenNanos < 0) {
      firstTokenNanos = run.simulation.nowNanos() - sentNanos;
    }
  }

  private void fail(Ending outcome) {
    end(outcome, null, cargo.trail(), cargo.answerTrail());
  }

  private void end(
      Ending outcome,
      SimRequest.@Nullable Served served,
      Trail trail,
      @Nullable Trail answerTrail) {
    if (done) {
      return;
    }
    done = true;
    if (served != null) {
      noteFirstToken();
    }
    Machine machine = served == null ? null : run.machine(served.node());
    List<String> path = names(trail);
    int firstRelay = item.site().number() == entry.site() ? 1 : 2;
    ended.accept(
        new RequestResult(
            item.nanos(),
            item.site().name(),
            item.model(),
            machine == null ? "" : machine.name(),
            machine == null ? "" : machine.site().name(),
            served == null ? 0 : served.hops(),
            served == null || path.size() <= firstRelay + 1
                ? List.of()
                : path.subList(firstRelay, path.size() - 1),
            path,
            answerTrail == null ? List.of() : names(answerTrail),
            cargo.carriedBytes(),
            /* lateBytes= */ 0,
            run.simulation.nowNanos() - sentNanos,
            firstTokenNanos,
            item.prompt() == null ? 0 : item.prompt().inputTokens(),
            served == null ? 0 : served.cachedTokens(),
            cargo.wasCold(),
            cargo.dropReason(),
            outcome));
  }

  private List<String> names(Trail trail) {
    List<Location> sites = run.world.layout().sites();
    return List.copyOf(trail.sites().stream().map(site -> sites.get(site).name()).toList());
  }
}

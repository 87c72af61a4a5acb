// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.routing;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.DispatchDriver;
import io.rhizome.scheduler.DispatchError;
import io.rhizome.scheduler.Failure;
import io.rhizome.scheduler.Request;
import io.rhizome.simulator.link.Message;
import io.rhizome.simulator.link.Traffic;
import io.rhizome.simulator.request.Cargo;
import io.rhizome.simulator.request.HopErrors;
import io.rhizome.simulator.request.SimRequest;
import java.util.Iterator;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** The client of one request in a routing scenario. It runs on the machine of its entry node. */
final class RoutingClient implements SimRequest.Caller {
  private static final long ANSWER_BYTES = 1_000;

  private final RoutedNode entry;
  private final ClientRequest call;
  private final RequestObserver observer;
  private boolean owesCopies;

  RoutingClient(RoutedNode entry, ClientRequest call, RequestObserver observer) {
    this.entry = entry;
    this.call = call;
    this.observer = observer;
    owesCopies = !call.copies().isEmpty();
  }

  void send() {
    observer.onEntered(call);
    if (entry.isRunning()) {
      Cargo cargo = new Cargo(call.number(), call.workNanos(), null, ANSWER_BYTES);
      Message message = Message.of(Traffic.REQUEST, call.request().bytes(), entry.site());
      new SimRequest(entry, cargo, call.request(), message, call.deadlineNanos(), this).start();
    } else {
      end(Failure.Kind.REFUSED);
    }
  }

  /** Sends a copy to each replica but the one that the router chose for the first attempt. */
  @Override
  public void onAttempt(NodeId chosen) {
    if (!owesCopies) {
      return;
    }
    owesCopies = false;
    Request request = call.request();
    Iterator<Double> works = call.copies().iterator();
    for (NodeId replica : request.path().only()) {
      if (!replica.equals(chosen)) {
        ClientRequest copy =
            new ClientRequest(
                call.number(),
                call.entry(),
                request.withPath(request.path().withOnly(new TreeSet<>(List.of(replica)))),
                call.arrivedNanos(),
                call.deadlineNanos(),
                works.next());
        // Nobody measures a copy. It is a later event, because the router is still deciding.
        RoutingClient client = new RoutingClient(entry, copy, new RequestObserver() {});
        entry.mesh.queue().at(entry.nowNanos(), client::send);
      }
    }
  }

  @Override
  public void onAnswer(SimRequest.Served served, DispatchDriver.Report report) {
    end(null);
  }

  @Override
  public void onError(DispatchError error, DispatchDriver.Report report) {
    end(HopErrors.failure(error).kind());
  }

  @Override
  public void onReset() {
    end(Failure.Kind.BROKEN);
  }

  private void end(Failure.@Nullable Kind failure) {
    observer.onEnded(entry.nowNanos(), call, failure);
  }
}

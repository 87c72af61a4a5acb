// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ingress;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.access.Caller;
import io.rhizome.node.policy.access.ClientCredentials;
import io.rhizome.node.protocol.reports.App;
import io.rhizome.node.serving.dispatch.TraceContext;
import io.rhizome.node.serving.response.Arrival;
import io.rhizome.node.serving.response.EndedRequest;
import io.rhizome.scheduler.Request;
import java.util.SortedSet;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The origin of a request that enters the mesh at this node. */
public sealed interface Sender {
  /**
   * A client at a public port.
   *
   * @param priority the header {@value RequestHints#CLASS}, if it was sent
   * @param affinity the header {@value RequestHints#AFFINITY}, if it was sent
   * @param trace the client's trace context; null if there is none or tracing is off
   */
  record Client(
      ClientCredentials credentials,
      @Nullable String priority,
      @Nullable String affinity,
      @Nullable TraceContext trace,
      Arrival arrival)
      implements Sender {}

  /**
   * A step of a pipeline.
   *
   * @param calledAs the pipeline's name if a request to it has passed the tenant's limits already.
   *     Policy's rules for that name also hold for the step, which can reach no further pipeline.
   *     Empty if the input comes from a source; the step then counts toward the limits.
   * @param readBy the pipeline whose source gave the input; empty for a client's input. Policy's
   *     rules for that name hold for the step too.
   * @param requestId that of the client's call; empty for an input from a source
   */
  record Step(
      Caller caller,
      RequestHints hints,
      String calledAs,
      String readBy,
      @Nullable TraceContext trace,
      String requestId)
      implements Sender {
    /** Returns the name of the step's own pipeline, which policy sees as an alias of its model. */
    public String pipeline() {
      return calledAs.isEmpty() ? readBy : calledAs;
    }
  }

  /**
   * A test under load. Its requests have the class {@code batch}. They count only as {@link
   * App#BENCH}, and take no part in placement, rollouts or drift.
   *
   * @param avoided the holders that get no request
   * @param onEnded receives the record of the request, before its listener hears of the end
   */
  record Bench(Caller caller, SortedSet<NodeId> avoided, Consumer<EndedRequest> onEnded)
      implements Sender {}

  /**
   * An item of a job, whose key was checked at submission. Items have the class {@code batch}. They
   * do not count toward the tenant's rate and concurrency, which would lock its clients out.
   *
   * @param timeoutNanos the time limit, unless a language model answers
   * @param avoided returns the holders that the job's objective excludes
   */
  record JobItem(
      String tenant, String origin, long timeoutNanos, Function<Request, SortedSet<NodeId>> avoided)
      implements Sender {}
}

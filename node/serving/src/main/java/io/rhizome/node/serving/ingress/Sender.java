// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ingress;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.access.Caller;
import io.rhizome.node.policy.access.ClientCredentials;
import io.rhizome.node.serving.dispatch.TraceContext;
import io.rhizome.scheduler.Request;
import java.util.SortedSet;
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
      @Nullable TraceContext trace)
      implements Sender {}

  /**
   * A step of a pipeline.
   *
   * @param calledAs the pipeline's name if a request to it has passed the tenant's limits already.
   *     Policy's rules for that name also hold for the step, which can reach no further pipeline.
   *     Empty if the input comes from a source; the step then counts toward the limits.
   * @param readBy the pipeline whose source gave the input; empty for a client's input. Policy's
   *     rules for that name hold for the step too.
   */
  record Step(
      Caller caller,
      RequestHints hints,
      String calledAs,
      String readBy,
      @Nullable TraceContext trace)
      implements Sender {
    /** Returns the name of the step's own pipeline, which policy sees as an alias of its model. */
    public String pipeline() {
      return calledAs.isEmpty() ? readBy : calledAs;
    }
  }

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

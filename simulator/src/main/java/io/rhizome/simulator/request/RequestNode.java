// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.request;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.resilience.Resilience;
import io.rhizome.simulator.SimProcessor;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * A simulated node as its requests see it, from its start to its crash. A restart creates a new
 * instance. A subclass supplies what the node knows of others, and the models that it holds.
 */
public abstract class RequestNode {
  final Fabric fabric;
  final SplittableRandom random;
  final Resilience resilience = Resilience.defaults();

  @SuppressWarnings("this-escape") // ColdLoads only stores the reference.
  final ColdLoads coldLoads = new ColdLoads(this);

  /** The requests that this node works on, the oldest first. */
  final Set<SimRequest> open = new LinkedHashSet<>();

  private final int site;
  private final SimProcessor processor;

  /** The bounds that Routes put on a request. */
  public record Limits(boolean repeatable, long timeoutNanos, int maxAttempts) {
    /** The limits without a Route. */
    public static final Limits NONE = new Limits(true, Long.MAX_VALUE, Integer.MAX_VALUE);
  }

  /** Creates a node that needs {@code processingNanos} for each message that it receives. */
  protected RequestNode(Fabric fabric, int site, long processingNanos, SplittableRandom random) {
    this.fabric = fabric;
    this.site = site;
    this.random = random;
    processor = new SimProcessor(fabric.time(), fabric.events(), processingNanos);
  }

  /** Returns the node's identity. */
  public abstract NodeId id();

  /** Returns false once the node has crashed. */
  public abstract boolean isRunning();

  /** Returns the domain of a model; that of the workers for the empty name. */
  protected abstract LoadDomain domain(String model);

  /** True if a model is in memory. */
  protected abstract boolean isLoaded(String model);

  /** Loads a model from the disk, and runs {@code ended} whether that works or not. */
  protected abstract void load(String model, Runnable ended);

  /** Returns the bounds on a request. */
  protected Limits limits(Request request) {
    return Limits.NONE;
  }

  /** Returns the node's own paths; null if it leaves each message to the carrier. */
  protected @Nullable NodePaths paths() {
    return null;
  }

  /** Called when a peer's request arrives. */
  protected void onReceived(Request request) {}

  /** Called when the node has decided to run a request itself. */
  protected void onAttemptHere(Request request, Cargo cargo) {}

  /** Called before a request joins the queue of a loaded model. */
  protected void onOffered(Request request) {}

  /** Called with the time for which a run has kept a core busy. */
  protected void onRan(String model, long nanos) {}

  /** Called when the node asks a peer for its load. */
  protected void onProbe() {}

  /**
   * Called when the node has chosen the holder for some work. The returned action runs, perhaps
   * several times, once that work has started, has been passed on or is given up.
   */
  protected Runnable onChosen(NodeId holder, double workNanos) {
    return () -> {};
  }

  /** Runs an action of the node now. A node that has crashed does nothing. */
  protected void execute(Runnable action) {
    if (isRunning()) {
      action.run();
    }
  }

  /** Returns an action that does nothing once this node has crashed. */
  public final Runnable ifRunning(Runnable action) {
    return () -> execute(action);
  }

  /** Handles a message that has arrived, after the node's own work on it. */
  final void process(Runnable handler) {
    processor.process(ifRunning(handler));
  }

  /** Returns the number of the node's site. */
  public final int site() {
    return site;
  }

  /** Returns the virtual time. */
  public final long nowNanos() {
    return fabric.time().nowNanos();
  }

  /** Resets the callers of all open requests. The node must have stopped. */
  protected final void resetRequests() {
    List.copyOf(open).forEach(SimRequest::onCrash);
  }

  /** Breaks the calls to a peer that is taken for dead. */
  public final void onDeath(NodeId peer) {
    List.copyOf(open).forEach(request -> request.onDeath(peer));
  }
}

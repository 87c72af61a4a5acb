// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import io.rhizome.scheduler.Load;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Probes an engine periodically, sends it requests, and tracks its health and speed. Thread-safe.
 */
final class AttachedEngine {
  /** The limit of concurrent requests. Further requests are rejected as overloaded. */
  private static final int MAX_RUNNING = 512;

  /** The assumed time for an engine to load a model. */
  private static final long LOAD_NANOS = 10_000_000_000L;

  final EngineSettings settings;
  private final EngineHttp http;
  private final EngineInspector inspector;
  private final LongSupplier clock;
  private final EngineHealth health;
  private final Map<String, EnginePace> paces = new HashMap<>();

  /** The requests that got no answer yet. */
  private final Set<Run> waiting = new HashSet<>();

  private int running;

  /** The latest report on the engine, with its models by their names in the mesh. */
  record Known(EngineReport report, SortedMap<String, EngineModel> models) {}

  private volatile Known known;

  AttachedEngine(EngineSettings settings, EngineHttp http, LongSupplier clock) {
    this.settings = settings;
    this.http = http;
    this.clock = clock;
    this.inspector = new EngineInspector(http.pages(settings.address(), settings.key()));
    this.health = new EngineHealth(clock.getAsLong());
    this.known = new Known(health.report(), Collections.emptySortedMap());
  }

  /**
   * Probes the engine if a probe is due.
   *
   * @param onChange runs if the report changed
   * @param servedElsewhere tests whether another engine serves a mesh name; if so, requests do not
   *     wait for an engine that hangs
   */
  void tick(Runnable onChange, Predicate<String> servedElsewhere) {
    synchronized (this) {
      if (!health.startProbe(clock.getAsLong())) {
        return;
      }
    }
    var unused =
        inspector
            .inspect()
            .thenAccept(
                found -> {
                  if (applyReport(found)) {
                    onChange.run();
                  }
                  if (known.report().state() == EngineState.SILENT) {
                    giveUpWaiting(servedElsewhere);
                  }
                });
  }

  /** Probes the engine now. Blocks for a few seconds at most. */
  void probe() {
    applyReport(inspector.inspect().join());
  }

  private synchronized boolean applyReport(EngineReport found) {
    health.onReport(clock.getAsLong(), found, running);
    EngineReport report = health.report();
    if (report.equals(known.report())) {
      return false;
    }
    SortedMap<String, EngineModel> models = new TreeMap<>();
    report.models().forEach(model -> models.putIfAbsent(settings.meshName(model.ownName()), model));
    known = new Known(report, Collections.unmodifiableSortedMap(models));
    if (!report.models().isEmpty()) {
      paces.keySet().retainAll(report.models().stream().map(EngineModel::ownName).toList());
    }
    return true;
  }

  private void giveUpWaiting(Predicate<String> servedElsewhere) {
    List<Run> stuck;
    synchronized (this) {
      stuck = List.copyOf(waiting);
    }
    for (Run run : stuck) {
      if (servedElsewhere.test(settings.meshName(run.model.ownName()))) {
        run.giveUp();
      }
    }
  }

  Known known() {
    return known;
  }

  /** The number of this node's requests at the engine. */
  synchronized int running() {
    return running;
  }

  /** The load for a model that it serves. */
  synchronized Load load(EngineModel model) {
    EnginePace pace = paces.get(model.ownName());
    Load load =
        pace == null
            ? new Load(running, 1, 0, 0)
            : pace.load(clock.getAsLong(), running, waiting.size());
    return model.loaded()
        ? load
        : new Load(
            load.inFlight(), load.limit(), load.queueNanos() + LOAD_NANOS, load.serviceNanos());
  }

  /** Sends a request for a model that it serves. */
  EngineCall send(EngineModel model, EngineRequest request, EngineReply reply) {
    Run run;
    synchronized (this) {
      if (running >= MAX_RUNNING) {
        run = null;
      } else {
        running++;
        // The time of a metadata request says nothing about the model's speed.
        boolean timed = model.loaded() && request.method().equals("POST");
        run = new Run(model, timed, reply, running, clock.getAsLong());
        waiting.add(run);
      }
    }
    if (run == null) {
      String why = settings.address() + " has " + MAX_RUNNING + " requests already";
      reply.onFailed(new EngineFailure(EngineFailure.Kind.OVERLOADED, why, 0));
      return EngineCall.NONE;
    }
    EngineCall call = http.send(settings.address(), settings.key(), request, run);
    run.call = call;
    return call;
  }

  /** Measures the response to one request and forwards it. */
  private final class Run implements EngineReply {
    private final EngineModel model;
    private final boolean timed;
    private final EngineReply reply;
    private final int number;
    private final int prefillsAhead = waiting.size();
    private final long sentNanos;
    private volatile EngineCall call = EngineCall.NONE;
    private volatile boolean givenUp;
    private @Nullable EnginePace pace;
    private long begunNanos;

    Run(EngineModel model, boolean timed, EngineReply reply, int number, long sentNanos) {
      this.model = model;
      this.timed = timed;
      this.reply = reply;
      this.number = number;
      this.sentNanos = sentNanos;
    }

    /** Fails the attempt, so that another engine gets the request. */
    void giveUp() {
      givenUp = true;
      call.cancel();
    }

    @Override
    public void onHead(int status, Map<String, String> headers) {
      synchronized (AttachedEngine.this) {
        waiting.remove(this);
        long now = clock.getAsLong();
        health.onBytes(now);
        if (timed && status < 400) {
          begunNanos = now;
          pace = paces.computeIfAbsent(model.ownName(), name -> new EnginePace());
          pace.onBegin(number, prefillsAhead, now - sentNanos);
        }
      }
      reply.onHead(status, headers);
    }

    @Override
    public void onChunk(byte[] bytes) {
      synchronized (AttachedEngine.this) {
        health.onBytes(clock.getAsLong());
      }
      reply.onChunk(bytes);
    }

    @Override
    public void onCompleted() {
      synchronized (AttachedEngine.this) {
        end();
      }
      reply.onCompleted();
    }

    @Override
    public void onFailed(EngineFailure failure) {
      synchronized (AttachedEngine.this) {
        waiting.remove(this);
        end();
        if (failure.kind() != EngineFailure.Kind.CANCELLED) {
          health.probeSoon(clock.getAsLong());
        }
      }
      reply.onFailed(
          givenUp
              ? new EngineFailure(
                  EngineFailure.Kind.BROKEN, settings.address() + " does not answer", 0)
              : failure);
    }

    private void end() {
      running--;
      if (pace != null) {
        pace.onEnd(begunNanos, clock.getAsLong());
      }
    }
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.request;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.ClusterView;
import io.rhizome.scheduler.Forecast;
import io.rhizome.scheduler.Load;
import io.rhizome.scheduler.ModelRunTimes;
import io.rhizome.scheduler.Peers;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.Router;
import io.rhizome.scheduler.RouterPayload;
import io.rhizome.scheduler.prompts.CacheReport;
import io.rhizome.scheduler.prompts.Prompt;
import io.rhizome.simulator.link.Message;
import io.rhizome.simulator.link.Traffic;
import io.rhizome.simulator.link.Trail;
import java.util.List;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A node's routing state for requests that compete for the same capacity: all requests for its
 * workers, or those for one language model.
 */
public final class LoadDomain {
  /** The size of a probe's hashes, and of a load report. */
  private static final int PROBE_BYTES = 40;

  public final ModelRunner runner;
  public final Peers peers;
  private final RequestNode node;
  private final Routing routing;

  /** The load that the node reports; null if that is always the current one. */
  private @Nullable Load report;

  private long reportNanos;

  /** The routers of a domain, and the view that they get. */
  public interface Routing {
    /** Returns the router of a request. */
    Router router(Request request);

    /** Returns all routers. */
    List<Router> routers();

    /** Returns the current view for a request. */
    ClusterView view(LoadDomain domain, Request request);
  }

  /**
   * Creates a domain that knows no peer's load.
   *
   * @param reportPeriodNanos the period in which nodes renew their reports; 0 for always
   */
  public LoadDomain(RequestNode node, ModelRunner runner, Routing routing, long reportPeriodNanos) {
    this.node = node;
    this.runner = runner;
    this.routing = routing;
    this.peers =
        new Peers(
            routing::routers,
            runner instanceof WorkerRunner workers ? workers.runTimes : new ModelRunTimes());
    peers.setReportPeriod(reportPeriodNanos);
  }

  /** Fixes the load that the node reports, until the next call. */
  public void renewReport() {
    report = runner.load();
    reportNanos = node.nowNanos();
  }

  /** Returns the load as of the last renewal, or the current one if there was none. */
  public Load renewedLoad() {
    return report == null ? runner.load() : report;
  }

  /** Returns the age of the {@link #renewedLoad}. */
  public long reportAgeNanos() {
    return report == null ? 0 : node.nowNanos() - reportNanos;
  }

  Load reportedLoad(String model) {
    return peers.report(node.nowNanos(), renewedLoad(), model);
  }

  Router router(Request request) {
    return routing.router(request);
  }

  ClusterView view(Request request) {
    return routing.view(this, request);
  }

  /** Returns the payload that this node's router adds to a load report, or null. */
  @Nullable RouterPayload payload(String model) {
    Router router = router(Request.entering(model, 0, 0));
    return RouterPayload.of(router, node.nowNanos(), model, node.id());
  }

  /** Probes the peers that may have recovered. */
  public void tick(String model) {
    peers.onTick(node.nowNanos()).forEach(peer -> probe(peer, model, () -> {}));
  }

  /** Probes those of the nodes that were not probed recently. */
  void probeLoad(List<NodeId> nodes, String model) {
    peers.toAsk(node.nowNanos(), nodes).forEach(peer -> probe(peer, model, () -> {}));
  }

  /** Asks a peer for its load. Runs {@code ended} after the answer, or if the peer is down. */
  void probe(NodeId peer, String model, Runnable ended) {
    probe(peer, model, Prompt.NONE, (cached, load) -> {}, ended);
  }

  /** Asks a peer for its load, and for the part of a prompt that it has cached. */
  void probe(
      NodeId peer,
      String model,
      Prompt prompt,
      BiConsumer<@Nullable CacheReport, Load> answered,
      Runnable ended) {
    node.onProbe();
    long bytes = PROBE_BYTES + (long) Integer.BYTES * Prompt.hashCount(prompt.bytes());
    PeerCall.Content content =
        new PeerCall.Content(Traffic.CONTROL, bytes, Trail.at(node.site()), Message.Account.NONE);
    new PeerCall(node, peer, content, new Probe(peer, model, prompt, answered, ended))
        .start(/* repeatable= */ true);
  }

  void onFailure(NodeId peer, boolean connection) {
    var _ = peers.onFailure(node.nowNanos(), peer, connection);
  }

  /** Both ends of one probe. */
  private final class Probe implements PeerCall.Listener {
    private final long askedNanos = node.nowNanos();
    private final NodeId peer;
    private final String model;
    private final Prompt prompt;
    private final BiConsumer<@Nullable CacheReport, Load> answered;
    private final Runnable ended;

    Probe(
        NodeId peer,
        String model,
        Prompt prompt,
        BiConsumer<@Nullable CacheReport, Load> answered,
        Runnable ended) {
      this.peer = peer;
      this.model = model;
      this.prompt = prompt;
      this.answered = answered;
      this.ended = ended;
    }

    @Override
    public void onArrived(PeerCall call, RequestNode there, Message message) {
      there.process(() -> reply(call, there));
    }

    private void reply(PeerCall call, RequestNode there) {
      LoadDomain asked = there.domain(model);
      Load load = asked.reportedLoad(model);
      RouterPayload payload = model.isEmpty() ? null : asked.payload(model);
      EngineRunner engine = asked.runner instanceof EngineRunner held ? held : null;
      CacheReport cached = engine == null || prompt.isEmpty() ? null : engine.cache.report(prompt);
      Forecast forecast = engine == null ? null : engine.forecast();
      Message _ =
          call.reply(
              PROBE_BYTES,
              Trail.at(there.site()),
              message -> {
                if (runner instanceof EngineRunner own) {
                  own.history.onForecast(node.nowNanos(), peer, forecast);
                }
                call.end();
                peers.onLoad(node.nowNanos(), askedNanos, peer, model, load);
                if (payload != null) {
                  peers.onPayload(node.nowNanos(), peer, model, payload);
                }
                answered.accept(cached, load);
                ended.run();
              });
    }

    @Override
    public void onBroken(boolean sent) {
      onFailure(peer, false);
      ended.run();
    }
  }
}

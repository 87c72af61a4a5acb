// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.requests;

import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.runtime.ShutdownSequence;
import io.rhizome.node.base.storage.NodeFiles;
import io.rhizome.node.mesh.feature.AdminRoutes;
import io.rhizome.node.mesh.feature.Feature;
import io.rhizome.node.mesh.feature.PublicService;
import io.rhizome.node.observability.bench.Benches;
import io.rhizome.node.serving.dispatch.Serving;
import io.rhizome.node.serving.response.EndedRequest;
import io.rhizome.scheduler.Priority;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.store.state.StateFile;
import io.rhizome.store.state.StateFormat;
import io.rhizome.v1.ListRequestsRequest;
import io.rhizome.v1.ListRequestsResponse;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps this node's recent requests, also across a restart, and offers tests under load. */
public final class RequestsFeature implements Feature {
  private static final Logger log = LoggerFactory.getLogger(RequestsFeature.class);

  /** The file has up to 400 kB, and many nodes write to an SD card. */
  private static final Duration SAVE_INTERVAL = Duration.ofMinutes(10);

  private final RecentRequests recent;
  private final SlowRequestLog slowLog;
  private final StateFile<ListRequestsResponse> file;
  private final Benches benches;
  private final NodeRuntime runtime;
  private final Executor blocking;

  public RequestsFeature(
      String name,
      Serving serving,
      Benches benches,
      StateDirectory state,
      NodeRuntime runtime,
      ShutdownSequence shutdown,
      Executor blocking) {
    this.benches = benches;
    this.runtime = runtime;
    this.blocking = blocking;
    recent = new RecentRequests(name, serving.view()::nameOf);
    slowLog = new SlowRequestLog(log::info, runtime.nanos());
    file =
        state.file(
            "requests", StateFormat.derived(NodeFiles.codecOf(ListRequestsResponse.parser())));
    file.read().ifPresent(saved -> recent.restore(saved.getRequestsList()));
    serving.counters().observeEnds(this::onEnded);
    shutdown.add(this::save);
    shutdown.add(runtime.every(SAVE_INTERVAL, this::save));
  }

  private void onEnded(EndedRequest request) {
    long nowMillis = runtime.wallMillis();
    recent.add(request, nowMillis);
    if (request.waitNanos() >= RecentRequests.SLOW_NANOS && request.priority() != Priority.BATCH) {
      slowLog.add(() -> recent.describe(request, nowMillis), runtime.nanos());
    }
  }

  private void save() {
    if (recent.expireAndTakeChange(runtime.wallMillis())) {
      file.writeEventually(
          ListRequestsResponse.newBuilder()
              .addAllRequests(recent.list(ListRequestsRequest.getDefaultInstance()))
              .build());
    }
  }

  @Override
  public List<PublicService> publicServices() {
    return List.of(
        PublicService.of(new RequestService(recent, benches), RequestService.PERMISSIONS)
            .blockingOn(blocking));
  }

  @Override
  public void addRoutes(AdminRoutes routes) {
    RequestEndpoint.add(routes);
  }

  @Override
  public void drain() {
    benches.drain();
  }
}

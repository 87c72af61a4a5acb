// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import io.rhizome.gossip.Residency;
import io.rhizome.node.serving.engine.AttachedEngines;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.engine.Requester;
import io.rhizome.node.serving.response.ResponseListener;
import io.rhizome.node.serving.response.StreamHandle;
import io.rhizome.scheduler.Load;
import java.util.ArrayList;
import java.util.List;

/** Engines whose calls are recorded; the test answers them. */
final class FakeEngines implements AttachedEngines {
  final List<Call> calls = new ArrayList<>();
  final List<Residency> models = new ArrayList<>();
  boolean yieldsGpu;

  /** A request at an engine. */
  static final class Call extends RecordedCall {
    final String model;
    final EngineRequest request;
    final Requester requester;
    final ResponseListener reply;

    private Call(String model, EngineRequest request, Requester requester, ResponseListener reply) {
      this.model = model;
      this.request = request;
      this.requester = requester;
      this.reply = reply;
    }
  }

  @Override
  public boolean yieldsGpu() {
    return yieldsGpu;
  }

  @Override
  public List<Residency> models() {
    return models;
  }

  @Override
  public Load load(String model) {
    return Load.UNKNOWN;
  }

  @Override
  public StreamHandle call(
      String model, EngineRequest request, Requester requester, ResponseListener reply) {
    Call call = new Call(model, request, requester, reply);
    calls.add(call);
    return call;
  }
}

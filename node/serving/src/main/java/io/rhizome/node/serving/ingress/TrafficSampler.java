// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ingress;

import io.rhizome.node.serving.dispatch.AttachedFrame;
import io.rhizome.scheduler.Request;

/** Sees some of the requests that enter at this node and succeed. Thread-safe; must not block. */
public interface TrafficSampler {
  /** Decides whether to sample a request of this size. */
  boolean wants(String model, int bytes);

  /**
   * Takes an encoded request and response for tensors. The response is empty if it is too large.
   */
  void onTensors(Request request, byte[] message, byte[] response);

  /** Takes a camera's frame, as its request begins. */
  void onFrame(Request request, AttachedFrame frame);

  /** Takes the bodies of an engine's request and answer. The answer is empty if it is too large. */
  void onEngineAnswer(Request request, byte[] body, byte[] answer);
}

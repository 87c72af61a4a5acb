// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.engine;

import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Residency;
import io.rhizome.mesh.v1.EngineModelInfo;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.executor.ModelServer;
import io.rhizome.node.serving.response.ResponseListener;
import io.rhizome.node.serving.response.StreamHandle;
import io.rhizome.scheduler.Forecast;
import io.rhizome.scheduler.Load;
import io.rhizome.store.Digest;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;

/** The engines of this node as the request path sees them. Thread-safe; does not block. */
public interface AttachedEngines {
  /** The reason to decline a request while the node {@linkplain #yieldsGpu yields its GPU}. */
  String GPU_BUSY = "the GPU is busy with other work";

  /** A node without engines. */
  AttachedEngines NONE =
      new AttachedEngines() {
        @Override
        public List<Residency> models() {
          return List.of();
        }

        @Override
        public Load load(String model) {
          return Load.UNKNOWN;
        }

        @Override
        public StreamHandle call(
            String model, EngineRequest request, Requester requester, ResponseListener listener) {
          return listener.refuse(ServingError.noEngine(model));
        }
      };

  /** The models that engines serve now, by their names in the mesh, for other nodes to know. */
  List<Residency> models();

  /** Returns whether language models on this machine's GPU are the last choice. */
  default boolean yieldsGpu() {
    return false;
  }

  /** Lets each Ollama of this machine unload its models once it is idle, or takes that back. */
  default void freeMemory(boolean wanted) {}

  /** The load of the engines that serve a model. */
  Load load(String model);

  /** What to expect of the engine that would answer for a model; empty if none is attached. */
  default Optional<Forecast> forecast(String model) {
    return Optional.empty();
  }

  /** Returns the nodes that may get a request for a model's weights; empty if all may. */
  default SortedSet<NodeId> eligibleHolders(String model, boolean embeds) {
    return Collections.emptySortedSet();
  }

  /** Returns the decisions on a name's weights, as a header for holders; empty if it has none. */
  default String keptWeights(String model) {
    return "";
  }

  /** The names that the engines use for a model of the mesh. */
  default List<String> ownNames(String model) {
    return List.of();
  }

  /** What the engines say about the models that they serve now, one entry for each model. */
  default List<EngineModelInfo> details() {
    return List.of();
  }

  /**
   * Sends a request to the engine that answers soonest of those that serve the model and can take
   * the request.
   *
   * @param model its name in the mesh
   */
  StreamHandle call(
      String model, EngineRequest request, Requester requester, ResponseListener listener);

  /** Sends a request to a server that the executor started for a stored model. */
  default StreamHandle callServer(
      String model,
      Digest manifest,
      ModelServer server,
      ModelServer.Instance instance,
      EngineRequest request,
      Requester requester,
      ResponseListener listener) {
    return listener.refuse(ServingError.noEngine(model));
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.warmup;

import io.rhizome.node.executor.tasks.TaskOutputs;
import io.rhizome.store.Manifest;
import io.rhizome.store.TensorSpec;
import java.util.List;

/** A kind of request that runs code of its own on the request path. */
public enum Route {
  CHAT,
  /** The paths of engines' APIs at which a model in a node answers, such as embeddings. */
  TASK,
  /** The Open Inference Protocol, over REST and gRPC. */
  TENSORS;

  /** Returns the route by which clients mostly call a model. */
  static Route of(Manifest model) {
    List<TensorSpec> outputs = model.clientOutputs();
    return outputs.stream().anyMatch(output -> output.name().equals(TaskOutputs.EMBEDDING))
        ? TASK
        : TENSORS;
  }
}

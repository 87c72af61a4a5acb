// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.sinks;

import io.rhizome.node.base.queue.Outlet;
import io.rhizome.node.base.queue.Receipt;
import java.io.IOException;
import java.util.List;

/** Delivers a result with a smaller snapshot, or none, if it is too large for its receiver. */
record FittingOutlet(Outlet receiver, SizeLimit limit) implements Outlet {
  @Override
  public int batchSize() {
    return limit.fault().isPresent() ? 1 : receiver.batchSize();
  }

  /** The results of a refused batch come again one by one. */
  @Override
  public Receipt deliver(List<byte[]> results) throws IOException, InterruptedException {
    return results.size() == 1
        ? limit.send(results.get(0), form -> receiver.deliver(List.of(form)))
        : receiver.deliver(results);
  }

  @Override
  public void close() {
    receiver.close();
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.serve;

import io.rhizome.it.Checkout;
import io.rhizome.it.bench.MeshRow;
import java.io.IOException;
import java.util.Optional;

/** A row of {@link ServeBench} outside the race. Rows without a memory limit share one node. */
interface ServeRow extends MeshRow<ServeMesh> {
  @Override
  default Object kind() {
    return ServeMesh.class;
  }

  @Override
  default ServeMesh createMesh(Checkout checkout) throws IOException, InterruptedException {
    return ServeMesh.start(checkout, Optional.empty());
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.stream;

import io.rhizome.it.Checkout;
import io.rhizome.it.bench.MeshRow;
import java.io.IOException;

/** A row of {@link StreamBench}: all share one mesh, and each brings its own engines. */
interface StreamRow extends MeshRow<EngineMesh> {
  @Override
  default Object kind() {
    return EngineMesh.class;
  }

  @Override
  default EngineMesh createMesh(Checkout checkout) throws IOException, InterruptedException {
    return EngineMesh.start(checkout);
  }
}

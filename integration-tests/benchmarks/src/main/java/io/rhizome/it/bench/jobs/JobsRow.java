// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.jobs;

import io.rhizome.it.Checkout;
import io.rhizome.it.bench.MeshRow;
import io.rhizome.it.bench.Scale;
import java.io.IOException;

/**
 * A row of {@code deploy/bench jobs}. Each row gets its own mesh, so that leftover state cannot
 * affect the next. In a quick run, compatible rows share one, because creating a mesh takes longer
 * than some rows.
 */
interface JobsRow extends MeshRow<JobsMesh> {
  /** Creates the row's mesh, without starting it. */
  JobsMesh createMesh(Checkout checkout) throws IOException, InterruptedException;

  /** Returns true if the row can share a mesh. All such rows must create identical meshes. */
  default boolean sharesMesh() {
    return false;
  }

  @Override
  default Object kind(Scale scale) {
    return scale.quick() && sharesMesh() ? "shared" : this;
  }

  @Override
  default JobsMesh createMesh(Checkout checkout, Scale scale)
      throws IOException, InterruptedException {
    JobsMesh mesh = createMesh(checkout);
    if (scale.quick()) {
      mesh.useQuickJit();
    }
    return mesh;
  }
}

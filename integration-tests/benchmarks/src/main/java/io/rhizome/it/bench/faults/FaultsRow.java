// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.faults;

import io.rhizome.it.Checkout;
import io.rhizome.it.bench.MeshRow;
import io.rhizome.it.bench.Scale;
import java.io.IOException;
import java.util.Optional;

/** A row of {@code deploy/bench faults}. Rows with the same environment share a mesh. */
interface FaultsRow extends MeshRow<FaultMesh> {
  /** Returns the environment that the row requires. */
  MeshEnvironment environment(Scale scale);

  @Override
  default Optional<String> skipReason(Scale scale) throws IOException, InterruptedException {
    return environment(scale) == MeshEnvironment.LINKS
        ? NamespaceNetwork.missing()
        : Optional.empty();
  }

  @Override
  default MeshEnvironment kind(Scale scale) {
    return environment(scale);
  }

  @Override
  default FaultMesh createMesh(Checkout checkout, Scale scale)
      throws IOException, InterruptedException {
    return FaultMesh.create(checkout, environment(scale), scale.quick());
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.faults;

import io.rhizome.it.Checkout;
import io.rhizome.it.bench.MeshRow;
import io.rhizome.it.bench.Scale;
import java.io.IOException;
import java.util.Optional;

/** One row of {@code deploy/bench faults}. Rows of one stage share a mesh. */
interface FaultsRow extends MeshRow<FaultMesh> {
  /** The mesh that the row runs on. */
  MeshEnvironment stage();

  @Override
  default Optional<String> missing(Scale scale) throws IOException, InterruptedException {
    return stage() == MeshEnvironment.LINKS ? NamespaceNetwork.missing() : Optional.empty();
  }

  @Override
  default MeshEnvironment kind(Scale scale) {
    return stage();
  }

  @Override
  default FaultMesh found(Checkout checkout, Scale scale) throws IOException, InterruptedException {
    return FaultMesh.found(checkout, stage());
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.faults;

import io.rhizome.it.Checkout;
import io.rhizome.it.bench.MeshRow;
import io.rhizome.it.wan.WanBed;
import java.io.IOException;
import java.util.Optional;

/** A row of {@code deploy/bench faults}. Rows with the same environment share a mesh. */
interface FaultsRow extends MeshRow<FaultMesh> {
  /** Returns the environment that the row requires. */
  MeshEnvironment environment();

  @Override
  default Optional<String> skipReason() throws IOException, InterruptedException {
    return environment().hasNamespaces() ? WanBed.missing() : Optional.empty();
  }

  @Override
  default Object kind() {
    return environment();
  }

  @Override
  default FaultMesh createMesh(Checkout checkout) throws IOException, InterruptedException {
    return FaultMesh.create(checkout, environment());
  }
}

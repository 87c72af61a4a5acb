// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.swarm;

import io.rhizome.it.Checkout;
import io.rhizome.it.bench.MeshRow;
import io.rhizome.it.wan.WanBed;
import java.io.IOException;
import java.util.Optional;

/** A row of {@code deploy/bench swarm}. By default it runs on the shared sites. */
interface SwarmRow extends MeshRow<SwarmMesh> {
  /** False for a row that needs the processors for itself. The sites are stopped before it. */
  default boolean needsSites() {
    return true;
  }

  @Override
  default Optional<String> skipReason() throws IOException {
    return needsSites() ? WanBed.missing() : Optional.empty();
  }

  @Override
  default Boolean kind() {
    return needsSites();
  }

  @Override
  default SwarmMesh createMesh(Checkout checkout) {
    return new SwarmMesh(checkout);
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.upkeep;

import io.rhizome.it.Checkout;
import io.rhizome.it.bench.MeshRow;
import io.rhizome.it.wan.WanBed;
import java.io.IOException;
import java.util.Optional;

/** A row of {@code deploy/bench upkeep}. All share one mesh, and leave its links up. */
interface UpkeepRow extends MeshRow<SmallFleet> {
  @Override
  default Optional<String> skipReason() throws IOException {
    return WanBed.missing();
  }

  @Override
  default String kind() {
    return "fleet";
  }

  @Override
  default SmallFleet createMesh(Checkout checkout) throws IOException, InterruptedException {
    return SmallFleet.start(checkout);
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.upkeep;

import io.rhizome.it.Checkout;
import io.rhizome.it.bench.MeshRow;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import io.rhizome.it.wan.WanBed;
import java.io.IOException;
import java.util.Optional;

/** An upgrade of {@code deploy/bench upkeep}. All share one mesh, and leave its links up. */
interface UpkeepRow extends MeshRow<MeshRow.Workload> {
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

  @Override
  default Readings run(MeshRow.Workload fleet, Scale scale)
      throws IOException, InterruptedException {
    return run((SmallFleet) fleet, scale);
  }

  Readings run(SmallFleet fleet, Scale scale) throws IOException, InterruptedException;
}

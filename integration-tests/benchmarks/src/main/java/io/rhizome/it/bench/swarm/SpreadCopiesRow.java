// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.swarm;

import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import java.io.IOException;
import java.util.List;

/** Counts the copies of a file that cross the uplinks. */
final class SpreadCopiesRow implements SwarmRow {

  @Override
  public String name() {
    return "copies";
  }

  @Override
  public List<String> method(Scale scale) {
    return """
    IP bytes out of a, into b and into c / IP bytes of the plain TCP copy. The traffic of the
    idle mesh and the small requests is subtracted. TLS, calls and acknowledgements count.
    """
        .lines()
        .toList();
  }

  @Override
  public Readings run(SwarmMesh mesh, Scale scale) throws IOException, InterruptedException {
    return mesh.spread(scale).copies();
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Frigate's port, asked by libzmq. {@code RHIZOME_ZMQ_PYTHON} names a Python with pyzmq and numpy.
 */
final class FrigateIT {
  @Test
  void pyzmqGetsDetectionsAsFrigateAsksForThem() throws Exception {
    String python = System.getenv("RHIZOME_ZMQ_PYTHON");
    assumeTrue(python != null, "RHIZOME_ZMQ_PYTHON is not set");
    try (GuardedNode node = new GuardedNode()) {
      String script = "integration-tests/src/test/python/frigate_client.py";
      String endpoint = node.frigateEndpoint(node.tenant("recorder", "{}"));

      Command client =
          Command.run(Checkout.find().root(), GuardedNode.LIMIT, List.of(python, script, endpoint));

      assertThat(client.exit()).as(client.err()).isZero();
      assertThat(node.get("/metrics", node.viewerKey()).text()).contains("frigate-failing");
    }
  }
}

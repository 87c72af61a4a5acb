// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.sinks;

import io.rhizome.node.base.outbound.OutboundHttp;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.secret.NodeSecrets;
import io.rhizome.node.pipelines.mqtt.Brokers;
import java.util.Map;

/** Creates the outlets of sinks for tests. Their threads start on first use, and are daemons. */
public final class TestOutlets {
  private TestOutlets() {}

  public static Outlets with(NodeSecrets secrets) {
    NodeRuntime runtime = NodeRuntime.system();
    return new Outlets(
        "node-1",
        new Brokers(secrets, runtime),
        new OutboundHttp(Map.of(), runtime),
        secrets,
        runtime);
  }
}

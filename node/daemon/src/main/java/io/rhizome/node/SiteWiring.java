// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node;

import io.rhizome.node.executor.LocalExecutor;
import io.rhizome.node.mesh.LinkUsageExchange;
import io.rhizome.node.routing.PolicyRouting;
import io.rhizome.node.runtime.BackgroundTask;
import io.rhizome.node.sites.LocalInventory;
import io.rhizome.node.sites.SiteAccounts;
import io.rhizome.node.sites.SiteMonitor;
import java.time.InstantSource;

/** Wires the node's inventory and the accounts of its site's links. */
final class SiteWiring {
  final SiteAccounts accounts;
  final LocalInventory inventory;
  final LinkUsageExchange exchange;

  SiteWiring(
      ClusterWiring cluster, PolicyWiring policy, LocalExecutor executor, PolicyRouting routing) {
    accounts =
        new SiteAccounts(
            cluster.id,
            cluster.traffic,
            policy.store(),
            cluster.config.data().resolve("links"),
            InstantSource.system());
    inventory = new LocalInventory(cluster.config, executor, accounts, cluster.membership);
    exchange = new LinkUsageExchange(cluster.channels, accounts);
    SiteMonitor monitor =
        cluster.shutdown.add(
            new SiteMonitor(
                accounts,
                inventory,
                cluster.membership,
                exchange::startWith,
                routing::setAvoidedLinks));
    cluster.loops.every(
        SiteMonitor.TICK, new BackgroundTask(cluster.blocking, monitor::tick)::start);
  }
}

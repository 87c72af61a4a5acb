// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon;

import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.observability.alerts.AlertsFeature;
import io.rhizome.node.pipelines.LocalPipelines;
import io.rhizome.node.pipelines.PipelineDriver;
import io.rhizome.node.pipelines.PipelineSites;
import io.rhizome.node.pipelines.PipelinesFeature;
import io.rhizome.node.pipelines.RunFactory;
import io.rhizome.node.pipelines.frigate.FrigateFeature;
import io.rhizome.node.pipelines.mqtt.Brokers;
import io.rhizome.node.pipelines.sinks.Outlets;
import io.rhizome.node.pipelines.steps.IngressCalls;

/** Wires the pipelines of cameras and sensors, and Frigate's detector. */
final class PipelinesWiring {
  final PipelinesFeature pipelines;
  final FrigateFeature frigate;

  PipelinesWiring(
      ClusterWiring cluster, PolicyWiring policy, ServingWiring requests, AlertsFeature alerts) {
    NodeConfig config = cluster.config;
    NodeRuntime runtime = cluster.runtime;
    IngressCalls.Dependencies calls =
        new IngressCalls.Dependencies(
            requests.ingress,
            requests.inFlight,
            cluster.blocking,
            config.request().maxBytes(),
            runtime);
    Brokers brokers = cluster.shutdown.add(new Brokers(cluster.secrets, runtime));
    Outlets outlets =
        new Outlets(cluster.self.name(), brokers, cluster.outbound, cluster.secrets, runtime);
    PipelineSites sites = new PipelineSites(cluster.membership, policy.routing, requests.names);
    LocalPipelines local = new LocalPipelines(policy.store);
    RunFactory runs =
        new RunFactory(
            cluster.self,
            local,
            sites,
            calls,
            config.request().defaultTimeout(),
            outlets,
            config.data(),
            cluster.state,
            cluster.enrolled,
            cluster.events,
            alerts::onSighting);
    PipelineDriver driver =
        cluster.shutdown.add(
            new PipelineDriver(
                cluster.id,
                local,
                runs,
                cluster.peers,
                policy.store,
                requests.served,
                requests.ingress,
                runtime));
    pipelines =
        new PipelinesFeature(
            cluster.self,
            driver,
            sites,
            cluster.membership,
            cluster.members,
            cluster.enrolled,
            cluster.peers,
            policy.store,
            cluster.proofs,
            runtime,
            cluster.blocking);
    frigate =
        new FrigateFeature(
            config, calls, policy.access, cluster.secrets, runtime, cluster.shutdown);
  }
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon;

import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.daemon.admin.ActionPreviews;
import io.rhizome.node.daemon.admin.AdminFeature;
import io.rhizome.node.daemon.admin.AdminService;
import io.rhizome.node.daemon.admin.NodePause;
import io.rhizome.node.daemon.admin.RouteExplainer;
import io.rhizome.node.daemon.console.ConsoleFeature;
import io.rhizome.node.daemon.entries.EntriesFeature;
import io.rhizome.node.daemon.entries.PairedComputers;
import io.rhizome.node.daemon.previous.StepBack;
import io.rhizome.node.daemon.support.OwnProcess;
import io.rhizome.node.daemon.support.SupportFeature;
import io.rhizome.node.daemon.upgrade.MeshSurvey;
import io.rhizome.node.daemon.upgrade.ReleaseDirectory;
import io.rhizome.node.daemon.upgrade.ReleaseSwitch;
import io.rhizome.node.daemon.upgrade.UpgradeDriver;
import io.rhizome.node.daemon.upgrade.UpgradeFeature;
import io.rhizome.node.engines.ollama.OllamaModels;
import io.rhizome.node.jobs.batch.JobsFeature;
import io.rhizome.node.models.Models;
import io.rhizome.node.models.names.NamedModels;
import io.rhizome.node.observability.overview.MeshOverview;
import io.rhizome.node.observability.overview.NodeStatus;
import io.rhizome.node.pipelines.previous.PreviousQueues;
import io.rhizome.node.serving.dispatch.LoadSurvey;
import io.rhizome.node.serving.dispatch.Serving;
import io.rhizome.v1.StatusResponse;
import java.io.IOException;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;
import java.util.function.IntSupplier;
import java.util.function.Supplier;

/** Wires the features for running a node: commands, the console, support, upgrades and entries. */
final class OperationsWiring {
  private final ClusterWiring cluster;
  private final PolicyWiring policy;
  private final ServingWiring requests;
  private final PairedComputers paired;
  private final NodeStatus status;

  OperationsWiring(
      ClusterWiring cluster,
      PolicyWiring policy,
      ServingWiring requests,
      Supplier<List<Problem>> problems,
      Supplier<String> httpUrl) {
    this.cluster = cluster;
    this.policy = policy;
    this.requests = requests;
    paired = new PairedComputers(cluster.state, policy.access::pairedKeys, cluster.blocking);
    status =
        new NodeStatus(
            cluster.id,
            cluster.advertisement,
            cluster.membership,
            cluster.members,
            cluster.channels::isOutOfReach,
            requests.serving,
            requests.local.executor(),
            problems,
            httpUrl,
            cluster.runtime::nanos);
  }

  /** The node's current status, with the problems of all features. */
  StatusResponse status() {
    return cluster.certificates.describe(
        status.now().toBuilder().addAllPairedComputers(paired.list()).build());
  }

  AdminFeature admin(ModelsWiring models, OllamaModels ollama, MeshOverview overview) {
    Serving serving = requests.serving;
    Models own = requests.local.models();
    RouteExplainer explainer =
        new RouteExplainer(
            serving,
            requests.names,
            cluster.membership,
            cluster.id,
            cluster.self.region(),
            cluster.loops,
            cluster.channels::describePath);
    NodePause pause = new NodePause(serving, cluster.advertisement, own, cluster.runtime);
    AdminService service =
        new AdminService(
            cluster.proofs,
            own,
            new NamedModels(own, requests.names, serving.missing()),
            ollama,
            cluster.membership,
            cluster.members,
            this::status,
            explainer,
            new ActionPreviews(requests.names, models.placement::findWithdrawnByUnload),
            new LoadSurvey(requests.forwarder, cluster.runtime),
            cluster.channels::describePath,
            overview,
            serving::nodeLoad,
            pause::apply,
            serving.engineNames()::shownName,
            models.placement.pushWarnings(),
            models.placement::shortModels,
            models.vectors,
            cluster.runtime::nanos);
    return new AdminFeature(service, own, serving::isPaused, cluster.blocking);
  }

  ConsoleFeature console(IntSupplier httpPort) {
    return new ConsoleFeature(
        cluster.config,
        cluster.advertisement,
        cluster.membership,
        cluster.enrolled,
        policy.store,
        cluster.proofs,
        cluster.runtime,
        httpPort);
  }

  SupportFeature support(OwnProcess process, IntConsumer restart) {
    return new SupportFeature(
        cluster.id,
        requests.serving::isPaused,
        cluster.runtime,
        cluster.blocking,
        process,
        restart);
  }

  EntriesFeature entries(IntSupplier httpPort, BooleanSupplier ready) {
    return new EntriesFeature(
        cluster.self,
        cluster.config,
        cluster.membership,
        cluster.enrolled,
        policy.access,
        policy.routing,
        requests.names,
        requests.serving.engineNames(),
        paired,
        cluster.runtime,
        httpPort,
        ready);
  }

  UpgradeFeature upgrade(
      OwnProcess process,
      JobsFeature jobs,
      PreviousQueues queues,
      BooleanSupplier ready,
      IntConsumer restart)
      throws IOException {
    Models models = requests.local.models();
    MeshSurvey mesh =
        new MeshSurvey(
            cluster.id,
            cluster.advertisement,
            cluster.membership,
            cluster.members,
            cluster.links,
            policy.store,
            requests.serving.counters(),
            models,
            cluster.runtime);
    ReleaseDirectory releases =
        new ReleaseDirectory(
            cluster.config.data().resolve(ReleaseDirectory.NAME),
            cluster.enrolled::isUpgradeFinished);
    StepBack stepBack = new StepBack(jobs::survivesStepBack, queues::areEmpty, queues::sealIfEmpty);
    ReleaseSwitch.Parts switching =
        new ReleaseSwitch.Parts(
            cluster.id,
            mesh,
            releases,
            models,
            cluster.peers,
            requests.serving::isPaused,
            cluster.enrolled::isUpgradeFinished,
            stepBack,
            cluster.runtime,
            cluster.blocking,
            restart);
    UpgradeDriver driver =
        cluster.shutdown.add(
            new UpgradeDriver(
                switching,
                cluster.config.allowUpgrades(),
                cluster.state,
                cluster.advertisement,
                cluster.membership,
                cluster.members,
                cluster.enrolled,
                policy.store,
                cluster.events,
                process.program(),
                ready));
    return new UpgradeFeature(driver, models, cluster.blocking);
  }
}

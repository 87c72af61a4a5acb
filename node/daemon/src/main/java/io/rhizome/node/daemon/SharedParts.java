// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.base.events.EventSink;
import io.rhizome.node.base.outbound.OutboundHttp;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.runtime.ShutdownSequence;
import io.rhizome.node.base.secret.NodeSecrets;
import io.rhizome.node.daemon.admin.AdminContext;
import io.rhizome.node.daemon.console.ConsoleContext;
import io.rhizome.node.daemon.entries.EntriesContext;
import io.rhizome.node.daemon.support.SupportContext;
import io.rhizome.node.daemon.upgrade.UpgradeContext;
import io.rhizome.node.engines.EnginesContext;
import io.rhizome.node.engines.ollama.OllamaContext;
import io.rhizome.node.executor.local.LocalExecutor;
import io.rhizome.node.jobs.batch.JobsContext;
import io.rhizome.node.mesh.cluster.Membership;
import io.rhizome.node.mesh.cluster.NodeAdvertisement;
import io.rhizome.node.mesh.identity.MeshTls;
import io.rhizome.node.mesh.identity.OperatorProofs;
import io.rhizome.node.mesh.link.LinkTraffic;
import io.rhizome.node.mesh.members.KnownMembers;
import io.rhizome.node.mesh.recall.MembersContext;
import io.rhizome.node.mesh.transport.LinkProfiles;
import io.rhizome.node.mesh.transport.MeshChannels;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.models.ManifestResolver;
import io.rhizome.node.models.Models;
import io.rhizome.node.models.bundles.BundlesContext;
import io.rhizome.node.models.conflicts.ConflictsContext;
import io.rhizome.node.models.decisions.Decisions;
import io.rhizome.node.models.decisions.exchange.DecisionsContext;
import io.rhizome.node.models.decisions.exchange.VersionsContext;
import io.rhizome.node.models.names.ModelNames;
import io.rhizome.node.models.placement.LocalRequests;
import io.rhizome.node.models.placement.PlacementContext;
import io.rhizome.node.models.rollout.RolloutContext;
import io.rhizome.node.models.transfer.ModelsContext;
import io.rhizome.node.models.vectors.VectorsContext;
import io.rhizome.node.observability.alerts.AlertsContext;
import io.rhizome.node.observability.diagnosis.DiagnosisContext;
import io.rhizome.node.observability.drift.DriftContext;
import io.rhizome.node.observability.overview.OverviewContext;
import io.rhizome.node.pipelines.PipelinesContext;
import io.rhizome.node.pipelines.frigate.FrigateContext;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.access.Access;
import io.rhizome.node.policy.directory.DirectoryContext;
import io.rhizome.node.policy.enrollment.PolicyEnrolledMembers;
import io.rhizome.node.policy.pairing.PairingContext;
import io.rhizome.node.policy.revocations.Revocations;
import io.rhizome.node.policy.revocations.exchange.RevocationsContext;
import io.rhizome.node.policy.routing.PolicyRouting;
import io.rhizome.node.policy.sites.SitesContext;
import io.rhizome.node.policy.trust.TrustContext;
import io.rhizome.node.serving.api.ServedModels;
import io.rhizome.node.serving.dispatch.Forwarder;
import io.rhizome.node.serving.dispatch.Serving;
import io.rhizome.node.serving.ingress.Ingress;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.v1.StatusResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Supplies the context of each feature. This type is hidden from the features, so each reaches only
 * the parts that its own context declares.
 *
 * @param state keeps the files that are replaced as a whole
 * @param blocking the shared threads for short tasks that block
 * @param members all admitted nodes, also the absent ones that {@code membership} has forgotten
 * @param decisions what the names of models stand for
 * @param peers makes unary calls to peers; streams use {@code channels}
 * @param outbound makes HTTP requests that leave the mesh
 * @param revocations the signed revocations that this node obeys, also beyond its policy
 * @param proofs issues this node's challenges and verifies the proofs of operators
 * @param workers the number of requests that the executor runs at once
 * @param status the node's current status, with the problems of all features
 * @param problems the faults that this node sees now
 * @param events records events in the history of the mesh
 * @param secrets the secrets that policy may name
 */
record SharedParts(
    NodeConfig config,
    StateDirectory state,
    ShutdownSequence shutdown,
    NodeRuntime runtime,
    EventLoops loops,
    Executor blocking,
    NodeId id,
    NodeAdvertisement advertisement,
    Membership membership,
    KnownMembers members,
    Decisions decisions,
    PolicyEnrolledMembers enrolled,
    MeshTls tls,
    MeshChannels channels,
    PeerCalls peers,
    OutboundHttp outbound,
    LinkTraffic traffic,
    PolicyStore policy,
    Revocations revocations,
    Access access,
    OperatorProofs proofs,
    PolicyRouting routing,
    LocalExecutor executor,
    int workers,
    Models models,
    Serving serving,
    Forwarder forwarder,
    ServedModels served,
    Ingress ingress,
    Supplier<StatusResponse> status,
    Supplier<List<Problem>> problems,
    EventSink events,
    NodeSecrets secrets)
    implements AdminContext,
        AlertsContext,
        JobsContext,
        BundlesContext,
        ConflictsContext,
        ConsoleContext,
        DecisionsContext,
        DiagnosisContext,
        DirectoryContext,
        DriftContext,
        EnginesContext,
        EntriesContext,
        FrigateContext,
        OllamaContext,
        OverviewContext,
        PairingContext,
        PipelinesContext,
        PlacementContext,
        MembersContext,
        RevocationsContext,
        RolloutContext,
        SupportContext,
        SitesContext,
        ModelsContext,
        TrustContext,
        VectorsContext,
        UpgradeContext,
        VersionsContext {

  /** The node's directory, which holds all state that outlives a restart. */
  @Override
  public Path stateDirectory() {
    return config.data();
  }

  /**
   * Returns the path of a feature's logs or queues, without creating it. Other files go through
   * {@link #state}.
   */
  @Override
  public Path statePath(String name) {
    return stateDirectory().resolve(name);
  }

  /** What is known of the links to peers. */
  @Override
  public LinkProfiles links() {
    return channels.links();
  }

  /**
   * Like {@link #peers}, for calls that carry samples of requests between the nodes of a site. If
   * their link is broken, the detour stays within the peer's residency zone and security level.
   */
  @Override
  public PeerCalls peersForSamples() {
    return peers.restrictRelays(peer -> relay -> checkSamples(peer, relay));
  }

  private @Nullable String checkSamples(NodeId peer, Member relay) {
    Member member = membership.get().members().get(peer);
    boolean inSite =
        member != null && member.state().labels().getOrDefault("site", "").equals(traffic.site());
    return member != null && inSite && !routing.mayCarry(member, relay)
        ? "a site's samples stay within its residencyZone and securityLevel"
        : null;
  }

  /** Resolves the model names that clients use. */
  @Override
  public ModelNames names() {
    return served.names();
  }

  @Override
  public ManifestResolver manifests() {
    return served.manifests();
  }

  @Override
  public LocalRequests requests() {
    return new RequestsForPlacement(serving);
  }
}

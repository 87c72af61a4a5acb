// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node;

import io.rhizome.gossip.transport.GossipLoop;
import io.rhizome.node.cluster.Membership;
import io.rhizome.node.cluster.MeshKeys;
import io.rhizome.node.config.NodeConfig;
import io.rhizome.node.identity.Identity;
import io.rhizome.node.identity.MeshTls;
import io.rhizome.node.identity.admission.AdmissionFile;
import io.rhizome.node.identity.admission.InitialAdmissions;
import io.rhizome.node.identity.admission.MeshRules;
import io.rhizome.node.identity.admission.PolicyAdmittedMembers;
import io.rhizome.node.mesh.EventLoops;
import io.rhizome.node.mesh.GrpcEpochExchange;
import io.rhizome.node.mesh.GrpcPolicySource;
import io.rhizome.node.mesh.GrpcVoterTransport;
import io.rhizome.node.mesh.MeshChannels;
import io.rhizome.node.mesh.MeshKeySeeker;
import io.rhizome.node.mesh.MeshServer;
import io.rhizome.node.policy.ElapsedTime;
import io.rhizome.node.policy.Epochs;
import io.rhizome.node.policy.raft.AtomixPolicyStore;
import io.rhizome.node.policy.raft.FencedTransport;
import io.rhizome.node.policy.raft.VoterConfig;
import io.rhizome.node.quorum.BootstrapDecision;
import io.rhizome.node.quorum.BootstrapProposer;
import io.rhizome.node.quorum.PolicyCopyFile;
import io.rhizome.node.quorum.QuorumConfig;
import io.rhizome.node.quorum.QuorumMember;
import io.rhizome.node.quorum.QuorumPorts;
import io.rhizome.node.resources.ResourceRules;
import java.io.IOException;
import java.util.concurrent.ExecutorService;
import javax.net.ssl.SSLException;

/** Wires policy, and who belongs by it, for {@link Node}. */
final class PolicyWiring {
  private static final long UPKEEP_MILLIS = 2_000;

  private final NodeConfig config;
  private final Identity self;
  private final PolicyAdmittedMembers admitted;
  private final InitialAdmissions belonging;
  private final ExecutorService blocking;

  PolicyWiring(
      NodeConfig config,
      Identity self,
      PolicyAdmittedMembers admitted,
      InitialAdmissions belonging,
      ExecutorService blocking) {
    this.config = config;
    this.self = self;
    this.admitted = admitted;
    this.belonging = belonging;
    this.blocking = blocking;
  }

  Epochs epochs() throws IOException {
    return new Epochs(
        belonging.known().mesh().orElseThrow(),
        epoch ->
            admitted.isOperator(epoch.operator())
                && admitted.verify(
                    epoch.operator(), epoch.signedBytes().toArray(), epoch.signature().toArray()),
        new PolicyCopyFile(config.data().resolve("policy/epoch")));
  }

  /**
   * Makes this node's member of the policy quorum, not yet started.
   *
   * @param firstStart whether this node has never run before
   */
  QuorumMember policies(
      Membership membership,
      MeshChannels channels,
      GrpcVoterTransport voters,
      Epochs epochs,
      boolean firstStart)
      throws IOException {
    ResourceRules resources = new ResourceRules();
    MeshRules rules =
        new MeshRules(
            belonging.known().mesh().orElseThrow(),
            belonging.founding(),
            resources::check,
            System::currentTimeMillis);
    QuorumPorts.VoterOpening opening =
        (directory, label, beside, welcome, gone, thread) ->
            AtomixPolicyStore.start(
                VoterConfig.of(directory, self.nodeId(), beside, welcome, gone),
                new FencedTransport(voters, epochs, label),
                rules,
                thread,
                new ElapsedTime());
    return new QuorumMember(
        new QuorumConfig(
            config.data().resolve("policy"),
            self.nodeId(),
            belonging.known().founder().orElseThrow(),
            new BootstrapDecision(self.nodeId(), firstStart, belonging.known().nodes().size() > 1),
            config.policy().replaceVoterAfter()),
        new QuorumPorts(
            new GrpcPolicySource(channels, epochs, blocking),
            opening,
            voters::invite,
            new GrpcEpochExchange(channels, epochs, blocking)::ask,
            epochs,
            membership,
            admitted),
        blocking);
  }

  /** From now on who belongs is what policy says. */
  void followAdmissions(
      AdmissionFile file,
      QuorumMember policies,
      GossipLoop gossip,
      MeshServer mesh,
      EventLoops loops,
      MeshTls tls,
      RevocationNotice revocation)
      throws SSLException {
    MeshKeys keys = new MeshKeys(gossip::rekey, gossip::view, admitted.now(), config.seeds());
    MeshKeySeeker seeker =
        new MeshKeySeeker(
            loops,
            tls,
            (version, key) -> {
              revocation.onAccepted();
              keys.offer(version, key);
            },
            revocation::onRevoked);
    admitted.onChange(keys::onAdmissions);
    admitted.onChange(now -> mesh.closeRevoked());
    admitted.onChange(now -> now.revocation(self.nodeId()).ifPresent(revocation::onRevoked));
    AdmissionsWriter writer = new AdmissionsWriter(file, admitted::now, blocking);
    admitted.onChange(now -> writer.update());
    admitted.follow(policies.store());
    policies.repeat(UPKEEP_MILLIS, writer::update);
    policies.repeat(UPKEEP_MILLIS, () -> keys.seek(policies.store().status(), seeker::ask));
  }

  /** Founds the mesh if this is one of its first nodes. */
  void found(QuorumMember policies) {
    if (belonging.founding() != null) {
      new BootstrapProposer(
              belonging.founding(), self, policies.store(), admitted, policies.thread())
          .start();
    }
  }
}

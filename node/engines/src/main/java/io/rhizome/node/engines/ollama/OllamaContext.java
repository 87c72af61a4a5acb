// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.ollama;

import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.mesh.cluster.Membership;
import io.rhizome.node.mesh.feature.FeatureContext;
import io.rhizome.node.mesh.transport.MeshChannels;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.models.Models;
import io.rhizome.node.policy.enrollment.PolicyEnrolledMembers;
import io.rhizome.node.policy.routing.PolicyRouting;
import java.util.concurrent.Executor;

/** The parts of a node that {@link OllamaFeature} uses. */
public interface OllamaContext extends FeatureContext {
  EventLoops loops();

  Executor blocking();

  Membership membership();

  PolicyEnrolledMembers enrolled();

  MeshChannels channels();

  PeerCalls peers();

  PolicyRouting routing();

  Models models();
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.ollama;

import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.core.cluster.Membership;
import io.rhizome.node.core.identity.enrollment.PolicyEnrolledMembers;
import io.rhizome.node.core.mesh.MeshChannels;
import io.rhizome.node.core.mesh.PeerCalls;
import io.rhizome.node.core.models.Models;
import io.rhizome.node.features.FeatureContext;
import io.rhizome.node.request.routing.PolicyRouting;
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

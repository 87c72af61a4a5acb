// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.overview;

import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.executor.local.LocalExecutor;
import io.rhizome.node.mesh.cluster.Membership;
import io.rhizome.node.mesh.cluster.NodeAdvertisement;
import io.rhizome.node.mesh.feature.FeatureContext;
import io.rhizome.node.mesh.link.LinkTraffic;
import io.rhizome.node.mesh.members.KnownMembers;
import io.rhizome.node.mesh.transport.LinkProfiles;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.models.Models;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.routing.PolicyRouting;
import io.rhizome.node.serving.dispatch.Serving;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.v1.StatusResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/** The parts of the node that {@link OverviewFeature} uses. */
public interface OverviewContext extends FeatureContext {
  StateDirectory state();

  EventLoops loops();

  Executor blocking();

  NodeAdvertisement advertisement();

  Membership membership();

  KnownMembers members();

  PeerCalls peers();

  LinkTraffic traffic();

  PolicyStore policy();

  PolicyRouting routing();

  LocalExecutor executor();

  Models models();

  Serving serving();

  Supplier<StatusResponse> status();

  Supplier<List<Problem>> problems();

  Path statePath(String name);

  LinkProfiles links();

  PeerCalls peersForSamples();
}

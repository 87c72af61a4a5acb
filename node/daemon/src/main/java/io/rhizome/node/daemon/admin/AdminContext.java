// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.admin;

import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.mesh.cluster.Membership;
import io.rhizome.node.mesh.cluster.NodeAdvertisement;
import io.rhizome.node.mesh.feature.FeatureContext;
import io.rhizome.node.mesh.identity.OperatorProofs;
import io.rhizome.node.mesh.members.KnownMembers;
import io.rhizome.node.mesh.transport.MeshChannels;
import io.rhizome.node.models.Models;
import io.rhizome.node.models.names.ModelNames;
import io.rhizome.node.serving.dispatch.Forwarder;
import io.rhizome.node.serving.dispatch.Serving;
import io.rhizome.v1.StatusResponse;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/** The parts of the node that {@link AdminFeature} uses. */
public interface AdminContext extends FeatureContext {
  EventLoops loops();

  Executor blocking();

  NodeAdvertisement advertisement();

  Membership membership();

  KnownMembers members();

  OperatorProofs proofs();

  Models models();

  Serving serving();

  Forwarder forwarder();

  MeshChannels channels();

  Supplier<StatusResponse> status();

  ModelNames names();
}

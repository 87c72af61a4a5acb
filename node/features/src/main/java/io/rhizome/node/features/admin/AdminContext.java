// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.admin;

import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.core.cluster.Membership;
import io.rhizome.node.core.cluster.NodeAdvertisement;
import io.rhizome.node.core.identity.OperatorProofs;
import io.rhizome.node.core.members.KnownMembers;
import io.rhizome.node.core.mesh.MeshChannels;
import io.rhizome.node.core.models.Models;
import io.rhizome.node.features.FeatureContext;
import io.rhizome.node.request.serving.Forwarder;
import io.rhizome.node.request.serving.Serving;
import io.rhizome.node.request.serving.names.ModelNames;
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

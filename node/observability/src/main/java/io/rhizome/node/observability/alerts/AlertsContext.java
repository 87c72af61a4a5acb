// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.alerts;

import io.rhizome.node.base.events.EventSink;
import io.rhizome.node.base.outbound.OutboundHttp;
import io.rhizome.node.base.secret.NodeSecrets;
import io.rhizome.node.mesh.feature.FeatureContext;
import io.rhizome.node.mesh.link.LinkTraffic;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.store.state.StateDirectory;

/** The parts of the node that {@link AlertsFeature} uses. */
public interface AlertsContext extends FeatureContext {
  StateDirectory state();

  PeerCalls peers();

  OutboundHttp outbound();

  LinkTraffic traffic();

  PolicyStore policy();

  EventSink events();

  NodeSecrets secrets();
}

// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon;

import io.rhizome.node.policy.pairing.PairingFeature;
import io.rhizome.node.policy.revocations.exchange.RevocationsFeature;
import io.rhizome.node.policy.trust.TrustFeature;

/** Wires the features that pair machines, certify nodes and spread revocations. */
final class TrustWiring {
  final RevocationsFeature revocations;
  final TrustFeature certificates;
  final PairingFeature pairing;

  TrustWiring(ClusterWiring cluster, PolicyWiring policy) {
    revocations =
        new RevocationsFeature(
            cluster.id,
            policy.revocations,
            policy.store,
            policy.epochs,
            cluster.membership,
            cluster.enrolled,
            cluster.peers,
            cluster.links,
            cluster.runtime,
            cluster.shutdown,
            cluster.blocking);
    certificates =
        new TrustFeature(
            cluster.id,
            cluster.certificates,
            cluster.config.identity().authority(),
            cluster.membership,
            cluster.enrolled,
            cluster.peers,
            policy.store,
            cluster.events,
            cluster.runtime,
            cluster.shutdown,
            cluster.blocking);
    pairing =
        new PairingFeature(
            cluster.id,
            cluster.pairingCodes,
            cluster.config,
            cluster.advertisement,
            cluster.membership,
            cluster.enrolled,
            policy.store,
            cluster.events,
            cluster.runtime,
            cluster.blocking);
  }
}

// SPDX-License-Identifier: Apache-2.0
/**
 * Discovery of this machine's address and of other nodes on the local network.
 *
 * <p>Start reading at {@link io.rhizome.node.mesh.discovery.OwnAddress}, then {@link
 * io.rhizome.node.mesh.discovery.PeerAddresses} and {@link
 * io.rhizome.node.mesh.discovery.LanDiscovery}. Results are untrusted: they are only destinations
 * for encrypted packets, which outsiders cannot read or answer. Depends on {@code members},
 * gossip's value types and JmDNS.
 */
@NullMarked
package io.rhizome.node.mesh.discovery;

import org.jspecify.annotations.NullMarked;

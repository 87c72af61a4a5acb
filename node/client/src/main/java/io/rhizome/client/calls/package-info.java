// SPDX-License-Identifier: Apache-2.0
/**
 * Calls to a node's public port: addresses, trust, credentials, stubs, and transfers that resume.
 * The command line and {@code RhizomeClient} are built on them. They may change between releases.
 *
 * <p>Start reading at {@link io.rhizome.client.calls.NodeClient}. Depends on the protocol, {@code
 * io.rhizome.node.keys} and {@code io.rhizome.node.manifest}, and on nothing of the daemon.
 */
@NullMarked
package io.rhizome.client.calls;

import org.jspecify.annotations.NullMarked;

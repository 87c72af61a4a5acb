// SPDX-License-Identifier: Apache-2.0
/**
 * The keys of nodes and operators, their files and certificates, and the formats that both ends of
 * a connection must agree on. Clients and the daemon share this package, so it depends on neither.
 *
 * <p>Start reading at {@link io.rhizome.node.keys.Identity}, a key pair, then {@link
 * io.rhizome.node.keys.OperatorProof}, which signs a call with it.
 */
@NullMarked
package io.rhizome.node.keys;

import org.jspecify.annotations.NullMarked;

// SPDX-License-Identifier: Apache-2.0
/**
 * Redeems a pairing code, for {@code join} and {@code connect}, with the node's own transport.
 * Start reading at {@link io.rhizome.node.cli.local.pairing.CodeRedeemer}.
 */
@NullMarked
package io.rhizome.node.cli.local.pairing;

import org.jspecify.annotations.NullMarked;

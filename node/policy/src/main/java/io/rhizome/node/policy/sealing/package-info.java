// SPDX-License-Identifier: Apache-2.0
/**
 * Seals a node's secrets and its voter's log against the theft of its disk. Start reading at {@link
 * io.rhizome.node.policy.sealing.NodeSealing}; {@link io.rhizome.node.policy.sealing.SealKeyChange}
 * replaces the key.
 */
@NullMarked
package io.rhizome.node.policy.sealing;

import org.jspecify.annotations.NullMarked;

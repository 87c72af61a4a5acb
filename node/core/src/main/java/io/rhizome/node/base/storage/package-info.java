// SPDX-License-Identifier: Apache-2.0
/**
 * Protects a node's directory against theft: seals its secrets, and detects an encrypted device.
 * Depends on settings, keys and the voter's log. Start reading at {@link
 * io.rhizome.node.base.storage.NodeSealing}.
 *
 * <p>A sealed secret: {@code ClusterWiring} -> {@code NodeSealing} -> {@code DiskSeal}; on a voter
 * also {@code SealedLog} and {@code SealedSnapshots}.
 *
 * <p>A new sealing key: {@code SealCommand} -> {@code SealKeyChange} -> {@code NodeSealing}; on a
 * voter also {@code SealedLog}.
 */
@NullMarked
package io.rhizome.node.base.storage;

import org.jspecify.annotations.NullMarked;

// SPDX-License-Identifier: Apache-2.0
/**
 * Protects a node's directory against theft: seals its secrets, and detects an encrypted device.
 * Depends on settings, keys and the voter's log. Start reading at {@link
 * io.rhizome.node.base.storage.NodeSealing}.
 */
@NullMarked
package io.rhizome.node.base.storage;

import org.jspecify.annotations.NullMarked;

// SPDX-License-Identifier: Apache-2.0
/**
 * Opens and maintains a node's state files, and detects an encrypted device. Start reading at
 * {@link io.rhizome.node.base.storage.NodeFiles}.
 */
@NullMarked
package io.rhizome.node.base.storage;

import org.jspecify.annotations.NullMarked;

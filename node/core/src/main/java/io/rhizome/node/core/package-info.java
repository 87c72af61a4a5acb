// SPDX-License-Identifier: Apache-2.0
/**
 * The second layer: this node's identity, its peers and the calls to them, its models, and the
 * documents of policy. It uses only {@code base}.
 */
@NullMarked
package io.rhizome.node.core;

import org.jspecify.annotations.NullMarked;

// SPDX-License-Identifier: Apache-2.0
/**
 * Reaches nodes behind a NAT or a broken link through a third node. Start reading at {@code
 * Relays}.
 */
@NullMarked
package io.rhizome.node.core.mesh.relay;

import org.jspecify.annotations.NullMarked;

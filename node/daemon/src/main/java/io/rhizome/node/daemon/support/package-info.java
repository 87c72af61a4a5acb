// SPDX-License-Identifier: Apache-2.0
/**
 * What an operator needs to find a fault without a login: the node's log, and the checks of its
 * machine. Depends on no other feature. Start reading at {@link
 * io.rhizome.node.daemon.support.SupportFeature}.
 */
@NullMarked
package io.rhizome.node.daemon.support;

import org.jspecify.annotations.NullMarked;

// SPDX-License-Identifier: Apache-2.0
/**
 * The errors that clients and peers get, with their statuses. Depends on the protocol and the
 * executor. Start reading at {@link io.rhizome.node.base.error.ServingError}.
 */
@NullMarked
package io.rhizome.node.base.error;

import org.jspecify.annotations.NullMarked;

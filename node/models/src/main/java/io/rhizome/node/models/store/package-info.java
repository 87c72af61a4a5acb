// SPDX-License-Identifier: Apache-2.0
/**
 * The list of the models that this node stores and serves, and its files across restarts. Start
 * reading at {@code Inventory}.
 */
@NullMarked
package io.rhizome.node.models.store;

import org.jspecify.annotations.NullMarked;

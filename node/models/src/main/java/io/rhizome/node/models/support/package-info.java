// SPDX-License-Identifier: Apache-2.0
/**
 * What all operations on models share: their limits, failures, progress and threads. Start reading
 * at {@code ModelOperationQueue}.
 */
@NullMarked
package io.rhizome.node.models.support;

import org.jspecify.annotations.NullMarked;

// SPDX-License-Identifier: Apache-2.0
/** Tests of the queue on disk. */
@NullMarked
package io.rhizome.node.base.queue;

import org.jspecify.annotations.NullMarked;

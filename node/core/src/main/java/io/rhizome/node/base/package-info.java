// SPDX-License-Identifier: Apache-2.0
/**
 * The lowest layer: settings, threads, memory, files, and what a node reports or sends out. It
 * knows nothing of peers, models or requests, and uses no other layer.
 */
@NullMarked
package io.rhizome.node.base;

import org.jspecify.annotations.NullMarked;

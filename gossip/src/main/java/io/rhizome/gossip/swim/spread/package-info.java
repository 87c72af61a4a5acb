// SPDX-License-Identifier: Apache-2.0
/**
 * The spreading of updates, by eager and lazy push, and their packing into packets. Knows no
 * members. Start reading at {@code Dissemination}.
 */
@NullMarked
package io.rhizome.gossip.swim.spread;

import org.jspecify.annotations.NullMarked;
